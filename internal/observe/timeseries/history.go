package timeseries

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// History is the content of a Recorder, as others read it: the current totals, and their development.
type History struct {
	Now   time.Time // by the clock of the node
	Sums  Sums
	Tiers []TierHistory // parallel to Tiers
}

// TierHistory is the development in one resolution, the oldest record first.
type TierHistory struct {
	Layout  Layout // without tasks
	Records []Record
}

// Record has the values at one moment. Counts never decrease from one record to the next.
type Record struct {
	At     time.Time
	Gauges []uint64 // of all components
	Counts []uint64
}

// wire is the line before the files.
type wire struct {
	Now   time.Time `json:"now"`
	Sums  Sums      `json:"sums"`
	Sizes []int     `json:"sizes"` // sizes of the files of Tiers
}

// Write writes the data for ReadHistory. A nil Recorder has counted nothing.
func (r *Recorder) Write(to io.Writer, now time.Time) error {
	w := wire{Now: now}
	var files [][]byte
	if r != nil {
		var err error
		if w.Sums, files, err = r.contents(); err != nil {
			return err
		}
	}
	for _, text := range files {
		w.Sizes = append(w.Sizes, len(text))
	}
	text, err := json.Marshal(w)
	if err != nil {
		return err
	}
	for _, text := range append([][]byte{append(text, '\n')}, files...) {
		if _, err := to.Write(text); err != nil {
			return err
		}
	}
	return nil
}

// contents returns the totals and the files of Tiers.
func (r *Recorder) contents() (s Sums, files [][]byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range Tiers {
		text, err := os.ReadFile(filepath.Join(r.folder, Tiers[i].name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return s, nil, err
		}
		files = append(files, text)
	}
	return Sums{r.layout, slices.Clone(r.sums)}, files, nil
}

// mostBytes is more than the files of a topology can have.
const mostBytes = 256 << 20

// ReadHistory reads the output of Write. Invalid files are treated as missing.
func ReadHistory(from io.Reader) (*History, error) {
	in := bufio.NewReader(io.LimitReader(from, mostBytes))
	text, err := in.ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	var w wire
	if err := json.Unmarshal(text, &w); err != nil {
		return nil, err
	}
	if !w.Sums.Valid() {
		return nil, errors.New("the number of counts does not match the layout")
	}
	c := &History{Now: w.Now, Sums: w.Sums, Tiers: make([]TierHistory, len(Tiers))}
	for i, size := range w.Sizes {
		if i == len(Tiers) {
			break
		}
		if size < 0 || size > mostBytes {
			return nil, fmt.Errorf("a file of %d bytes", size)
		}
		text, err := io.ReadAll(io.LimitReader(in, int64(size)))
		if err != nil {
			return nil, err
		}
		if len(text) < size {
			return nil, io.ErrUnexpectedEOF
		}
		c.Tiers[i] = tierHistory(text, &Tiers[i])
	}
	return c, nil
}

// tierHistory returns the valid records of a ring.
func tierHistory(text []byte, t *Tier) (c TierHistory) {
	read, layout, err := parseTier(text, t.Most(0))
	if err != nil {
		return c
	}
	c.Layout = *layout
	most, gauges := t.Most(layout.series()), len(layout.Components)*Gauges
	least := []uint64(nil) // minimum of all later records
	for _, r := range slices.Backward(read.records) {
		counts := r.values[gauges:]
		for i := range least { // after a power loss, a later block may have been written without an earlier one
			counts[i] = min(counts[i], least[i])
		}
		least = counts
		if len(c.Records) < most {
			c.Records = append(c.Records, Record{time.UnixMilli(r.at), r.values[:gauges:gauges], counts})
		}
	}
	slices.Reverse(c.Records)
	return c
}
