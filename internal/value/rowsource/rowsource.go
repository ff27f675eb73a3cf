// Package rowsource is how built-in spouts with offsets give the host many rows at once. The host only uses it where rows can share a tree.
// The goroutine that calls a spout's Next calls the methods, unless they say otherwise.
package rowsource

import (
	"context"

	"github.com/gstorm/gstorm/internal/value/packed"
)

// BlockBytes is the size from which no more rows are added to a block.
const BlockBytes = 44 << 10

// Packer is a spout that can add tuples to a block, instead of emitting them.
type Packer interface {
	// NextRows adds up to most of the next tuples to an empty block, and moves the offset past them. They are for the default stream and
	// from one partition. It does not wait for its source, and stops at anything unusual, such as an invalid record. The host calls Next
	// when there were no rows, and also every few milliseconds.
	NextRows(ctx context.Context, to *packed.Block, most int) Origin
}

// Prompter is a spout whose tuples without IDs the host may collect in a block, over several calls of Next.
type Prompter interface {
	// Prompt reports whether Next never waits for input.
	Prompt() bool
}

// Origin says where the rows of a block are from: successive lines of a file, or messages.
type Origin struct {
	File     string
	Line     int64    // of the first row; 0: the rows are from no file
	Messages Messages // nil: nothing has to be acknowledged
}

// Messages are the messages of a server whose rows are in one block. They are never emitted again in the same run.
type Messages interface {
	// Place returns where the row with an index is in its source. Any goroutine may call it.
	Place(row int) string
	// Ack is called once, when a checkpoint has stored the effects of all rows.
	Ack()
}
