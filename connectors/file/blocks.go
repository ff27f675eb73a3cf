package file

import (
	"context"
	"os"
	"slices"

	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowsource"
)

// mostParallel is up to how many files that a task reads in turns are parsed on several cores. Each then takes some 3 MB.
const mostParallel = 4

// NextRows implements rowsource.Packer.
func (s *spout) NextRows(ctx context.Context, to *packed.Block, most int) rowsource.Origin {
	return s.source.NextRows(ctx, to, most)
}

// Prompt implements rowsource.Prompter.
func (s *spout) Prompt() bool { return s.source.Prompt() }

// NextRows implements rowsource.Packer. The last line of a file's turn is left to Next, which chooses the next file.
func (f *files) NextRows(_ context.Context, to *packed.Block, most int) rowsource.Origin {
	if f.now == nil || f.Absent().Active() || f.keyed.Watches(f.now.name) {
		return rowsource.Origin{}
	}
	from := f.now.pack(to, min(most, f.order.Room()))
	f.order.Count(to.Len())
	return from
}

// Prompt implements rowsource.Prompter. Reading a pipe can wait.
func (f *files) Prompt() bool {
	return !slices.ContainsFunc(f.names, func(name string) bool {
		info, err := os.Stat(name)
		return err == nil && !info.Mode().IsRegular()
	})
}

// NextRows implements rowsource.Packer. It continues the file of the last line, up to the end of its buffer or its turn.
func (f *followed) NextRows(_ context.Context, to *packed.Block, most int) rowsource.Origin {
	if !f.reading || f.files[f.turn].tail == nil || f.Absent().Active() {
		return rowsource.Origin{}
	}
	t := f.files[f.turn].tail
	if f.keyed.Watches(t.name) {
		return rowsource.Origin{}
	}
	if f.backlog == nil {
		return t.pack(to, most)
	}
	from := t.pack(to, min(most, f.backlog.left-1))
	f.backlog.left -= to.Len()
	return from
}

// Prompt implements rowsource.Prompter.
func (f *followed) Prompt() bool { return true }

// pack adds up to most of the next lines to an empty block.
func (t *tail) pack(to *packed.Block, most int) rowsource.Origin {
	if p, packs := t.Cutter.(line.Packer); packs {
		if end, number := p.Pack(to, most); number > 0 {
			t.locate(&line.Line{End: end, Number: number})
		}
	}
	return rowsource.Origin{File: t.name, Line: t.behind.Number - int64(to.Len()) + 1}
}
