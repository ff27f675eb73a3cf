package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
)

const (
	// lookEvery is how often a spout looks for new topics and partitions.
	lookEvery = 30 * time.Second
	// lagEvery is how often it reports how far it is behind.
	lagEvery = time.Second
	// atOnce is how many records are received at once.
	atOnce = 1000
	// placesAtOnce is for how many records memory is taken at once.
	placesAtOnce = 32
)

// resume returns the offset before which all was handled.
func (p *partition) resume() int64 {
	if at, ok := p.Reached(); ok {
		return at + 1
	}
	return p.committed
}

// place is where a record is.
type place struct {
	topic     string
	partition int32
	offset    int64
}

// String implements fmt.Stringer.
func (p *place) String() string {
	return fmt.Sprintf("topic %s, partition %d, offset %d", p.topic, p.partition, p.offset)
}

// partition is a partition that the task reads.
type partition struct {
	name string // of its stored position
	broker.Sequence[int64]
	next      int64 // follows the last received offset
	committed int64
	end       int64 // where the spout stops; -1: nowhere
	high      int64 // the next offset that a producer will get
}

// client implements broker.PartitionedLog.
type client struct {
	values  catalog.Values
	pattern *regexp.Regexp // of the option topics; nil: it has names
	records *recordDecoder

	task      *gstorm.TaskContext
	group     string
	admin     *kadm.Client
	consumer  *kgo.Client // nil: no partition belongs to the task
	looked    time.Time
	measured  time.Time        // used by Settle: see measure
	first     []broker.Message // what Receive returns before any records
	since     int64            // time of the first record for a new group, in milliseconds since 1970; 0 or less: the first one
	goesOn    bool             // BeginAt was called
	firstLook bool
	batches   broker.Batches
	fetched   []*kgo.Record         // of the messages that accept has returned; nil for a mark
	begun     map[string]*partition // by names: where to go on after Seek or a lost connection; nil: where the group is

	reachableUntil atomic.Pointer[time.Time] // see Reachable; nil: it has never been

	mu         sync.Mutex // guards the two below: Settle and Unhandled run beside Receive
	partitions map[string]map[int32]*partition
	// interrupted is what Unhandled returned when the connection was lost, so that windows still wait for these partitions; nil while
	// there is a connection.
	interrupted []string
}

// Connect implements broker.Client.
func (c *client) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	c.task, c.group = task, broker.Group(c.values, task)
	c.disconnect()
	unhandled := c.Unhandled()
	c.mu.Lock()
	c.partitions, c.interrupted = map[string]map[int32]*partition{}, unhandled
	c.mu.Unlock()
	options, err := connection(c.values)
	if err != nil {
		return broker.Permanent(err)
	}
	admin, err := kgo.NewClient(options...)
	if err != nil {
		return broker.Permanent(err)
	}
	c.admin = kadm.NewClient(admin)
	c.firstLook = true
	if task.Commits && c.begun == nil {
		c.begun = map[string]*partition{}
	}
	if err := c.look(ctx); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.interrupted = nil
	return nil
}

// Position implements broker.Log. Like an offset of a group, it is that of the next message.
func (c *client) Position(at fmt.Stringer) any { return at.(*place).offset + 1 }

// Seek implements broker.Log.
func (c *client) Seek(positions map[string]json.RawMessage) error {
	c.begun = map[string]*partition{}
	for name := range positions {
		p := &partition{name: name}
		if _, err := broker.ReadPosition(positions, name, &p.next); err != nil {
			return err
		}
		p.Receive(p.next - 1) // the group may not have been told
		p.Handle(p.next - 1)
		c.begun[name] = p
	}
	return nil
}

