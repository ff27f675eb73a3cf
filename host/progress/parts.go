package progress

import "math"

// Parts finds out how far a source is whose parts, such as the partitions of a topic, each have their own order of time. The source is as
// far as its slowest part. A part is not waited for when it has been empty for some time.
type Parts struct {
	idle   int64
	latest int64 // time of the latest tuple of any part
	parts  map[string]*part
	last   *part // of the last tuple, because the next one is mostly of the same

	slowest, dropped Quiet // see Quiet
}

// Quiet names a part, and when it was last known not to be empty, by the clock. The zero value is no part.
type Quiet struct {
	Name string
	Seen int64
}

// part is a part that is waited for.
type part struct {
	name    string
	reached int64 // time of its latest tuple
	seen    int64 // when it was last known not to be empty, by the clock
}

// NewParts returns the parts of a source that has emitted nothing. idle is after how long an empty part is not waited for.
func NewParts(idle int64) *Parts {
	return &Parts{idle: idle, latest: math.MinInt64, parts: map[string]*part{}}
}

// Note records that a tuple of a part with the time at was emitted. now is the clock's time. The name "" is for tuples of no part, such
// as those that come again.
func (p *Parts) Note(name string, at, now int64) {
	if at > now+ahead { // a wrong clock neither moves time nor stops it
		at = p.latest
	}
	p.latest = max(p.latest, at)
	if name == "" {
		return
	}
	if p.last == nil || p.last.name != name {
		p.last = p.part(name)
	}
	p.last.reached, p.last.seen = max(p.last.reached, at), now
}

// Drop stops waiting for a part that is known to be idle, until it has another tuple.
func (p *Parts) Drop(name string) {
	delete(p.parts, name)
	p.last = nil
}

// Unreachable records that it is unknown at the clock's time now whether the parts are empty. None of them becomes idle meanwhile.
func (p *Parts) Unreachable(now int64) {
	for _, part := range p.parts {
		part.seen = now
	}
}

// Reached returns the time that all parts have reached; math.MinInt64: one that is waited for has had no tuple yet. unread are the parts
// that have tuples left.
func (p *Parts) Reached(unread []string, now int64) int64 {
	for _, name := range unread {
		p.part(name).seen = now
	}
	reached, newest, dropped := p.latest, int64(math.MinInt64), Quiet{}
	p.slowest = Quiet{}
	for name, part := range p.parts {
		if now-part.seen > p.idle {
			delete(p.parts, name)
			p.last, dropped = nil, Quiet{name, part.seen}
			continue
		}
		if newest = max(newest, part.seen); part.reached < reached {
			reached, p.slowest = part.reached, Quiet{name, part.seen}
		}
	}
	if dropped.Name != "" && newest > dropped.Seen+p.idle/2 { // otherwise the whole source pauses
		p.dropped = dropped
	}
	if newest <= p.slowest.Seen+leastQuiet {
		p.slowest = Quiet{}
	}
	return reached
}

// leastQuiet is for how long other parts have had tuples after the last one of the slowest part, before that is named.
const leastQuiet = 5000

// Quiet returns, as of the last call of Reached, the empty part that holds the time back while others have tuples, and the last part that is
// no longer waited for while others had tuples, until it has one again.
func (p *Parts) Quiet() (slowest, idle Quiet) { return p.slowest, p.dropped }

func (p *Parts) part(name string) *part {
	found := p.parts[name]
	if found == nil {
		found = &part{name: name, reached: math.MinInt64}
		p.parts[name] = found
		if p.dropped.Name == name {
			p.dropped = Quiet{}
		}
	}
	return found
}
