package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/service/history"
)

// startEarliest is the value of the option start that ignores the offsets which other runs and submissions have committed.
const startEarliest = "earliest"

func startOption() catalog.Option {
	o := broker.StartOption("[where to begin](docs/concepts/offsets.md#where-a-spout-starts) without a checkpoint. `first` and `new` resume at the group's offsets; " +
		"in a topic for which it has none, they begin at the `first` message or at `new` ones, and the group stores that offset at once. " +
		"`earliest` begins at the first message in each run or submission. Partitions that are added later are read from their first message")
	o.Choices = append(o.Choices, startEarliest)
	return o
}

// submission returns history.Submission; "": the task is not in a cluster, so it lasts as long as its run.
func (c *client) submission() string {
	id, _ := c.task.Config[history.Submission].(string)
	return id
}

// ignoresGroup reports whether a partition without a stored offset is read from its beginning, wherever the group is.
func (c *client) ignoresGroup(p *partition, group kadm.OffsetResponses) bool {
	if c.WasReset(p.name) {
		return true
	}
	committed, _ := group.Lookup(p.topic, p.number)
	last := readNote(committed.Metadata)
	restarted := last.Submission != "" && last.Submission == c.submission()
	dropped := last.Checkpoints && c.task.Commits // the offset belongs to state that is gone
	return c.values.Text("start") == startEarliest && (!restarted || dropped)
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
