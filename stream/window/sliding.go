package window

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gstorm/gstorm/stream/saved"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// Bounds say where windows begin and end.
type Bounds struct {
	// Length of each window, and the time from the start of one to the start of the next; Slide 0: Length. Windows start at
	// multiples of Slide since 1970.
	Length, Slide time.Duration
	// Zone is the time zone at whose midnight windows of whole days start; nil: UTC.
	Zone *time.Location
	// Calendar is week, month, quarter or year, in place of Length and Slide; "": none.
	Calendar string
	// Offset is how much later windows start. With Zone or Calendar it is added to the local time, so a day that starts at 06:00
	// does so in summer too.
	Offset time.Duration
}

// mostWindows is in how many windows a tuple can be. A week that slides by a second has 604,800.
const mostWindows = 1_000_000

const day = 24 * time.Hour

// check returns what is wrong with the bounds.
func (b *Bounds) check() error {
	switch {
	case b.Offset%time.Millisecond != 0:
		return errors.New("the offset must be whole milliseconds")
	case b.Calendar != "" && !timescale.IsCalendar(b.Calendar):
		return errors.New("the calendar must be week, month, quarter or year")
	case b.Calendar != "" && (b.Length != 0 || b.Slide != 0):
		return errors.New("windows by the calendar have neither a length nor a slide")
	case b.Calendar != "":
	case b.Length < time.Millisecond:
		return errors.New("the length must be at least a millisecond")
	case b.Slide < 0:
		return errors.New("the slide must not be negative")
	case b.Slide > b.Length:
		return errors.New("the slide must not be longer than the length: tuples between two windows would be in none")
	case b.Slide > 0 && b.Length/b.Slide > mostWindows:
		return fmt.Errorf("each tuple would be in %d windows, and the limit is %d: lengthen the slide, or shorten the windows", b.Length/b.Slide, mostWindows)
	case b.Length%time.Millisecond != 0 || b.Slide%time.Millisecond != 0:
		return errors.New("the length and the slide must be whole milliseconds")
	case b.Zone != nil && (b.Length%day != 0 || b.Slide%day != 0):
		return errors.New("a time zone needs a length and a slide of whole days: shorter windows start at the same moments everywhere")
	}
	return nil
}

// Closed is a group of a window that has closed.
type Closed struct {
	Key        string
	Start, End int64 // the first moment of the window, and the first one after it
	Results    []any // of the aggregates
}

// Sliding puts values into windows of a fixed length. Windows overlap if they slide by less than their length.
type Sliding struct {
	aggregates    []Aggregate
	check         table
	scale         timescale.Scale
	length, slide int64 // in units of the scale
	width         int64 // of a pane
	panes         []*pane
	recent        *pane // the pane of the last value; nil if a window has closed since then
	blocks        map[block]*groups
	closed        int64   // in units: windows that end then or before have closed
	saving        bool    // windows are saved
	over          []*pane // that are still saved, but in no open window any more

	spilled  *spilled // nil: the groups stay in memory
	hasItems bool
	closing  // of windows that overlap
	retention
}

// pane is a part of all windows that it is in: these begin and end at bounds of panes. So each value is added once, however many
// windows it is in.
type pane struct {
	from       int64 // in units
	start, end int64 // in milliseconds
	*groups
	marks marks // of the groups; only used if windows are saved

	spilled *spilledPane // nil: all groups are in memory
	items   int          // in memory, if they are counted
	reader  *paneReader  // reads the groups that were not emitted yet; nil: no window with the pane is closing
	removed bool         // a reader has deleted its groups from the checkpoint

	added    uint64 // values, in this run
	restored bool   // it also has values of an earlier run
}

// blockPanes is the number of panes in the smallest blocks, and of smaller blocks in the others.
const blockPanes = 16

// block is a range of panes that begins at a multiple of its width. Its panes are merged once, for all windows that contain it. Without
// blocks a window of a day that slides by a minute would merge 1,440 panes whenever it closes.
type block struct{ from, width int64 } // in units

