package kafka

import (
	"context"
	"maps"
	"slices"
	"time"
)

// lag returns how many offsets of the partition are not handled yet.
func (p *partition) lag() int64 { return max(0, p.high-p.resume()) }

// measure asks where the partitions end, and reports how many offsets are not handled yet. Fetches also tell where a partition ends, but
// there are none while the topology is busy.
func (c *client) measure(ctx context.Context) {
	c.mu.Lock()
	topics := slices.Collect(maps.Keys(c.partitions))
	c.mu.Unlock()
	if len(topics) == 0 { // ListEndOffsets would ask for all
		c.answer(true)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lagEvery)
	defer cancel()
	ends, _ := c.admin.ListEndOffsets(ctx, topics...) // the last known ends stay, and Receive reports what is wrong with the cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	lag, arrived, partitions, all := int64(0), int64(0), 0, true
	for topic, numbers := range c.partitions {
		for number, p := range numbers {
			if end, ok := ends.Lookup(topic, number); ok && end.Err == nil {
				p.high = max(p.high, end.Offset)
			} else {
				all = false
			}
			lag, arrived, partitions = lag+p.lag(), arrived+p.high-p.start, partitions+1
		}
	}
	c.answer(all)
	c.task.Metrics.Set("lag", lag)
	c.task.Metrics.Set("arrived", arrived)
	c.task.Metrics.Set("partitions", partitions)
}

// answer records whether the brokers have told where all partitions end.
func (c *client) answer(complete bool) {
	until := time.Time{}
	if complete {
		until = time.Now().Add(2 * lagEvery)
	}
	c.reachableUntil.Store(&until)
}

// Reachable reports whether the brokers have recently told where all partitions end. Receive can't tell, because the consumer
// retries in silence.
func (c *client) Reachable() bool {
	until := c.reachableUntil.Load()
	return until != nil && time.Now().Before(*until)
}

// Unhandled implements broker.PartitionedLog.
func (c *client) Unhandled() (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.all {
		// Producers find a new partition at different times, so it is waited for although it is empty, until it is idle.
		expected := p.high == p.start && time.Since(p.added) < announceFor
		if expected || p.lag() > 0 && (p.end < 0 || p.resume() < p.end) {
			names = append(names, p.name)
		}
	}
	return names
}
