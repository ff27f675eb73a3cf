// Package extract tells whether the lines of a file were copied from other files, as by grep, tail or cat.
package extract

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"maps"
)

const (
	// FewestBytes is from which size on different lines do not recur in a log by chance.
	FewestBytes = 64
	// mostBytes is how much of each end of a file is compared.
	mostBytes = 256 << 10
)

// Search looks for the lines at both ends of a file in others.
type Search struct {
	sample, missing map[string]bool // lines with their line breaks
	hasSource       bool
}

// NewSearch returns the search for a file of some size, whose bytes textAt returns. Nothing is searched if a line recurs, because a log
// whose lines recur can have them in each of its files.
func NewSearch(size int64, textAt func(offset, length int64) []byte) *Search {
	wholeLines := func(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }
	text := wholeLines(textAt(0, 2*mostBytes))
	if size > 2*mostBytes {
		_, end, _ := bytes.Cut(textAt(size-mostBytes, mostBytes), []byte("\n"))
		text = append(wholeLines(text[:min(len(text), mostBytes)]), wholeLines(end)...)
	}
	sample := map[string]bool{}
	for line := range bytes.Lines(text) {
		if sample[string(line)] {
			return &Search{}
		}
		sample[string(line)] = true
	}
	return &Search{sample: sample, missing: maps.Clone(sample)}
}

// IsOver reports whether no line is left to look for.
func (s *Search) IsOver() bool { return len(s.missing) == 0 }

// Succeeded reports whether all lines were found, and not in a mere copy of the file.
func (s *Search) Succeeded() bool { return s.IsOver() && s.hasSource }

// Look looks for the lines in a text. An error ends that text.
func (s *Search) Look(text io.Reader) {
	s.hasSource = len(s.missing) < len(s.sample)
	for from := bufio.NewReaderSize(text, mostBytes); !s.Succeeded(); {
		line, err := from.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return
		}
		if s.sample[string(line)] {
			delete(s.missing, string(line))
		} else {
			s.hasSource = true
		}
	}
}
