package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/history"
)

// replay is what a client needs to read a history.Range. It uses no group.
type replay struct {
	parts    []pastPartition
	topics   []string
	table    bool
	accepted map[string]bool // the losses that were logged
}

// pastPartition is a partition with its offset at the cut.
type pastPartition struct {
	name, topic string
	number      int32
	cut         position
}

// remains is what a cluster has of a pastPartition: the offsets from low to before end.
type remains struct {
	low, end int64
	missing  []string
}

// Replay is that of history.Source.
func (c *client) Replay(of history.Range) error {
	r := &replay{table: of.Table, accepted: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(of.Cut)) {
		topic, digits, _ := strings.Cut(name, "/")
		number, err := strconv.ParseInt(digits, 10, 32)
		if err != nil {
			return fmt.Errorf("the offset %q is not of a partition: %w", name, err)
		}
		p := pastPartition{name: name, topic: topic, number: int32(number)}
		if _, err := broker.ReadPosition(of.Cut, name, &p.cut); err != nil {
			return err
		}
		if p.cut.Offset > 0 || r.table {
			r.parts, r.topics = append(r.parts, p), append(r.topics, topic)
		}
	}
	r.topics = slices.Compact(r.topics)
	c.replay = r
	return nil
}

// Survey is that of history.Source.
func (c *client) Survey(ctx context.Context, _ *gstorm.TaskContext) (extent history.Extent, err error) {
	client, err := dial(c.values)
	if err != nil {
		return extent, err
	}
	defer client.Close()
	all, err := c.replay.inspect(ctx, kadm.NewClient(client), func(pastPartition) int64 { return 0 })
	for _, left := range all {
		extent.Records += left.end - left.low
		extent.Missing = append(extent.Missing, left.missing...)
	}
	slices.Sort(extent.Missing)
	if extent.Missing = slices.Compact(extent.Missing); extent.Missing != nil {
		extent.GoneUntil = c.replay.goneUntil(ctx, kadm.NewClient(client))
	}
	return extent, err
}

// goneUntil returns the latest time at which a partition begins that has lost records; 0: it is not known.
func (r *replay) goneUntil(ctx context.Context, admin *kadm.Client) (at int64) {
	firsts, _ := admin.ListOffsetsAfterMilli(ctx, 0, r.topics...) // the time is only a further guard
	firsts.Each(func(first kadm.ListedOffset) {
		if first.Err == nil && first.Offset > 0 {
			at = max(at, first.Timestamp)
		}
	})
	return at
}

// Replayed is that of history.Source. It counts the few records that were received and wait to be emitted.
func (c *client) Replayed() float64 {
	if c.replay != nil && len(c.replay.parts) == 0 {
		return 1
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var received, total int64
	for p := range c.all {
		received += p.next
		total += p.end
	}
	if total <= 0 {
		return -1
	}
	return float64(received) / float64(total)
}

// inspect returns the remains of each of r.parts, after the offsets that from returns.
func (r *replay) inspect(ctx context.Context, admin *kadm.Client, from func(pastPartition) int64) ([]remains, error) {
	if len(r.topics) == 0 { // the requests would be for all topics
		return nil, nil
	}
	topics, err := describe(ctx, admin, r.topics...)
	if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil, err
	}
	existing := slices.DeleteFunc(slices.Clone(r.topics), func(name string) bool { return errors.Is(topics[name].Err, kerr.UnknownTopicOrPartition) })
	var b bounds
	var policies map[string]string
	if len(existing) > 0 {
		if b, err = listBounds(ctx, admin, existing...); err != nil {
			return nil, err
		}
		if policies, err = cleanupPolicies(ctx, admin, existing); err != nil {
			return nil, err
		}
	}
	all := make([]remains, len(r.parts))
	for i, p := range r.parts {
		at := from(p)
		all[i] = remains{low: at, end: at}
		if !slices.Contains(existing, p.topic) || recreated(p.cut.TopicID, idOf(topics[p.topic])) {
			if at < p.cut.Offset {
				all[i].missing = []string{fmt.Sprintf("the topic %s was deleted after it was read", p.topic)}
			}
			continue
		}
		low, high, err := b.of(p.topic, p.number)
		if err != nil {
			return nil, err
		}
		all[i] = r.remainsOf(p, at, low, high, policies[p.topic])
	}
	return all, nil
}

