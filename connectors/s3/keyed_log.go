package s3

import (
	"iter"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
	"github.com/gstorm/gstorm/internal/model/history"
)

// This file warns of a correction that loses to its original, as package keyedlog describes.

// checkOf returns the check for the key that the options name; nil: they name none, or the rows lack one of its fields.
func checkOf(v catalog.Values) *keyedlog.Check {
	var key []int
	for _, field := range v.Texts(history.LogKeyOption) {
		key = append(key, slices.Index(v.Texts("fields"), field))
	}
	if len(key) == 0 || slices.Contains(key, -1) {
		return nil
	}
	return keyedlog.New(key)
}

// timed returns a lister that notes the times of its objects for planKeyed.
func (b *bucket) timed(list ledger.Lister) ledger.Lister {
	if b.keyed == nil {
		return list
	}
	b.times = map[string]int64{}
	return func(after string) iter.Seq2[ledger.Object, error] {
		return func(yield func(ledger.Object, error) bool) {
			for o, err := range list(after) {
				if b.times[o.Name] = o.Modified; !yield(o, err) {
					return
				}
			}
		}
	}
}

// planKeyed tells the check which objects are next.
func (b *bucket) planKeyed() {
	var unread []keyedlog.File
	for _, o := range b.listed {
		if at, isKnown := b.times[o.Name]; isKnown {
			unread = append(unread, keyedlog.File{Name: o.Name, Modified: time.UnixMilli(at)})
		}
	}
	b.keyed.Plan(unread)
	b.times = nil
}

// checkOrder passes a row of the open object to the check.
func (b *bucket) checkOrder(r codec.Row) {
	if r.Err != nil || !b.keyed.Watches(b.last.Object) {
		return
	}
	if c, found := b.keyed.Note(b.last.Object, r.Values); found {
		c.Warn(b.task.Logger, r.Number)
	}
}

// checkDate is called before an object is read. Of earlier runs, it only knows the last name.
func (b *bucket) checkDate(name string) {
	b.keyed.NoteRead(b.last.highest)
	b.keyed.WarnIfLate(b.task.Logger, name)
	b.keyed.NoteRead(name)
}
