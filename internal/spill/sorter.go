package spill

import (
	"bytes"
	"cmp"
	"container/heap"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	// sortedBytes is how much a Sorter collects before it makes a run of it.
	sortedBytes = 2 << 20
	// runChunkBytes is the size of the parts in which a run is written and read.
	runChunkBytes = 32 << 10
	// mergedRuns is how many runs of one level are merged into one of the next.
	mergedRuns = 32
)

// Sorter keeps the last value of each key, and yields them in the order of their keys. It is an external merge sort, so it is several times
// faster than a Space, but can't look up a key. The zero value is empty and stays in memory. Only one goroutine may change it at a time.
// Its methods other than Evict panic as Check does.
type Sorter struct {
	space    *Space
	recent   []byte // records in the order of their arrival
	starts   []int  // of the records in recent
	runs     []*run // the oldest first; their levels never rise
	written  int64  // the number of chunks that were ever written to space
	resident int64  // the bytes of chunks in memory
}

// run has records in the order of their keys, which differ.
type run struct {
	level  int // how often its records were merged
	chunks []chunk
}

// chunk has whole records: the lengths of a key and its value as uvarints, and then both.
type chunk struct {
	records []byte // nil: they are on disk
	number  int64  // their key there
}

// SpillTo lets Evict use a disk.
func (s *Sorter) SpillTo(d *Disk) { s.space = d.NewSpace() }

// Put copies a key and a value, which may be empty.
func (s *Sorter) Put(key, value []byte) {
	s.starts = append(s.starts, len(s.recent))
	s.recent = binary.AppendUvarint(binary.AppendUvarint(s.recent, uint64(len(key))), uint64(len(value)))
	if s.recent = append(append(s.recent, key...), value...); len(s.recent) >= sortedBytes {
		s.endRun()
	}
}

// splitRecord returns the key and the value of the first of some records, and its size.
func splitRecord(records []byte) (key, value []byte, size int) {
	keySize, n := binary.Uvarint(records)
	valueSize, m := binary.Uvarint(records[n:])
	keyEnd := n + m + int(keySize)
	size = keyEnd + int(valueSize)
	return records[n+m : keyEnd], records[keyEnd:size:size], size
}

// add appends a record, and reports whether it has begun a new chunk.
func (r *run) add(record []byte) (isNew bool) {
	if isNew = len(r.chunks) == 0 || len(r.chunks[len(r.chunks)-1].records)+len(record) > runChunkBytes; isNew {
		r.chunks = append(r.chunks, chunk{records: make([]byte, 0, max(len(record), runChunkBytes))})
	}
	last := &r.chunks[len(r.chunks)-1]
	last.records = append(last.records, record...)
	return isNew
}

func (r *run) resident() (bytes int64) {
	for _, c := range r.chunks {
		bytes += int64(cap(c.records))
	}
	return bytes
}

// sortRecent returns a run of the recent records, and leaves them as they are.
func (s *Sorter) sortRecent() *run {
	keyAt := func(start int) []byte {
		key, _, _ := splitRecord(s.recent[start:])
		return key
	}
	starts := slices.Clone(s.starts)
	slices.SortFunc(starts, func(a, b int) int { return cmp.Or(bytes.Compare(keyAt(a), keyAt(b)), a-b) })
	sorted := &run{}
	for i, start := range starts {
		key, _, size := splitRecord(s.recent[start:])
		if isReplaced := i+1 < len(starts) && bytes.Equal(key, keyAt(starts[i+1])); !isReplaced {
			sorted.add(s.recent[start : start+size])
		}
	}
	return sorted
}

// endRun makes a run of the recent records. Merges keep the number of runs logarithmic, and drop the values that were replaced.
func (s *Sorter) endRun() {
	s.runs = append(s.runs, s.keep(s.sortRecent()))
	s.recent, s.starts = s.recent[:0], s.starts[:0]
	for {
		first := len(s.runs) - mergedRuns
		if first < 0 || s.runs[first].level != s.runs[len(s.runs)-1].level {
			return
		}
		s.runs = slices.Replace(s.runs, first, len(s.runs), s.mergeIntoOne(s.runs[first:]))
	}
}

// keep counts a new run, or moves it to disk if the sorter has spilled.
func (s *Sorter) keep(r *run) *run {
	if s.space.Used() {
		s.write(r.chunks)
	}
	s.resident += r.resident()
	return r
}

