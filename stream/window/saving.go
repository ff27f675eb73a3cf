package window

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/stream/saved"
)

// name is where a part of the windows is saved: the key of the windows, and then numbers, such as the start of a window.
type name struct {
	key     string
	numbers [4]int64
	n       int // how many numbers there are
}

// with returns the name with one more number.
func (n name) with(number int64) name {
	n.numbers[n.n] = number
	n.n++
	return n
}

// saver passes what has changed to the host.
type saver struct {
	put     func(key string, value json.RawMessage)
	grouped bool                    // the keys of the windows are texts or encoded; otherwise there is only one
	split   func(key string) string // takes the owner from a key
	text    []byte                  // all values so far, each behind the one before; the host keeps parts of it
	begun   int                     // where the current value begins in text
	key     []byte                  // scratch
	exact   bool                    // a value that would come back with another type is an error
}

// begin begins a value, which is a list. Its elements are appended to text, each with a comma behind it.
func (s *saver) begin() {
	s.begun = len(s.text)
	s.text = append(s.text, '[')
}

// whole appends a whole number to the value.
func (s *saver) whole(n int64) { s.text = append(strconv.AppendInt(s.text, n, 10), ',') }

// restart begins a value in place of all before.
func (s *saver) restart() {
	s.text = s.text[:0]
	s.begin()
}

// end ends the value and saves it.
func (s *saver) end(n name) {
	value := s.list()
	s.put(s.keyOf(n), value)
}

// list ends the value and returns it.
func (s *saver) list() []byte {
	if last := len(s.text) - 1; s.text[last] == ',' {
		s.text[last] = ']'
	} else {
		s.text = append(s.text, ']')
	}
	return s.text[s.begun:len(s.text):len(s.text)]
}

// cancel forgets the value that was begun.
func (s *saver) cancel() { s.text = s.text[:s.begun] }

// remove removes a saved value.
func (s *saver) remove(n name) { s.put(s.keyOf(n), nil) }

// keyOf returns a name as a key of gstorm.Keeper.
func (s *saver) keyOf(n name) string {
	s.key = append(s.key[:0], '[')
	if s.split != nil {
		n.key = s.split(n.key)
	}
	if s.grouped {
		if n.key != "" && n.key[0] == encoded {
			s.key = append(s.key[:0], n.key[1:len(n.key)-len("]")]...)
		} else {
			s.key = saved.AppendText(s.key, n.key)
		}
	}
	for _, number := range n.numbers[:n.n] {
		if len(s.key) > 1 {
			s.key = append(s.key, ',')
		}
		s.key = strconv.AppendInt(s.key, number, 10)
	}
	return string(append(s.key, ']'))
}

// reader reads the elements of a saved value.
type reader struct {
	elements []any // numbers are json.Number
	err      error // the first mistake
}

// savedSource is the source in errors about saved values.
var savedSource = &gstorm.Source{Component: "the saved state"}

// elementsOf returns the elements of a JSON array. Tuples are such arrays, and are decoded quickly.
func elementsOf(list []byte) ([]any, error) {
	t := gstorm.Tuple{JSON: list, Source: savedSource}
	return t.Decode()
}

// next returns the next element; nil if there is none.
func (r *reader) next() any {
	if len(r.elements) == 0 {
		r.fail(saved.ErrMalformed)
		return nil
	}
	v := r.elements[0]
	r.elements = r.elements[1:]
	return v
}

