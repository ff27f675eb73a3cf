package kafka

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// discoverEvery is how often a task asks for the partitions of named topics while its watermark waits for the answer. Otherwise, and for
	// a pattern, which needs all topics of the cluster, it asks every lagEvery.
	discoverEvery = 150 * time.Millisecond
	// announceFor is how long it takes at most until the task that owns a new partition has found it. The other tasks hold their watermarks for as
	// long, because that task may be idle until then.
	announceFor = 3 * lagEvery
)

// discovery finds new partitions before the watermark passes their records. It runs only if a bolt depends on event time.
type discovery struct {
	wanted  atomic.Bool               // the host has called PartitionsKnown
	waiting atomic.Bool               // its watermark waits
	known   atomic.Pointer[time.Time] // the result of PartitionsKnown; nil: there is none yet
	vacant  atomic.Bool               // the result of Vacant
	missing atomic.Bool               // Receive has to assign a partition

	// Only Settle uses these.
	asked  time.Time
	counts map[string]int // of partitions, by topic; nil: it has not asked yet
	grown  time.Time      // when a count last rose
}

// PartitionsKnown implements eventtime.Growing.
func (c *client) PartitionsKnown(waiting bool) (time.Time, bool) {
	if c.bounded() {
		return time.Time{}, false
	}
	c.discovery.wanted.Store(true)
	c.discovery.waiting.Store(waiting)
	if known := c.discovery.known.Load(); known != nil {
		return *known, true
	}
	return time.Time{}, true
}

// Vacant reports that the topics have partitions, and that other tasks own them all.
func (c *client) Vacant() bool { return c.discovery.vacant.Load() }

// discover asks for the partitions, if that is due. Receive reports what is wrong with the cluster.
func (c *client) discover(ctx context.Context) {
	d, every := &c.discovery, lagEvery
	if d.waiting.Load() && c.pattern == nil {
		every = discoverEvery
	}
	if !d.wanted.Load() || time.Since(d.asked) < every {
		return
	}
	asked := time.Now()
	d.asked = asked
	counts, err := c.countPartitions(ctx)
	if err != nil {
		return
	}
	for topic, count := range counts {
		if d.counts != nil && count > d.counts[topic] {
			d.grown = asked
		}
	}
	d.counts = counts
	d.vacant.Store(len(counts) > 0 && !c.ownsAny(counts))
	if !c.readsAll(counts) {
		d.missing.Store(true)
	} else if c.task.Tasks <= 1 || asked.Sub(d.grown) >= announceFor {
		d.known.Store(&asked)
	}
}

// countPartitions returns how many partitions the spout's topics have. It bypasses the cache of the admin client, and refreshes it.
func (c *client) countPartitions(ctx context.Context) (map[string]int, error) {
	ctx, cancel := context.WithTimeout(ctx, lagEvery)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	if c.pattern == nil {
		for _, name := range c.values.Texts("topics") {
			topic := kmsg.NewMetadataRequestTopic()
			topic.Topic = &name
			request.Topics = append(request.Topics, topic)
		}
	}
	response, err := request.RequestWith(ctx, c.requests)
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	for _, t := range response.Topics {
		if t.Topic != nil && t.ErrorCode == 0 && (c.pattern == nil || !t.IsInternal && c.pattern.MatchString(*t.Topic)) {
			counts[*t.Topic] = len(t.Partitions)
		}
	}
	return counts, nil
}

// readsAll reports whether the task has all its partitions.
func (c *client) readsAll(counts map[string]int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for topic, count := range counts {
		for number := range int32(count) {
			if c.partitions[topic][number] == nil && c.owns(topic, number) {
				return false
			}
		}
	}
	return true
}

func (c *client) ownsAny(counts map[string]int) bool {
	for topic, count := range counts {
		for number := range int32(count) {
			if c.owns(topic, number) {
				return true
			}
		}
	}
	return false
}