// look finds topics and partitions that the task does not read yet.
func (c *client) look(ctx context.Context) error {
	c.looked = time.Now()
	var names []string
	if c.pattern == nil {
		names = c.values.Texts("topics")
	}
	topics, err := describe(ctx, c.admin, names...)
	if err != nil {
		return err
	}
	found := kadm.TopicsSet{}
	var mine []string
	for _, topic := range topics.Sorted() {
		if c.pattern != nil && !c.pattern.MatchString(topic.Topic) || topic.Err != nil { // a matching one that is being deleted
			continue
		}
		for number := range topic.Partitions {
			if c.partitions[topic.Topic][number] == nil && c.owns(topic.Topic, number) {
				found.Add(topic.Topic, number)
			}
		}
		if len(found[topic.Topic]) > 0 {
			mine = append(mine, topic.Topic)
		}
	}
	if len(mine) == 0 {
		return nil
	}
	return c.begin(ctx, mine, found)
}

// BeginAt implements broker.Timed. Where the group was before does not matter then.
func (c *client) BeginAt(t time.Time) error {
	c.since, c.goesOn = t.UnixMilli(), true
	if c.begun == nil { // so that it goes on where it is after a lost connection
		c.begun = map[string]*partition{}
	}
	return nil
}

// owns reports whether a partition belongs to this task. That depends on no other partition, so that new ones move none.
func (c *client) owns(topic string, number int32) bool {
	h := fnv.New32a()
	_, _ = io.WriteString(h, topic) // it never fails
	return int((uint64(h.Sum32())+uint64(number))%uint64(max(c.task.Tasks, 1))) == c.task.Index
}

// begin begins to read partitions behind what was handled.
func (c *client) begin(ctx context.Context, topics []string, found kadm.TopicsSet) error {
	committed, err := c.admin.FetchOffsetsForTopics(ctx, c.group, topics...)
	if err == nil {
		err = committed.Error()
	}
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) { // a new group
		return explain(fmt.Errorf("group %q: %w", c.group, err))
	}
	first, err := c.admin.ListStartOffsets(ctx, topics...)
	if err != nil {
		return explain(err)
	}
	last, err := c.admin.ListEndOffsets(ctx, topics...)
	if err != nil {
		return explain(err)
	}
	var since kadm.ListedOffsets
	if c.since > 0 && c.firstLook {
		if since, err = c.admin.ListOffsetsAfterMilli(ctx, c.since, topics...); err != nil {
			return explain(err)
		}
	}
	from := map[string]map[int32]kgo.Offset{}
	c.mu.Lock()
	defer c.mu.Unlock()
	for topic, numbers := range found {
		from[topic] = map[int32]kgo.Offset{}
		if c.partitions[topic] == nil {
			c.partitions[topic] = map[int32]*partition{}
		}
		for number := range numbers {
			low, _ := first.Lookup(topic, number)
			high, _ := last.Lookup(topic, number)
			if err := errors.Join(low.Err, high.Err); err != nil {
				return explain(fmt.Errorf("topic %q, partition %d: %w", topic, number, err))
			}
			name := fmt.Sprintf("%s/%d", topic, number)
			p := c.begun[name]
			if p != nil {
				if err := p.check(c.task, low.Offset, high.Offset); err != nil {
					return err
				}
			}
			if p == nil || p.next < low.Offset || p.next > high.Offset {
				at := low.Offset
				if p == nil {
					if later, ok := since.Lookup(topic, number); ok && later.Err == nil {
						at = max(at, later.Offset)
					}
					if !c.goesOn {
						at = c.start(place{topic, number, low.Offset}, high.Offset, committed)
					}
				}
				p = &partition{name: name, next: at, committed: at}
				if c.begun != nil {
					c.begun[name] = p
					c.first = append(c.first, broker.Message{Place: &place{topic, number, at - 1}, Part: name, Mark: true})
				}
			}
			p.end, p.high = -1, high.Offset
			if c.values.Bool("stop_at_end") {
				p.end = high.Offset
			}
			c.partitions[topic][number] = p
			from[topic][number] = kgo.NewOffset().At(p.next)
		}
	}
	c.firstLook = false
	return c.consume(from)
}

