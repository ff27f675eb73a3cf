package rounds

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
)

// MostTuples is how many tuples a task takes for one round. It takes what has come, so rounds add no delay at low rates. More would spread the
// cost of a round further, but checkpoints carry the tuples that wait.
const MostTuples = 8192

// Flags is what a task says of itself before a round.
type Flags uint16

// The flags. There is no round if a task has one of the first two.
const (
	Declines   Flags = 1 << iota // it can't work now, and will begin the next vote
	HasEnded                     // it never will
	HasTuples                    // or dead letters to replay
	HasCarried                   // of the last checkpoint. They precede the tuples of all tasks
	IsBehind                     // see spill.Advancer
	HasTick                      // that it has not handled
	Continues                    // it has not been told to end
	Resumes                      // the next run closes its windows
)

// protocol is the version of the messages of a round.
const protocol = 1

// Vote is that of one task, or the sum of all.
type Vote struct {
	Flags     Flags // of any task
	Watermark int64 // the highest one: it holds for all tasks, because it follows the acks of all
	Takers    int   // how many have HasTuples
}

// Has reports whether one of some flags is set.
func (v Vote) Has(flags Flags) bool { return v.Flags&flags != 0 }

func (v Vote) encode() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint16([]byte{protocol}, uint16(v.Flags)), uint64(v.Watermark))
}

// Vote begins or joins a vote, and returns the sum, which is the same for all tasks.
func (m *Mailbox) Vote(ctx context.Context, own Vote) (Vote, error) {
	encoded := own.encode()
	messages, err := m.Exchange(ctx, slices.Repeat([][]byte{encoded}, len(m.received)))
	sum := Vote{Watermark: math.MinInt64}
	for _, message := range messages {
		if len(message) != len(encoded) || message[0] != protocol {
			return sum, errors.New("another task of the query runs a different version of gstorm: install the same one on all nodes")
		}
		flags := Flags(binary.BigEndian.Uint16(message[1:]))
		sum.Flags |= flags
		sum.Watermark = max(sum.Watermark, int64(binary.BigEndian.Uint64(message[3:])))
		if flags&HasTuples != 0 {
			sum.Takers++
		}
	}
	return sum, err
}
