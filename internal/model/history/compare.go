package history

import (
	"context"
	"errors"
	"iter"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
)

// Result is what a rebuild that compares has computed for a sink or view.
type Result struct {
	// Sink is an instance that is never opened, and Task is for its methods.
	Sink gstorm.Bolt
	Task *gstorm.TaskContext
	// Rows are the tuples that Pruner.Prune would get.
	Rows iter.Seq2[*gstorm.Tuple, error]
	// From is the first value of the rows that are compared; nil: all are.
	From *Bound
	// HasEarlierRows says that Rows also has those before From, because the target may have their keys with a later time.
	HasEarlierRows bool
	// Scope is for the rowdiff.Set of each table.
	Scope rowdiff.Scope
	// Earliest is the lowest value of the time in Rows, and Next the first one after it; nil: the rows have no time, or there are none.
	Earliest, Next *Bound
	// SkipsEarliest says that From is later than the user has asked, because the rows of Earliest may be incomplete.
	SkipsEarliest bool
	// PeriodBegun is the first day of the week or month that has From, if all results have such first days, and it is before From.
	PeriodBegun *Bound
	// Stored returns the row that a view has under a key, as JSON; nil: it has none.
	Stored func(key string) []byte
	// Others yields the stored rows of a view whose keys none of Rows has.
	Others iter.Seq2[string, []byte]
}

// Writes has the tuples that a sink has got around the checkpoint of a Result, in their order. Both are nil if the job does not run.
type Writes struct {
	// Earlier has some of the last ones up to the checkpoint, and Later all that may have reached the target after it.
	Earlier, Later iter.Seq2[*gstorm.Tuple, error]
}

// Comparer is a built-in sink that can compare its target with a result.
type Comparer interface {
	// Compare returns the differences of each table of the target, and leaves it as it is. sources has the names of the captured tables that
	// the sink copies. If a row differs, Compare calls written once it has read the target.
	Compare(ctx context.Context, r Result, sources []string, written func() (Writes, error)) ([]rowdiff.Table, error)
	// LastBatch returns the number in the target's record of a writer; 0: it has none. It follows Compare.
	LastBatch(ctx context.Context, r Result, writer string) (uint64, error)
}

// View is the built-in bolt of a view.
type View interface {
	// Encode returns the key and the row of a tuple as checkpoints have them. row is nil for a delete.
	Encode(task *gstorm.TaskContext, t *gstorm.Tuple) (key string, row []byte, err error)
}

// ErrCompared ends a run whose rebuild has compared all its results.
var ErrCompared = errors.New("the results are compared")
