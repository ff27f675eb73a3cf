package kafka

import (
	"fmt"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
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
