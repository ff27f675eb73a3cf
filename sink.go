package gstorm

import (
	"context"
	"fmt"
	"time"
)

// Commit names a group of tuples that a Writer writes. If something dies while a group is written, the same tuples come again under the same
// name. So a writer that stores the number with the tuples, and does nothing if that number was stored before, writes everything once.
type Commit struct {
	Writer string // stays the same for the life of the topology's state, and belongs to no other topology or task, such as "k3v9x2/save/0"
	Number uint64 // grows with each group of this writer
}

// String returns the name of the group, for systems that leave out messages with a known ID.
func (c Commit) String() string { return fmt.Sprintf("%s/%d", c.Writer, c.Number) }

// Writer is implemented by bolts that write to another system, and run inside the host. In a run whose state is committed (gstorm run
// --state), they get their tuples by Write and not by Execute or ExecuteBatch: after the commit that has everything that the tuples came of.
type Writer interface {
	Bolt
	// Write writes all tuples, or returns an error. It is then called again with the same ones. The next group comes only after this one.
	//
	// TupleErrors name the tuples that were refused; the others were written. The refused ones come again in a later group. If the host dies, all
	// groups of the last commit come again, in order. For a group that was written before, Write writes nothing, and returns the same TupleErrors.
	Write(ctx context.Context, c Commit, tuples []*Tuple, out *Collector) error
}

// GroupSizer is implemented by a Writer that wants few, large groups, such as one that writes objects to a bucket. Its tuples wait in
// checkpoints until a group is old or large enough, or the run ends.
type GroupSizer interface {
	Writer
	// GroupSize returns the age and the size, as stored in a checkpoint, from which on a group is written. A size above 32 MB counts
	// as that. It is called before Open.
	GroupSize() (age time.Duration, bytes int)
}

// WriterSuffix follows the ID of a writer in the ID of the built-in bolt that keeps its tuples.
const WriterSuffix = ".outbox"

// WriterFunc is a bolt that writes groups of tuples to another system; see Builder.WriterFunc. All tasks of the component share it, so its
// state needs a lock.
type WriterFunc func(ctx context.Context, c Commit, tuples []*Tuple) error

// WriterFunc declares a bolt that writes its tuples to another system. In a run whose state is committed, the function gets them after the
// commit that has everything that they came of. If it returns an error, or something dies, it gets the same group again.
func (b *Builder) WriterFunc(id string, f WriterFunc) *Declarer {
	var make func() Bolt
	if f != nil {
		make = func() Bolt { return f }
	}
	return b.declare(nativeBolt(id, make)).Set(Writes, true)
}

// Execute implements Bolt.
func (f WriterFunc) Execute(ctx context.Context, t *Tuple, _ *Collector) error {
	writer, err := t.String("writer")
	if err != nil {
		return err
	}
	number, err := t.Int("number")
	if err != nil {
		return err
	}
	tuples, err := readTuples(t)
	if err != nil {
		return err
	}
	return f(ctx, Commit{Writer: writer, Number: uint64(number)}, tuples)
}

// settleWriters puts a built-in bolt outbox before each bolt that has the setting Writes. The bolt gets groups of tuples. Built-in bolts
// need none, because they run inside the host.
func (t *Topology) settleWriters() {
	for i := range t.Components {
		c := &t.Components[i]
		if writes, _, err := c.Config.Bool(Writes); writes && err == nil && c.Kind == BoltKind && c.Implementation.Type != BuiltinImplementation {
			t.precede(i, WriterSuffix, Writes, Implementation{Type: BuiltinImplementation, Name: "outbox"})
		}
	}
}