// NewSliding returns windows without values.
func NewSliding(b Bounds, aggregates []Aggregate) (*Sliding, error) {
	if err := b.check(); err != nil {
		return nil, err
	}
	check, err := newTable(aggregates)
	if err != nil {
		return nil, err
	}
	if b.Slide == 0 {
		b.Slide = b.Length
	}
	unit := time.Millisecond
	if b.Zone != nil {
		unit = day
	}
	if b.Calendar != "" {
		b.Length, b.Slide = unit, unit
	}
	s := &Sliding{aggregates: aggregates, check: check, scale: timescale.New(b.Calendar, b.Zone, b.Offset), length: int64(b.Length / unit), slide: int64(b.Slide / unit), closed: math.MinInt64 / 2, blocks: map[block]*groups{}}
	s.target = s.closed
	s.width = divisor(s.length, s.slide)
	return s, nil
}

func divisor(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// Add adds a value for each aggregate to the windows of a time. It returns false if these are all closed, and a *ValueError,
// without having added anything, if an aggregate cannot take its value.
func (s *Sliding) Add(key string, at int64, values []any) (inTime bool, err error) {
	if err := s.check.check(values); err != nil {
		return true, err
	}
	if s.partial != nil && !s.policy.Corrects() && s.partial.has(s.lastEnd(timescale.Floor(s.scale.Unit(at), s.width)), key) {
		return false, nil
	}
	if s.recent == nil || at < s.recent.start || at >= s.recent.end {
		from := timescale.Floor(s.scale.Unit(at), s.width)
		if !s.admits(from) {
			return false, nil
		}
		s.enter(from)
	}
	if len(s.blocks) > 0 && s.recent.from < s.closed {
		s.outdate(s.recent.from)
	}
	p := s.recent
	if isKept := s.kept > 0 && p.from <= s.panes[s.kept-1].from; !isKept {
		s.addTo(p, key, at, values)
		return true, nil
	}
	s.windows -= p.size()
	s.addTo(p, key, at, values)
	s.windows += p.size()
	return true, nil
}

func (s *Sliding) addTo(p *pane, key string, at int64, values []any) {
	p.added++
	if s.spilled != nil {
		s.addCounted(p, key, at, values)
		return
	}
	row := p.row(key)
	p.table.add(row, at, values)
	if s.saving {
		p.marks.change(row)
	}
}

// Advance closes the windows that end at a time or before it, the earliest first. emit must not call s. At the end of time, which
// is math.MaxInt64, all windows close.
func (s *Sliding) Advance(to int64, emit func(*Closed)) {
	for s.advance(to, emit); s.behind(); {
		s.advance(to, emit)
	}
}

// behind implements windows.
func (s *Sliding) behind() bool {
	return len(s.panes) > s.kept && s.nextEnd() <= max(s.closed, s.target)
}

// advance implements windows.
func (s *Sliding) advance(to int64, emit func(*Closed)) {
	defer s.expire()
	s.target = max(s.target, s.closed, s.scale.Unit(to))
	for stop := false; s.behind(); {
		if stop {
			return
		}
		end, first := s.nextEnd(), s.open()[0]
		s.recent = nil
		isLarge := s.length == s.slide && first.spilled != nil
		if isLarge && !s.retains(first) {
			s.closePortion(emit)
			break
		}
		switch stop = s.stops && s.spilledPanes(end) != nil; {
		case s.wasEmitted(end):
		case !stop:
			s.close(end, emit)
		case !s.closeOverlapping(end, emit):
			return
		}
		s.closed = end
		s.keepClosed()
		s.expire()
		next := s.closed + s.slide - s.length
		maps.DeleteFunc(s.blocks, func(b block, _ *groups) bool { return b.from < next })
		if isLarge {
			break
		}
	}
	if s.closed = s.target; s.partial != nil && s.partial.End <= s.closed {
		s.partial = nil
	}
}

// Next returns when the next window with values ends. ok is false if there is none.
func (s *Sliding) Next() (end int64, ok bool) {
	if len(s.open()) == 0 {
		return 0, false
	}
	return s.scale.Moment(s.nextEnd()), true
}

// nextEnd returns the end of the next window that has values, in units.
func (s *Sliding) nextEnd() int64 {
	if s.length == s.slide { // it may have closed in part
		return s.lastEnd(s.open()[0].from)
	}
	return s.firstEnd(max(s.open()[0].from, s.closed)) // its earlier windows were emitted
}

// lastEnd returns the end of the last window that a pane is in, in units.
func (s *Sliding) lastEnd(pane int64) int64 { return timescale.Floor(pane, s.slide) + s.length }

// close returns the groups of the window with an end.
func (s *Sliding) close(end int64, emit func(*Closed)) {
	each := func(all *groups) { s.emitGroups(end, all, emit) }
	if panes := s.spilledPanes(end); panes != nil {
		s.closeSpilled(panes, each)
	} else if all := s.merged(end-s.length, end); all != nil {
		each(all)
	}
}

// emitGroups emits groups of the window with an end.
func (s *Sliding) emitGroups(end int64, all *groups, emit func(*Closed)) {
	c := Closed{Start: s.scale.Moment(end - s.length), End: s.scale.Moment(end)}
	for row, key := range all.keys {
		if !s.partial.has(end, key) {
			c.Key, c.Results = key, all.table.results(row)
			emit(&c)
		}
	}
}

// merged returns the groups of all panes between two bounds, or nil if there are none. It merges the largest blocks that are shorter
// than this time, and the panes outside of them. The caller must not change the result.
func (s *Sliding) merged(from, to int64) *groups {
	var parts []*groups
	at, _ := s.find(from)
	for at < len(s.panes) && s.panes[at].from < to {
		p := s.panes[at]
		b, part := block{p.from, s.width}, p.groups
		for {
			width := b.width * blockPanes
			larger := block{timescale.Floor(p.from, width), width}
			if width >= to-from || larger.from < from || larger.from+width > to {
				break
			}
			b = larger
		}
		next, _ := s.find(b.from + b.width)
		if next > at+1 { // otherwise the pane is alone in its block
			if part = s.blocks[b]; part == nil {
				part = s.merged(b.from, b.from+b.width)
				s.blocks[b] = part
			}
		}
		parts, at = append(parts, part), next
	}
	switch len(parts) {
	case 0:
		return nil
	case 1:
		return parts[0]
	}
	all := newGroups(s.aggregates)
	for _, part := range parts {
		all.merge(part)
	}
	return all
}

// outdate removes the blocks that contain a pane. To be called when the pane gets another value.
func (s *Sliding) outdate(pane int64) {
	for width := s.width * blockPanes; width < s.length; width *= blockPanes {
		delete(s.blocks, block{timescale.Floor(pane, width), width})
	}
}

// find returns the index of the pane that starts at a time, in units, or the index at which it would be inserted.
func (s *Sliding) find(from int64) (at int, found bool) {
	return slices.BinarySearchFunc(s.panes, from, func(p *pane, from int64) int { return cmp.Compare(p.from, from) })
}

// pane returns the pane that starts at a time, in units.
func (s *Sliding) pane(from int64) *pane {
	at, found := s.find(from)
	if found {
		return s.panes[at]
	}
	p := &pane{from: from, start: s.scale.Moment(from), end: s.scale.Moment(from + s.width), groups: newGroups(s.aggregates)}
	s.panes = slices.Insert(s.panes, at, p)
	return p
}

// resume implements windows.
func (s *Sliding) resume(to int64) { s.closed = max(s.closed, s.scale.Unit(to)) }

// save implements windows. A value is saved for each key and pane, under the start of the pane in units.
func (s *Sliding) save(out *saver) error {
	if !s.saving {
		s.saving = true
		for _, p := range s.panes {
			for row := range p.keys {
				p.marks.change(row)
			}
		}
	}
	for _, p := range s.over {
		for row, m := range p.marks.rows {
			if m&stored != 0 {
				p.table.remove(out, name{key: p.keys[row]}.with(p.from), row)
			}
		}
		s.discard(p, out)
	}
	s.over = nil
	var errs []error
	for _, p := range s.panes {
		if len(p.marks.changed) == 0 {
			continue
		}
		errs = append(errs, p.marks.save(func(row int, known bool) error {
			return p.table.save(out, name{key: p.keys[row]}.with(p.from), row, known)
		}))
	}
	return errors.Join(errs...)
}

// load implements windows.
func (s *Sliding) load(key string, numbers []int64, in *reader) error {
	if len(numbers) == 0 || !timescale.IsTime(numbers[0]) || timescale.Floor(numbers[0], s.width) != numbers[0] {
		return saved.ErrMalformed
	}
	s.saving = true
	p := s.pane(numbers[0])
	p.restored = true
	rows := len(p.keys)
	row := p.row(key)
	*p.marks.at(row) |= stored
	items := p.table.items(row)
	err := p.table.load(row, numbers[1:], in)
	if s.spilled != nil {
		s.count(p, len(p.keys)-rows, p.table.items(row)-items)
	}
	return err
}

func (s *Sliding) groupCount() (groups int) {
	for _, p := range s.open() {
		groups += p.size()
	}
	return groups
}
