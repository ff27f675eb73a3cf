package kafka

import (
	"errors"
	"fmt"
	"time"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// startEarliest is the value of the option start that ignores the group's offsets. A restarted worker resumes nevertheless, because a
// cluster takes checkpoints of each topology with this spout.
const startEarliest = "earliest"

func startOption() catalog.Option {
	o := broker.StartOption("[where to begin](docs/concepts/offsets.md#where-a-spout-starts) without a checkpoint. `first` and `new` resume at the group's offsets; " +
		"in a topic for which it has none, they begin at the `first` message or at `new` ones, and the group stores that offset at once. " +
		"`earliest` begins at the first message in each run or submission. Partitions that are added later are read from their first message")
	o.Choices = append(o.Choices, startEarliest)
	return o
}

func startTimeOption() catalog.Option {
	return catalog.Option{Name: "start_time", Type: catalog.Text, Doc: "where `first` and `earliest` begin instead of at the first message: in each partition, at the first one " +
		"whose timestamp is not before this time, such as `2026-03-02` or `2026-03-02T10:00:00+01:00`; without an offset it is in UTC. A rebuild and `--reset-state` read all messages"}
}

// startTime returns the option start_time in milliseconds since 1970; 0: there is none.
func startTime(v catalog.Values) (int64, error) {
	if !v.Has("start_time") {
		return 0, nil
	}
	text := v.Text("start_time")
	at, _, ok := eventtime.ISO(text)
	if len(text) == len(time.DateOnly) {
		at, _, ok = eventtime.ISO(text + "T00:00:00")
	}
	switch {
	case !ok:
		return 0, fmt.Errorf("option start_time: %q is no time such as 2026-03-02T10:00:00Z", text)
	case v.Text("start") == broker.StartNew:
		return 0, errors.New("option start_time can't be used with start: new: remove one of them")
	}
	return at.UnixMilli(), nil
}

// warnOfSkipped logs how many messages precede the group's offsets in the partitions that were just assigned.
func (c *client) warnOfSkipped() {
	if c.skipped > 0 && c.LacksHistory(c.task) {
		broker.WarnOfSkipped(c.task, c.group, fmt.Sprintf("%d messages", c.skipped))
	}
	c.skipped = 0
}

// SendsLoaded is called by package broker.
func (c *client) SendsLoaded() bool { return true }

// justLoaded reports, once, that all records were received that the partitions had at the start.
func (c *client) justLoaded() bool {
	if c.loaded {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.all {
		if p.next < p.initial {
			return false
		}
	}
	c.loaded = true
	return true
}
