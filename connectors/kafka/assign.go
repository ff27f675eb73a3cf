package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/broker"
)

// look finds the partitions of the task that the consumer does not read yet, and topics that were deleted.
func (c *client) look(ctx context.Context) error {
	c.looked = time.Now()
	if c.replay != nil {
		return c.assignPast(ctx)
	}
	var names []string
	if c.pattern == nil {
		names = c.values.Texts("topics")
	}
	topics, err := describe(ctx, c.admin, names...)
	if err := errors.Join(c.retire(topics), err); err != nil {
		return err
	}
	found := kadm.TopicsSet{}
	for _, topic := range topics.Sorted() {
		if c.pattern != nil && !c.pattern.MatchString(topic.Topic) || topic.Err != nil { // a matching one that is being deleted
			continue
		}
		for number := range topic.Partitions {
			if p := c.partitions[topic.Topic][number]; (p == nil || !p.assigned && !p.finished()) && c.owns(topic.Topic, number) {
				found.Add(topic.Topic, number)
			}
		}
	}
	if len(found) > 0 {
		if err := c.assign(ctx, topics, found); err != nil {
			return err
		}
	}
	c.started = true
	return nil
}

// owns reports whether a partition belongs to this task. That depends on no other partition, so that new ones move none.
func (c *client) owns(topic string, number int32) bool {
	h := fnv.New32a()
	_, _ = io.WriteString(h, topic) // it never fails
	return int((uint64(h.Sum32())+uint64(number))%uint64(max(c.task.Tasks, 1))) == c.task.Index
}

// retire stops reading the topics that were deleted, and keeps their positions for a topic of the same name. topics are all that exist; nil:
// they are unknown. It returns an error if a topic that is gone had unread records.
func (c *client) retire(topics kadm.TopicDetails) error {
	if topics == nil {
		return nil
	}
	var retired []*partition
	var err error
	c.mu.Lock()
	for p := range c.all {
		topic, exists := topics[p.topic]
		gone := !exists || errors.Is(topic.Err, kerr.UnknownTopicOrPartition)
		if !gone && !recreated(p.topicID, idOf(topic)) {
			continue
		}
		retired = append(retired, p)
		c.stored[p.name] = position{p.next, p.topicID}
		if gone && p.next < p.high && !p.finished() {
			err = cmp.Or(err, broker.Gap(c.task, p.name, fmt.Sprintf("the topic was deleted before the records from offset %d on were read", p.next)))
		}
	}
	for _, p := range retired {
		delete(c.partitions, p.topic)
	}
	c.mu.Unlock()
	if len(retired) > 0 {
		c.stopConsumer() // it never reads a topic that was created again
	}
	return err
}

// bounds are the offsets between which reading can begin.
type bounds struct {
	group     kadm.OffsetResponses
	low, high kadm.ListedOffsets
	since     kadm.ListedOffsets // at client.since; nil: there is none
}

func (c *client) bounds(ctx context.Context, topics []string) (bounds, error) {
	group, err := c.fetchOffsets(ctx) // first, so that they are not after the ends
	if err != nil {
		return bounds{}, err
	}
	b, err := listBounds(ctx, c.admin, topics...)
	if err != nil {
		return b, err
	}
	b.group = group
	if c.since > 0 && !c.started {
		if b.since, err = c.admin.ListOffsetsAfterMilli(ctx, c.since, topics...); err == nil && !c.goesOn {
			err = b.since.Error() // only the caller of BeginAt can do with earlier records
		}
	}
	return b, explain(err)
}

// first returns the offset at which a partition begins if all of it is wanted: the one at client.since, or else its lowest.
func (b bounds) first(p *partition, low int64) int64 {
	if later, ok := b.since.Lookup(p.topic, p.number); ok && later.Err == nil {
		return max(low, later.Offset)
	}
	return low
}

// listBounds returns the bounds low and high.
func listBounds(ctx context.Context, admin *kadm.Client, topics ...string) (b bounds, err error) {
	if b.low, err = admin.ListStartOffsets(ctx, topics...); err == nil {
		b.high, err = admin.ListEndOffsets(ctx, topics...)
	}
	return b, explain(err)
}

// of returns the first offset of a partition, and the one after its last.
func (b bounds) of(topic string, number int32) (low, high int64, err error) {
	first, hasFirst := b.low.Lookup(topic, number)
	last, hasLast := b.high.Lookup(topic, number)
	if err = errors.Join(first.Err, last.Err); err == nil && (!hasFirst || !hasLast) {
		err = errors.New("the cluster has not listed its offsets")
	}
	if err != nil {
		return 0, 0, explain(fmt.Errorf("topic %q, partition %d: %w", topic, number, err))
	}
	return first.Offset, last.Offset, nil
}