// start returns the offset at which the group goes on in a partition whose first offset is low.
func (c *client) start(low place, high int64, committed kadm.OffsetResponses) int64 {
	known, ok := committed.Lookup(low.topic, low.partition)
	switch {
	case ok && known.At >= low.offset:
		return min(known.At, high) // less: the topic was created anew
	case ok && known.At >= 0:
		c.first = append(c.first, gap(place{low.topic, low.partition, known.At}, low.offset))
	case c.values.Text("start") == broker.StartNew && c.firstLook: // later, a partition is new and all in it too
		return high
	}
	return low.offset
}

// check returns an error if the records that follow the last one that was read are gone, unless the user accepts that.
func (p *partition) check(task *gstorm.TaskContext, low, high int64) error {
	switch {
	case p.next < low:
		return broker.Gap(task, p.name, fmt.Sprintf("the records from offset %d to %d were removed before they were read (retention.ms or retention.bytes of the topic)", p.next, low-1))
	case p.next > high:
		return broker.Gap(task, p.name, fmt.Sprintf("it was read up to offset %d, and now ends at %d, because it was created anew", p.next-1, high-1))
	}
	return nil
}

// gap is what is told about records that were removed before they were read.
func gap(from place, to int64) broker.Message {
	return broker.Message{Place: &from, Err: fmt.Errorf("%d offsets from here on were removed before they were read (retention.ms or retention.bytes of the topic)", to-from.offset)}
}

// consume adds partitions to those that are received.
func (c *client) consume(from map[string]map[int32]kgo.Offset) error {
	if c.consumer != nil {
		c.consumer.AddConsumePartitions(from)
		return nil
	}
	options, err := connection(c.values)
	if err != nil {
		return broker.Permanent(err)
	}
	// Control records are needed to see the end of a partition whose last record ends a transaction.
	c.consumer, err = kgo.NewClient(append(options, kgo.ConsumePartitions(from), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxBytes(16<<20))...)
	return err
}

// Receive implements broker.Client.
func (c *client) Receive(ctx context.Context) ([]broker.Message, error) {
	for {
		if c.finished() {
			return nil, gstorm.ErrFinished
		}
		if first := c.first; len(first) > 0 {
			c.first = nil
			return first, nil
		}
		if time.Since(c.looked) >= lookEvery {
			if err := c.look(ctx); err != nil {
				return nil, err
			}
		}
		messages, err := c.poll(ctx)
		if len(messages) > 0 || err != nil {
			return messages, err
		}
	}
}

// poll waits a little for records.
func (c *client) poll(ctx context.Context) ([]broker.Message, error) {
	limited, cancel := context.WithTimeout(ctx, lagEvery)
	defer cancel()
	if c.consumer == nil {
		<-limited.Done()
		return nil, ctx.Err()
	}
	fetches := c.consumer.PollRecords(limited, atOnce)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	for _, failed := range fetches.Errors() {
		switch {
		case errors.Is(failed.Err, context.DeadlineExceeded):
		case errors.Is(failed.Err, kerr.OffsetOutOfRange):
			return nil, fmt.Errorf("topic %s, partition %d: records were removed while they were read: %w", failed.Topic, failed.Partition, failed.Err)
		default:
			return nil, explain(fmt.Errorf("topic %s, partition %d: %w", failed.Topic, failed.Partition, failed.Err))
		}
	}
	messages := c.accept(fetches)
	for i, r := range c.fetched { // without the lock, because a key may have to wait for a schema registry
		if r == nil {
			continue
		}
		m := &messages[i]
		if c.records.decode(ctx, r, m); errors.Is(m.Err, codec.ErrRegistry) { // each further key would wait for it again
			return nil, broker.Permanent(fmt.Errorf("%s: %w", m.Place, m.Err))
		}
	}
	clear(c.fetched)
	return c.batches.Filled(messages), nil
}