// mergeIntoOne frees some runs, and returns one with their records.
func (s *Sorter) mergeIntoOne(runs []*run) *run {
	var obsolete []int64
	for _, r := range runs {
		s.resident -= r.resident()
		for _, c := range r.chunks {
			if c.records == nil {
				obsolete = append(obsolete, c.number)
			}
		}
	}
	merged := &run{level: runs[0].level + 1}
	s.merge(runs, true, func(record []byte) bool {
		if isNew := merged.add(record); isNew && len(merged.chunks) > 1 && s.space.Used() {
			s.write(merged.chunks[len(merged.chunks)-2:][:1])
		}
		return true
	})
	for _, number := range obsolete {
		Check(s.space.Delete(AppendInt(nil, number)))
	}
	return s.keep(merged)
}

// write moves those of some chunks to disk that are not there yet.
func (s *Sorter) write(chunks []chunk) {
	for i, c := range chunks {
		if c.records != nil {
			s.space.disk.Pace()
			Check(s.space.Set(AppendInt(nil, s.written), c.records))
			chunks[i] = chunk{number: s.written}
			s.written++
		}
	}
}

// Resident implements Holder.
func (s *Sorter) Resident() (all, pending int64) { return s.resident + int64(len(s.recent)), 0 }

// Evict implements Holder, after SpillTo. It moves all runs to disk, and later ones follow at once, because a run is read from there about as fast.
func (s *Sorter) Evict(float64) (err error) {
	defer Recover(&err)
	if len(s.recent) > 0 {
		s.endRun()
	}
	for _, r := range s.runs {
		s.resident -= r.resident()
		s.write(r.chunks)
	}
	return nil
}

// All visits each key with its last value, in the order of the keys. Both are only valid during the visit. Resident may run at the same time.
func (s *Sorter) All(visit func(key, value []byte) bool) {
	s.merge(append(slices.Clone(s.runs), s.sortRecent()), false, func(record []byte) bool {
		key, value, _ := splitRecord(record)
		return visit(key, value)
	})
}

// merge visits the records of some runs in order. Of those with one key, it visits that of the last run. consumes says that
// the runs are not read again, so their memory is freed on the way.
func (s *Sorter) merge(runs []*run, consumes bool, visit func(record []byte) bool) {
	var open runReaders
	for order, r := range runs {
		reader := &runReader{chunks: slices.Clone(r.chunks), order: order}
		if consumes {
			r.chunks = nil
		}
		if reader.next(s.space) {
			open = append(open, reader)
		}
	}
	heap.Init(&open)
	var visited []byte
	for isFirst := true; len(open) > 0; isFirst = false {
		lowest := open[0]
		if isFirst || !bytes.Equal(lowest.key, visited) {
			if !visit(lowest.record) {
				return
			}
			visited = lowest.key
		}
		if lowest.next(s.space) {
			heap.Fix(&open, 0)
		} else {
			heap.Pop(&open)
		}
	}
}

// runReader is a place in a run.
type runReader struct {
	order       int // higher for a later run
	key, record []byte
	rest        []byte // of the current chunk
	chunks      []chunk
}

// next moves to the next record, and reports whether there is one.
func (r *runReader) next(space *Space) bool {
	if len(r.rest) == 0 {
		if len(r.chunks) == 0 {
			return false
		}
		r.rest = r.chunks[0].read(space)
		r.chunks[0], r.chunks = chunk{}, r.chunks[1:]
	}
	key, _, size := splitRecord(r.rest)
	r.key, r.record, r.rest = key, r.rest[:size], r.rest[size:]
	return true
}

func (c chunk) read(space *Space) []byte {
	if c.records != nil {
		return c.records
	}
	records, err := space.Get(AppendInt(nil, c.number))
	if err == nil && records == nil {
		err = space.Fail(errors.New("a part of a sorted run is missing"))
	}
	Check(err)
	return records
}

// runReaders is a heap.Interface with the lowest key first, and of equal keys that of the latest run.
type runReaders []*runReader

func (h runReaders) Len() int      { return len(h) }
func (h runReaders) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *runReaders) Push(x any)   { *h = append(*h, x.(*runReader)) }

func (h runReaders) Less(i, j int) bool {
	return cmp.Or(bytes.Compare(h[i].key, h[j].key), h[j].order-h[i].order) < 0
}

func (h *runReaders) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
