package progress

import "math"

// Marks gives each tuple of a source the watermark of its partition: the latest event time in that partition so far, less the lag.
// It depends only on the order within the partition, and no Origin of the source is ahead of it while the tuple is in flight. So
// an operator that judges a tuple by it has the same results at any speed.
type Marks struct {
	lag   int64
	parts map[string]*marked
	last  *marked // of the last tuple, because the next one is mostly of the same

	forgotten int64 // the latest event time of discarded partitions
}

type marked struct {
	name    string
	latest  int64
	changed bool
	stored  bool // Changes has given it, or Resume has taken it
}

// NewMarks returns the marks of a source that has emitted nothing.
func NewMarks(lag int64) *Marks {
	return &Marks{lag: lag, parts: map[string]*marked{}, forgotten: math.MinInt64}
}

// Note records a tuple with the event time at, and returns its watermark; 0: it has none. now is the clock's time.
func (m *Marks) Note(partition string, at, now int64) int64 {
	if m.last == nil || m.last.name != partition {
		m.last = m.part(partition)
	}
	p := m.last
	if at > p.latest && Moves(now, at) {
		p.latest, p.changed = at, true
	}
	switch p.latest {
	case math.MinInt64:
		return 0
	case m.lag:
		return -1 // 0 is taken, and a millisecond earlier makes no tuple late
	}
	return p.latest - m.lag
}

// Changes calls add with the latest event time of each partition that has advanced since the last call.
func (m *Marks) Changes(add func(partition string, latest int64)) {
	for _, p := range m.parts {
		if p.changed {
			p.changed, p.stored = false, true
			add(p.name, p.latest)
		}
	}
}

// Resume takes what Changes has given in an earlier run.
func (m *Marks) Resume(partition string, latest int64) {
	p := m.part(partition)
	p.latest, p.stored = latest, true
}

// Latest returns the latest event time of all partitions; math.MinInt64: there is none.
func (m *Marks) Latest() int64 {
	latest := m.forgotten
	for _, p := range m.parts {
		latest = max(latest, p.latest)
	}
	return latest
}

// LatestOf is Latest for one partition.
func (m *Marks) LatestOf(partition string) int64 {
	if p := m.parts[partition]; p != nil {
		return p.latest
	}
	return math.MinInt64
}

// Forget discards a partition that has ended. It reports whether a checkpoint may have it.
func (m *Marks) Forget(partition string) (stored bool) {
	p := m.parts[partition]
	if p == nil {
		return false
	}
	delete(m.parts, partition)
	m.last, m.forgotten = nil, max(m.forgotten, p.latest)
	return p.stored
}

func (m *Marks) part(name string) *marked {
	p := m.parts[name]
	if p == nil {
		p = &marked{name: name, latest: math.MinInt64}
		m.parts[name] = p
	}
	return p
}