// accept notes that records were received, and returns their messages without content. It sets c.fetched.
func (c *client) accept(fetches kgo.Fetches) []broker.Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	messages := c.batches.Empty(fetches.NumRecords())
	c.fetched = c.fetched[:0]
	var places []place
	fetches.EachPartition(func(f kgo.FetchTopicPartition) {
		p := c.partitions[f.Topic][f.Partition]
		if p == nil { // a place for the error that there is nothing
			return
		}
		p.high = max(p.high, f.HighWatermark)
		for _, r := range f.Records {
			if p.end >= 0 && r.Offset >= p.end {
				return
			}
			p.Receive(r.Offset)
			p.next = r.Offset + 1
			if len(places) == cap(places) { // the arrays are small, because one lives as long as one of its messages is not acked
				places = make([]place, 0, placesAtOnce)
			}
			places = append(places, place{r.Topic, r.Partition, r.Offset})
			at := &places[len(places)-1]
			if r.Attrs.IsControl() {
				p.Handle(r.Offset)
				if c.begun != nil {
					messages, c.fetched = append(messages, broker.Message{Place: at, Part: p.name, Mark: true}), append(c.fetched, nil)
				}
				continue
			}
			messages, c.fetched = append(messages, broker.Message{Place: at, Part: p.name}), append(c.fetched, r)
		}
	})
	return messages
}

// finished reports whether all that was there at the start was received, if the spout stops there.
func (c *client) finished() bool {
	if !c.values.Bool("stop_at_end") || len(c.first) > 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, numbers := range c.partitions {
		for _, p := range numbers {
			if p.next < p.end {
				return false
			}
		}
	}
	return true
}

// Settle implements broker.Client.
func (c *client) Settle(ctx context.Context, handled []fmt.Stringer) error {
	if err := c.commit(ctx, handled); err != nil {
		return err
	}
	if time.Since(c.measured) >= lagEvery {
		c.measured = time.Now()
		c.measure(ctx)
	}
	return nil
}

// commit commits up to where all was handled.
func (c *client) commit(ctx context.Context, handled []fmt.Stringer) error {
	c.mu.Lock()
	changed := kadm.Offsets{}
	var p *partition
	var last *place
	for _, at := range handled {
		at := at.(*place)
		if last == nil || at.partition != last.partition || at.topic != last.topic {
			p, last = c.partitions[at.topic][at.partition], at
		}
		if p != nil {
			p.Handle(at.offset)
		}
	}
	for topic, numbers := range c.partitions {
		for number, p := range numbers {
			if at := p.resume(); at > p.committed {
				changed.AddOffset(topic, number, at, -1)
			}
		}
	}
	c.mu.Unlock()
	if len(changed) == 0 {
		return nil
	}
	answers, err := c.admin.CommitOffsets(ctx, c.group, changed)
	if err == nil {
		err = answers.Error()
	}
	if errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.RebalanceInProgress) {
		return fmt.Errorf("other programs read by the group %q: choose another one with the option group: %w", c.group, err)
	}
	if err != nil {
		return explain(fmt.Errorf("group %q: %w", c.group, err))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	changed.Each(func(o kadm.Offset) {
		if p := c.partitions[o.Topic][o.Partition]; p != nil {
			p.committed = o.At
		}
	})
	return nil
}

// Close implements broker.Client.
func (c *client) Close() error {
	c.disconnect()
	return nil
}

func (c *client) disconnect() {
	if c.consumer != nil {
		c.consumer.Close()
		c.consumer = nil
	}
	if c.admin != nil {
		c.admin.Close()
		c.admin = nil
	}
}

// topics returns the pattern of the option topics, nil if it has names.
func topics(v catalog.Values) (*regexp.Regexp, error) {
	names := v.Texts("topics")
	if len(names) == 1 && strings.HasPrefix(names[0], "/") && strings.HasSuffix(names[0], "/") && len(names[0]) > 2 {
		pattern, err := regexp.Compile("^(?:" + strings.Trim(names[0], "/") + ")$")
		if err != nil {
			return nil, fmt.Errorf("option topics: %w", err)
		}
		return pattern, nil
	}
	if slices.Contains(names, "") {
		return nil, errors.New("option topics has an empty name")
	}
	return nil, nil
}
