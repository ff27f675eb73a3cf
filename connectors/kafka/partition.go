package kafka

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gstorm/gstorm/connectors/broker"
)

// partition is a partition that the task reads. It outlasts connections, because its records stay in flight.
type partition struct {
	topic      string
	number     int32
	name       string // of its stored position
	topicID    string // "": the cluster has no IDs
	firstCount int    // see note.Partitions

	broker.Sequence[int64]
	start     int64     // where this run began
	next      int64     // follows the last received offset
	committed int64     // the group's offset, or where a new run would begin without one; -1: neither is the case
	end       int64     // where the spout stops; -1: nowhere
	high      int64     // the next offset that a producer will get
	initial   int64     // high at the start of the run
	assigned  bool      // to the current consumer
	added     time.Time // when it was found, if that was after the start
	ours      bool      // the last commit that the task knows of is its own
}

// resume returns the offset before which all was handled.
func (p *partition) resume() int64 {
	if at, ok := p.Reached(); ok {
		return at + 1
	}
	return p.start
}

// skipTo passes offsets that have no records.
func (p *partition) skipTo(offset int64) {
	if p.next < offset {
		p.next = offset
		p.Receive(offset - 1)
		p.Handle(offset - 1)
	}
}

// finished reports whether all records were received up to where the spout stops.
func (p *partition) finished() bool { return p.end >= 0 && p.next >= p.end }

// place is where a record is.
type place struct {
	of     *partition
	offset int64
}

// String implements fmt.Stringer.
func (p *place) String() string {
	return fmt.Sprintf("topic %s, partition %d, offset %d", p.of.topic, p.of.number, p.offset)
}

// position is what a checkpoint stores of a partition.
type position struct {
	Offset  int64  `json:"offset"` // of the next message, like that of a group
	TopicID string `json:"topic_id,omitempty"`
}

// UnmarshalJSON implements json.Unmarshaler. Earlier versions stored only the offset.
func (p *position) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return json.Unmarshal(text, &p.Offset)
	}
	type plain position
	return json.Unmarshal(text, (*plain)(p))
}

// missing says why reading can't continue at the position, in a partition that has the offsets from low to before high; "" if it can.
func (p position) missing(topicID string, low, high int64) string {
	switch {
	case recreated(p.TopicID, topicID):
		return fmt.Sprintf("it was read up to offset %d, and then the topic was deleted and created again (its ID was %s, and is %s)", p.Offset-1, p.TopicID, topicID)
	case p.Offset < low:
		return fmt.Sprintf("the records from offset %d to %d were removed before they were read (retention.ms or retention.bytes of the topic)", p.Offset, low-1)
	case p.Offset > high:
		return fmt.Sprintf("it was read up to offset %d, and now ends at %d, because it was created again or truncated", p.Offset-1, high-1)
	}
	return ""
}

// idOf returns the ID of a topic as Kafka's tools show it; "" if the cluster has no IDs, as before Kafka 2.8.
func idOf(topic kadm.TopicDetail) string {
	if topic.ID == (kadm.TopicID{}) {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(topic.ID[:])
}

// recreated reports whether two IDs are known to belong to different topics.
func recreated(was, is string) bool { return was != "" && is != "" && was != is }