// remainsOf compares what a replay needs from an offset on with a partition that has the offsets from low to before high.
func (r *replay) remainsOf(p pastPartition, from, low, high int64, policy string) remains {
	end := min(p.cut.Offset, high)
	if r.table { // compaction may have replaced a record before the cut by one after it
		end = high
	}
	left := remains{low: max(from, min(low, end)), end: max(from, end)}
	if from >= p.cut.Offset {
		return left
	}
	lose := func(format string, args ...any) { left.missing = append(left.missing, fmt.Sprintf(format, args...)) }
	if high < p.cut.Offset {
		lose("%s was read up to offset %d, and now ends at %d", p.name, p.cut.Offset-1, high-1)
	}
	if from < low && policy != "compact" {
		lose("retention has deleted the offsets %d to %d of %s", from, min(low, p.cut.Offset)-1, p.name)
	}
	switch {
	case r.table:
	case policy == "":
		lose("the topic %s may be compacted, because the user has no right to describe its configuration", p.topic)
	case strings.Contains(policy, "compact"):
		lose("compaction may have deleted messages of the topic %s", p.topic)
	}
	return left
}

// cleanupPolicies returns cleanup.policy by topic. It leaves out the topics whose configuration the user may not see.
func cleanupPolicies(ctx context.Context, admin *kadm.Client, topics []string) (map[string]string, error) {
	configs, err := admin.DescribeTopicConfigs(ctx, topics...)
	if err != nil && !errors.As(err, new(*kadm.AuthError)) {
		return nil, explain(err)
	}
	policies := map[string]string{}
	for _, c := range configs {
		if c.Err != nil {
			return nil, explain(fmt.Errorf("topic %q: %w", c.Name, c.Err))
		}
		policies[c.Name] = "delete"
		for _, entry := range c.Configs {
			if entry.Key == "cleanup.policy" {
				policies[c.Name] = entry.MaybeValue()
			}
		}
	}
	return policies, nil
}

// replayedTo returns the offset of the next record of a partition.
func (c *client) replayedTo(past pastPartition) int64 {
	if p := c.partitions[past.topic][past.number]; p != nil {
		return p.next
	}
	return c.stored[past.name].Offset
}

// assignPast is look for a replay: it reports what is gone, and has the consumer read the rest.
func (c *client) assignPast(ctx context.Context) error {
	r := c.replay
	all, err := r.inspect(ctx, c.admin, c.replayedTo)
	if err != nil {
		return err
	}
	for _, left := range all {
		if err := r.report(c.task, left.missing); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	from := map[string]map[int32]kgo.Offset{}
	for i, left := range all {
		p := c.partitionOf(r.parts[i], left)
		p.end = min(p.end, left.end)
		if p.assigned {
			continue
		}
		p.skipTo(min(left.low, p.end))
		if p.finished() {
			continue
		}
		if from[p.topic] == nil {
			from[p.topic] = map[int32]kgo.Offset{}
		}
		from[p.topic][p.number], p.assigned = kgo.NewOffset().At(p.next), true
	}
	if len(from) == 0 {
		return nil
	}
	return c.consume(from)
}

// report passes each new loss to the task.
func (r *replay) report(task *gstorm.TaskContext, missing []string) error {
	for _, what := range missing {
		if r.accepted[what] {
			continue
		}
		if err := task.Missing(what); err != nil {
			return broker.Permanent(err)
		}
		r.accepted[what] = true
	}
	return nil
}

// partitionOf returns a partition of the replay, and adds it if it is new. c.mu is held.
func (c *client) partitionOf(past pastPartition, left remains) *partition {
	if c.partitions[past.topic] == nil {
		c.partitions[past.topic] = map[int32]*partition{}
	}
	numbers := c.partitions[past.topic]
	if numbers[past.number] == nil {
		numbers[past.number] = &partition{
			topic: past.topic, number: past.number, name: past.name, topicID: past.cut.TopicID,
			start: left.low, next: left.low, end: left.end, high: left.end, initial: left.end,
		}
	}
	return numbers[past.number]
}
