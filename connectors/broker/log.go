package broker

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// logSpout is the Spout of a Log. It implements gstorm.Positioned. Its messages have IDs nevertheless: the host acks them when their effects
// are stored, and then the server is told, for its tools and for a run without stored positions.
type logSpout struct {
	*Spout
	log   Log
	begin func() // begins to receive messages; nil: it was called
}

// Open implements gstorm.Opener. If positions are stored, the spout connects at the first call of Next, because Seek may come before.
func (s *logSpout) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if !task.Commits {
		return s.Spout.Open(ctx, task)
	}
	s.places = map[string]fmt.Stringer{}
	s.begin = func() { _ = s.Spout.Open(ctx, task) } // it never fails
	return nil
}

// Next implements gstorm.Spout.
func (s *logSpout) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	if s.begin != nil {
		s.begin()
		s.begin = nil
	}
	return s.Spout.Next(ctx, out)
}

// Positions implements gstorm.Positioned.
func (s *logSpout) Positions() (map[string]json.RawMessage, error) {
	positions := make(map[string]json.RawMessage, len(s.places))
	for part, place := range s.places {
		text, err := json.Marshal(s.log.Position(place))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", place, err)
		}
		positions[part] = text
	}
	return positions, nil
}

// Seek implements gstorm.Positioned.
func (s *logSpout) Seek(positions map[string]json.RawMessage) error {
	if s.places == nil { // the server keeps the place
		return nil
	}
	return s.log.Seek(positions)
}

// Timed is a Log that can begin at a time, or never in the past. All others are read from their beginning.
type Timed interface{ BeginAt(t time.Time) error }

// BeginAt implements gstorm.Rereader.
func (s *logSpout) BeginAt(t time.Time) error {
	if timed, ok := s.log.(Timed); ok {
		return timed.BeginAt(t)
	}
	return nil
}

// Close implements gstorm.Closer.
func (s *logSpout) Close(ctx context.Context, out *gstorm.Collector) error {
	if s.begin != nil {
		return nil
	}
	return s.Spout.Close(ctx, out)
}

// partitionedSpout is the Spout of a PartitionedLog.
type partitionedSpout struct {
	logSpout
	partitions PartitionedLog
}

// Unread implements gstorm.Partitioned. Received messages may still wait to be emitted, so a part counts until all of them are handled.
func (s *partitionedSpout) Unread() []string { return s.partitions.Unhandled() }

// PartitionsKnown implements eventtime.Growing.
func (s *partitionedSpout) PartitionsKnown(waiting bool) (time.Time, bool) {
	if growing, ok := s.partitions.(eventtime.Growing); ok {
		return growing.PartitionsKnown(waiting)
	}
	return time.Time{}, false
}
