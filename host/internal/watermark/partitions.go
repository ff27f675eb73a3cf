package watermark

import (
	"math"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// partitionsEvery is how often a spout is asked for its unread partitions, in milliseconds. There may be thousands of them.
const partitionsEvery = 10

// partitions moves the time of a spout's task by the slowest partition of its source, instead of by its latest tuple. The spout's
// goroutine uses it.
type partitions struct {
	spout   gstorm.Partitioned
	remote  gstorm.Remote     // nil: the source is always reachable
	lagging bool              // a partition had unread tuples when the spout was last asked
	growing eventtime.Growing // nil: the source gets no new partitions
	delay   delay
	tracker *tree.Tracker
	parts   *progress.Parts
	asked   int64             // when the spout was last asked, in milliseconds since 1970
	quiet   [2]progress.Quiet // as last published
}

// newPartitions returns nil unless the spout has partitions, and event times that a bolt depends on. It is called before the task runs.
func newPartitions(l *Spout, spout gstorm.Spout) *partitions {
	partitioned, ok := spout.(gstorm.Partitioned)
	if !ok || l.tracker.Origin == nil || !l.tracker.Fields {
		return nil
	}
	l.tracker.Ceiling = math.MinInt64
	if l.watermarks != nil {
		l.watermarks.partition = partitioned.Part
	}
	growing, _ := spout.(eventtime.Growing)
	return &partitions{spout: partitioned, growing: growing, delay: delay{confirmed: math.MinInt64}, remote: l.remote, tracker: l.tracker, parts: progress.NewParts(l.config.Idle.Milliseconds())}
}

// Note records a tuple that the spout has just emitted. at is its event time, 0 if it has none; now is the tracker's time.
func (l *Spout) Note(at, now int64) {
	if p := l.partitions; p != nil && at != 0 {
		p.parts.Note(p.spout.Part(), at, p.tracker.Present(now))
	}
}

// Advance moves the watermark to that of the slowest partition. It is called between two calls of the spout.
func (l *Spout) Advance() {
	p := l.partitions
	if p == nil || l.files.active() {
		return
	}
	if now := p.tracker.Present(p.tracker.Now()); now-p.asked >= partitionsEvery {
		p.asked = now
		if p.remote != nil && !p.remote.Reachable() {
			p.parts.Unreachable(now)
			return // it may have partitions that it has not read yet
		}
		p.tracker.Reach(p.reached(now))
		if source, tells := p.spout.(interface{ Vacant() bool }); tells {
			l.vacant.Store(source.Vacant())
		}
		if slowest, idle := p.parts.Quiet(); p.quiet != [2]progress.Quiet{slowest, idle} {
			p.quiet = [2]progress.Quiet{slowest, idle}
			l.vitals.partitions(p.named(slowest), p.named(idle))
		}
	}
}

// reached returns the event time that all partitions have reached, also those that the spout may not have found yet.
func (p *partitions) reached(now int64) int64 {
	known, grows := time.Time{}, false
	if p.growing != nil { // before Unread, which then has all that is known
		known, grows = p.growing.PartitionsKnown(p.delay.waiting())
	}
	unread := p.spout.Unread()
	p.lagging = len(unread) > 0
	reached := p.parts.Reached(unread, now)
	if !grows {
		return reached
	}
	return p.delay.confirm(reached, time.Now(), known)
}

// named returns a partition with the name that people know, if the spout has another one for it, such as the path of a file.
func (p *partitions) named(q progress.Quiet) progress.Quiet {
	if namer, ok := p.spout.(interface{ PartName(part string) string }); ok && q.Name != "" {
		q.Name = namer.PartName(q.Name)
	}
	return q
}