// whole returns the next element, which is a whole number.
func (r *reader) whole() int64 {
	number, _ := r.next().(json.Number)
	n, err := number.Int64()
	if err != nil {
		r.fail(saved.ErrMalformed)
	}
	return n
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// end returns the first mistake, also if something is left.
func (r *reader) end() error {
	if len(r.elements) > 0 {
		r.fail(saved.ErrMalformed)
	}
	return r.err
}

// marks are the rows of a table that have to be saved.
type marks struct {
	rows    []mark
	changed []int // since they were saved last
}

type mark uint8

const (
	changed mark = 1 << iota
	stored       // the host has the row
	ended        // the session is over, or the group was emitted
)

func (m *marks) at(row int) *mark {
	if row >= len(m.rows) {
		m.rows = append(m.rows, make([]mark, row+1-len(m.rows))...)
	}
	return &m.rows[row]
}

// change marks a row as changed, and reports whether it was not yet.
func (m *marks) change(row int) bool {
	at := m.at(row)
	if *at&changed != 0 {
		return false
	}
	*at |= changed
	m.changed = append(m.changed, row)
	return true
}

// save calls f with each changed row, and whether the host has it already. Rows for which f returns an error stay changed.
func (m *marks) save(f func(row int, known bool) error) error {
	var errs []error
	failed := m.changed[:0]
	for _, row := range m.changed {
		if m.rows[row]&ended != 0 {
			continue
		}
		if err := f(row, m.rows[row]&stored != 0); err != nil {
			errs, failed = append(errs, err), append(failed, row)
			m.rows[row] |= stored // a part of it may be
			continue
		}
		m.rows[row] = stored
	}
	m.changed = failed
	return errors.Join(errs...)
}

// sequence is a list that grows at its end. It is saved in parts, each of which has what was added since the one before.
type sequence[T any] struct {
	items []T
	parts *parts[T] // nil: nothing was saved
}

// parts say what is saved of a sequence.
type parts[T any] struct {
	items    int       // number of items that are in parts
	n        int       // number of parts that have them
	stored   int       // number of parts that the host has; those from n on are outdated
	loaded   []part[T] // that are not in the items yet
	unjoined int       // number of items in loaded
}

type part[T any] struct {
	number int64
	items  []T
}

// all returns the items.
func (s *sequence[T]) all() []T {
	if s.parts != nil && s.parts.loaded != nil {
		s.join()
	}
	return s.items
}

// join makes the items from the loaded parts.
func (s *sequence[T]) join() {
	p := s.parts
	slices.SortFunc(p.loaded, func(a, b part[T]) int { return cmp.Compare(a.number, b.number) })
	for _, part := range p.loaded {
		s.items = append(s.items, part.items...)
	}
	*p = parts[T]{items: len(s.items), n: len(p.loaded), stored: len(p.loaded)}
}

func (s *sequence[T]) add(item T) { s.items = append(s.all(), item) }

// keepLast removes all but the last n items.
func (s *sequence[T]) keepLast(n int) {
	all := s.all()
	rest := append(all[:0], all[len(all)-n:]...)
	clear(all[n:])
	s.items = rest
	if s.parts != nil {
		s.parts.items, s.parts.n = 0, 0
	}
}

// save saves what is new. write appends an item to a value; each part begins with the numbers of head.
func (s *sequence[T]) save(out *saver, n name, write func(*T) error, head ...int64) error {
	all := s.all()
	if s.parts == nil {
		s.parts = &parts[T]{}
	}
	p := s.parts
	if p.items < len(all) {
		out.begin()
		for _, number := range head {
			out.whole(number)
		}
		for i := p.items; i < len(all); i++ {
			if err := write(&all[i]); err != nil {
				out.cancel()
				return err
			}
		}
		out.end(n.with(int64(p.n)))
		p.items = len(all)
		p.n++
	}
	for i := p.n; i < p.stored; i++ {
		out.remove(n.with(int64(i)))
	}
	p.stored = p.n
	return nil
}

// remove removes all that was saved.
func (s *sequence[T]) remove(out *saver, n name) {
	s.all()
	if s.parts != nil {
		for i := range s.parts.stored {
			out.remove(n.with(int64(i)))
		}
	}
}

// load takes a saved part, in any order. It reports whether it is the last one so far.
func (s *sequence[T]) load(number int64, items []T) (last bool) {
	if s.parts == nil {
		s.parts = &parts[T]{}
	}
	last = !slices.ContainsFunc(s.parts.loaded, func(p part[T]) bool { return p.number > number })
	s.parts.loaded = append(s.parts.loaded, part[T]{number, items})
	s.parts.unjoined += len(items)
	return last
}

// unsaved adds to an error whose windows can't be saved.
func unsaved(key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the windows of %q can't be saved: %w", key, err)
}
