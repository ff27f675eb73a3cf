package window

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/stream/saved"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// savedTime is what belongs to no key. The first task saves it under the key [], since time is the same for all tasks.
type savedTime struct {
	Time   int64  `json:"time"`             // how far time was, in milliseconds
	Layout string `json:"layout,omitempty"` // the options on which the form of the saved windows depends; "": they were converted
	// Ending is how far an unfinished Advance to the end of time has come; nil: there is none. It is no watermark, because the input may grow.
	Ending *int64 `json:"ending,omitempty"`
	// Partial is an overlapping window that ends after Time and has closed in part; nil: there is none.
	Partial *partial `json:"partial,omitempty"`
}

// saveTime saves how far the windows have closed, if that has changed.
func (b *bolt) saveTime(put func(key string, value json.RawMessage)) (err error) {
	now := savedTime{Time: b.reached.UnixMilli(), Layout: b.layout}
	if s, ok := b.windows.(*Sliding); ok && s.length != s.slide {
		progress := now.Time
		if now.Partial = s.partial; s.behind() {
			progress = s.scale.Moment(s.nextEnd()) - 1
		} else if timescale.IsTime(s.closed) && s.closed > s.scale.Unit(now.Time) { // restored, and not continued yet
			progress = s.scale.Moment(s.closed)
		}
		if progress > now.Time {
			now.Ending = &progress
		}
		now.Time = min(now.Time, progress)
	}
	var value json.RawMessage
	if !b.reached.IsZero() || now.Ending != nil || now.Partial != nil {
		if value, err = json.Marshal(now); err != nil {
			return err
		}
	}
	if string(value) != b.saved {
		b.owner, b.saved = "", string(value)
		put("[]", value)
	}
	return nil
}

// SaveState saves the windows that have changed, each under its key and numbers of its own. It implements gstorm.Keeper.
func (b *bolt) SaveState(put func(key string, value json.RawMessage)) (err error) {
	defer spill.Recover(&err)
	if !b.own {
		return nil
	}
	put = b.spellings.Put(put)
	if b.first {
		if err := b.saveTime(put); err != nil {
			return err
		}
	}
	if d := b.spilled; d != nil {
		d.log.Take(func(key string, value []byte) { put(key, value) })
		d.changed = tally{}
	}
	out := &saver{put: put, grouped: len(b.by) > 0, split: b.split}
	return errors.Join(b.windows.save(out), b.deferred.save(out))
}

// RestoreState implements gstorm.Keeper.
func (b *bolt) RestoreState(key string, value json.RawMessage) (err error) {
	defer spill.Recover(&err)
	key, b.early.restored = b.spellings.Restore(key), true
	if key == "[]" {
		return b.resume(value)
	}
	values, err := elementsOf([]byte(key))
	if err != nil {
		return err
	}
	if len(values) < len(b.by) {
		return b.unreadable(key, saved.ErrMalformed)
	}
	windows := ""
	if len(b.by) > 0 {
		var plain bool
		if windows, plain = b.plain(values[0]); !plain {
			if windows, err = b.encode(values[:len(b.by)]); err != nil {
				return b.unreadable(key, err)
			}
		}
	}
	if b.owned {
		windows = b.owner + windows
	}
	numbers := reader{elements: values[len(b.by):]}
	var list []int64
	for len(numbers.elements) > 0 {
		list = append(list, numbers.whole())
	}
	if numbers.err != nil || b.spilled.sort(key, value, windows, list) {
		return b.unreadable(key, numbers.err)
	}
	return b.unreadable(key, b.load(windows, list, value))
}

// load takes a stored value, with the key of its windows and the numbers behind that.
func (b *bolt) load(key string, numbers []int64, value []byte) error {
	elements, err := elementsOf(value)
	if err != nil {
		return err
	}
	aggregates := len(b.values)
	if b.values == nil { // the list of the tuples
		aggregates = 1
	}
	if len(numbers) == 2 && numbers[0] == deferredNumber {
		return b.deferred.load(key, numbers[1], aggregates, &reader{elements: elements})
	}
	return b.windows.load(key, numbers, &reader{elements: elements})
}

// ShowState emits the windows that are open, the one that closes next first. It implements gstorm.Shower.
func (b *bolt) ShowState(ctx context.Context, out *gstorm.Collector) error {
	b.showing = true
	if s, is := b.windows.(*Sliding); is {
		s.keepClosed()
	}
	return b.Advance(ctx, gstorm.EndOfTime, out)
}

func (b *bolt) unreadable(key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the saved windows of %s can't be read, perhaps because the options of the bolt have changed: %w", key, err)
}

// resume goes on from the time that was saved.
func (b *bolt) resume(value json.RawMessage) error {
	var stored savedTime
	if err := json.Unmarshal(value, &stored); err != nil || !timescale.IsTime(stored.Time) {
		return b.unreadable("[]", cmp.Or(err, saved.ErrMalformed))
	}
	if stored.Layout != "" && stored.Layout != b.layout {
		return fmt.Errorf("the stored windows are those of the options %s; the bolt has the options %s now, and can't restore them", stored.Layout, b.layout)
	}
	if at := time.UnixMilli(stored.Time); at.After(b.reached) { // owners can have stored different times
		b.reached = at
	}
	b.saved = string(value)
	b.windows.resume(*cmp.Or(stored.Ending, &stored.Time))
	if s, ok := b.windows.(*Sliding); ok {
		s.partial = stored.Partial
	}
	return nil
}