// assign has the consumer read partitions: those that the task has read before after the last received record, and others from their start.
func (c *client) assign(ctx context.Context, topics kadm.TopicDetails, found kadm.TopicsSet) error {
	b, err := c.bounds(ctx, slices.Collect(maps.Keys(found)))
	if err != nil {
		return err
	}
	from := map[string]map[int32]kgo.Offset{}
	c.mu.Lock()
	defer c.mu.Unlock()
	for topic, numbers := range found {
		from[topic] = map[int32]kgo.Offset{}
		for number := range numbers {
			low, high, err := b.of(topic, number)
			if err != nil {
				return err
			}
			p := c.partitions[topic][number]
			if p == nil || p.next < low || p.next > high {
				if p, err = c.begin(topics[topic], number, low, high, b); err != nil {
					return err
				}
			}
			p.high, p.assigned = high, true
			from[topic][number] = kgo.NewOffset().At(p.next)
		}
	}
	c.warnOfSkipped()
	return c.consume(from)
}

// begin adds a partition to those of the task, or replaces one after a gap that the user accepts. c.mu is held.
func (c *client) begin(topic kadm.TopicDetail, number int32, low, high int64, b bounds) (*partition, error) {
	p := &partition{
		topic: topic.Topic, number: number, name: fmt.Sprintf("%s/%d", topic.Topic, number), topicID: idOf(topic),
		firstCount: firstCount(topic, b.group), start: low, committed: -1, end: -1,
	}
	at, known := c.stored[p.name]
	before := c.partitions[p.topic][number]
	if before != nil {
		at, known = position{before.next, before.topicID}, true
	}
	switch what := at.missing(p.topicID, low, high); {
	case known && what == "":
		p.start = at.Offset
	case known:
		if err := broker.Gap(c.task, p.name, what); err != nil {
			return nil, err
		}
	case c.goesOn:
		p.start = b.first(p, low)
		p.committed = p.start
	case c.WasReset(p.name):
	case c.values.Text("start") == startEarliest:
		p.start = b.first(p, low)
	default:
		c.startByGroup(p, low, high, b)
	}
	p.next = p.start
	if !c.started {
		p.initial = high
	}
	if c.started && !known {
		p.added = time.Now()
	}
	if c.values.Bool("stop_at_end") {
		p.end = high
	}
	if before != nil && before.next < low { // its records in flight must still hold back the group's offset
		p = before
		p.skipTo(low)
	}
	if c.task.Commits {
		c.first = append(c.first, broker.Message{Place: &place{p, p.next - 1}, Part: p.name, Mark: true})
	}
	if c.partitions[p.topic] == nil {
		c.partitions[p.topic] = map[int32]*partition{}
	}
	c.partitions[p.topic][number] = p
	return p, nil
}

// startByGroup sets the start of a partition without a position. What is missing after the group's offset is reported as lost: an error would end
// each further run too.
func (c *client) startByGroup(p *partition, low, high int64, b bounds) {
	committed, ok := b.group.Lookup(p.topic, p.number)
	if !ok || committed.At < 0 {
		// All records of a partition that was added after the group began are new.
		if c.values.Text("start") == broker.StartNew && !c.started && int(p.number) < p.firstCount {
			p.start = high
		} else if p.start = b.first(p, low); p.start == low {
			p.committed = low
		}
		return
	}
	at := position{committed.At, readNote(committed.Metadata).TopicID}
	what := at.missing(p.topicID, low, high)
	switch {
	case what == "":
		p.start, p.committed = at.Offset, at.Offset
		c.skipped += at.Offset - low
		return
	case recreated(at.TopicID, p.topicID):
	case at.Offset < low:
		what = fmt.Sprintf("%d offsets from here on were removed before they were read (retention.ms or retention.bytes of the topic)", low-at.Offset)
	case at.TopicID != "": // the same topic was truncated, so what it still has was read
		p.start = high
	}
	lost := &partition{topic: p.topic, number: p.number} // settling the report must not count as handling a record
	c.first = append(c.first, broker.Message{Place: &place{lost, at.Offset}, Err: errors.New(what)})
}

// consume adds partitions to those that are received.
func (c *client) consume(from map[string]map[int32]kgo.Offset) error {
	if c.consumer != nil {
		c.consumer.AddConsumePartitions(from)
		return nil
	}
	var err error
	c.consumer, err = dial(c.values, append(consumerOptions(), kgo.ConsumePartitions(from), kgo.WithPools(&fetchedRecords))...)
	return err
}

// consumerOptions returns the options of all consumers. Control records are needed to see the end of a partition whose last record ends a transaction.
func consumerOptions() []kgo.Opt {
	return []kgo.Opt{kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxBytes(16 << 20)}
}

// stopConsumer closes the consumer. The next look assigns all partitions to a new one.
func (c *client) stopConsumer() {
	if c.consumer != nil {
		c.consumer.Close()
		c.consumer, c.unread = nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.all {
		p.assigned = false
	}
}
