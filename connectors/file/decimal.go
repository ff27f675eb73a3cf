package file

import (
	"context"
	"io"
	"log/slog"
	"math"
	"os"
	"slices"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// withUsualDecimal returns the limits of the first file whose numbers have commas. They apply to files like it that show no decimal sign.
func withUsualDecimal(patterns []string, l line.Limits) line.Limits {
	if !l.InfersDecimal() {
		return l
	}
	var names []string
	for _, pattern := range patterns {
		found, _ := matches(pattern) // the spout reports it
		names = append(names, found...)
	}
	slices.Sort(names)
	for _, name := range names[:min(len(names), line.MostSampled)] {
		if usual, commas := limitsOfPath(name, l); commas {
			return usual
		}
	}
	return l
}

// limitsOfPath is line.Limits.ForTable for a path. Errors are reported when the file is read.
func limitsOfPath(name string, l line.Limits) (_ line.Limits, commas bool) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return l, false
	}
	file, err := os.Open(name)
	if err != nil {
		return l, false
	}
	defer func() { _ = file.Close() }() // it was only read
	return limitsOfFile(file, l)
}

// limitsOfFile is limitsOfPath for a regular file that is open.
func limitsOfFile(file io.ReaderAt, l line.Limits) (_ line.Limits, commas bool) {
	if !l.InfersDecimal() {
		return l, false
	}
	text, _, err := codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	if err != nil {
		return l, false
	}
	return l.ForTable(text)
}

// DecodeAgain is line.Spout.DecodeAgain with the decimal sign of the record's file, or else with that which the record shows.
func (s *spout) DecodeAgain(ctx context.Context, r badrecord.Record) ([][]any, error) {
	source, has := s.source.(interface{ Limits() line.Limits })
	if !has || !source.Limits().InfersDecimal() {
		return s.Spout.DecodeAgain(ctx, r)
	}
	l, commas := limitsOfPath(r.File, source.Limits())
	if !commas {
		l = l.ForRecord(r)
	}
	return l.DecodeAgain(r, s.shape)
}

// decimalDoubts logs the first line.Limits.DecimalDoubt of a run. The zero value is ready.
type decimalDoubts struct{ hasWarned bool }

// check is called with a file that is read from its beginning.
func (d *decimalDoubts) check(t *tail, log *slog.Logger) {
	if doubt := t.limits.DecimalDoubt(); doubt != "" && !d.hasWarned {
		d.hasWarned = true
		log.Warn(doubt, "file", t.name)
	}
}
