package host

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

// writing is what a committer has to do with writers.
type writing struct {
	bolts   []*writerBolt
	wrote   chan struct{} // holds one element when a group was written
	hurried chan struct{} // closed by hurry
	givenUp bool          // the run ends, and there was a group that could not be written
	rounds  int           // commits since the last call of settle that had tuples for writers
}

func newWriting() writing {
	return writing{wrote: make(chan struct{}, 1), hurried: make(chan struct{})}
}

// nameWriters gives the writers the name of the topology's state, as JSON. Without one it gets a new one, which no other topology has.
func (c *committer) nameWriters(folder string) {
	if len(c.writing.bolts) == 0 {
		return
	}
	var name string
	if err := json.Unmarshal([]byte(folder), &name); err != nil || name == "" {
		const letters = "abcdefghijkmnpqrstuvwxyz23456789"
		for range 10 {
			name += string(letters[rand.IntN(len(letters))]) // not by Options.Seed, which several topologies may have
		}
		c.changes = append(c.changes, state.Change{Key: state.FolderID, Value: json.RawMessage(`"` + name + `"`), Written: time.Now().UnixMilli()})
	}
	for _, b := range c.writing.bolts {
		b.outbox.name(name)
	}
}

// decideWriters lets the writers write what the last commit has for them.
func (c *committer) decideWriters() {
	for _, b := range c.writing.bolts {
		b.replayed(b.outbox.decide())
		b.measure()
	}
}

// writes returns a writer that has not written all of the last commit; nil: there is none.
func (c *committer) writes() *writerBolt {
	for _, b := range c.writing.bolts {
		if b.outbox.busy() {
			return b
		}
	}
	return nil
}

// awaitWriters waits until everything of the last commit is written. It returns false if that is not to be expected: ctx or the writer has
// ended, or the run ends and a writer fails again and again. A slow one has as much time as it needs, unless somebody has asked for the end.
func (c *committer) awaitWriters(ctx context.Context) bool {
	if c.writes() == nil {
		return true
	}
	c.last.begin()
	remind := time.NewTimer(logRestAfter)
	defer remind.Stop()
	limit := time.NewTimer(time.Hour)
	limit.Stop()
	look := time.NewTicker(blockerInterval)
	defer look.Stop()
	hurried, failing := c.writing.hurried, false
	for began := time.Now(); !c.writing.givenUp; {
		b := c.writes()
		if b == nil {
			return true
		}
		if taskState(b.state.Load()) == stopped {
			return false // the next run writes what has come at its end
		}
		select {
		case <-look.C:
			failing = failing || b.failing()
			c.last.waits(func() string {
				tuples, why := b.trouble()
				return strings.TrimSuffix(fmt.Sprintf("%s: it has %s to write (%s)", b.outbox.component, stats.Quantity(tuples, "tuple"), why), " ()")
			})
		case <-c.writing.wrote:
			failing = false
			if hurried == nil {
				limit.Reset(c.worker.leaveLimit())
			}
		case <-hurried:
			hurried = nil
			limit.Reset(c.worker.leaveLimit())
		case <-limit.C:
			c.writing.givenUp = failing || c.worker.draining()
			limit.Reset(c.worker.leaveLimit())
		case <-remind.C:
			remind.Reset(time.Minute)
			tuples, why := b.trouble()
			b.log.Warn(fmt.Sprintf("a commit has waited %s for this writer, which has %s to write", time.Since(began).Round(time.Second), stats.Quantity(tuples, "tuple")), slog.String("error", why))
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// trouble returns how many tuples the writer has not written although it was to, and the last error; "": there was none.
func (b *writerBolt) trouble() (tuples int, why string) {
	tuples, why = b.outbox.waiting()
	for _, consumers := range b.component.Consumers { // they write what an outbox before them emits
		for _, c := range consumers {
			if errors := b.worker.errors.errors(c.Component); why == "" && len(errors) > 0 {
				why = errors[len(errors)-1].Message
			}
		}
	}
	return tuples, summaryLine(why)
}

// failing reports whether the last call of the writer has failed, or of a bolt that writes what this one emits.
func (b *writerBolt) failing() bool {
	if _, why := b.outbox.waiting(); why != "" {
		return true
	}
	for _, consumers := range b.component.Consumers {
		for _, c := range consumers {
			for _, id := range b.worker.plan.Component(c.Component).TaskIDs {
				if t := b.worker.tasks[id]; t != nil && t.repeats.len() > 0 { // nil: it is in another worker
					return true
				}
			}
		}
	}
	return false
}

// hurry says that the run ends, so that awaitWriters does not wait for ever. It does nothing for nil.
func (c *committer) hurry() {
	if c != nil {
		close(c.writing.hurried)
	}
}

// moreToWrite reports whether another commit has to follow at the end, because the one that was just sealed has tuples for writers. Tuples that
// they refuse again and again are left.
func (c *committer) moreToWrite() bool {
	if c.writes() == nil {
		return false
	}
	if c.isEnding() {
		c.writing.rounds++
	}
	return c.writing.rounds < lastFailures
}

// unwritten returns an error if the run has ended, and writers have left something to the next one.
func (c *committer) unwritten() error {
	if c == nil {
		return nil
	}
	for _, b := range c.writing.bolts {
		if tuples, why := b.trouble(); tuples > 0 {
			if why != "" {
				why = " (" + why + ")"
			}
			left := "the next run writes what is left first"
			if c.worker.forgotten.Load() {
				left = "what is left is lost, because the topology has ended"
			}
			return fmt.Errorf("bolt %q has not written %s%s: %s", b.outbox.component, stats.Quantity(tuples, "tuple"), why, left)
		}
	}
	return nil
}
