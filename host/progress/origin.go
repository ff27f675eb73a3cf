package progress

import "math"

const (
	// together is how long trees are counted together, in ms. The low time is behind by no more than that.
	together = 100
	// mostTogether is how many trees are counted together at most. Windows and joins hold all that is ahead of the low time.
	mostTogether = 1024
	// ahead is how far a tuple's time may be ahead of the clock, in ms. Later ones do not move time: one wrong clock would make all
	// other tuples late.
	ahead = 5 * 60_000
)

// End is the low time of an origin that emits nothing any more.
const End = math.MaxInt64

// Span is the number of the time in which an origin began a tree. The owner of the tree keeps it, and passes it to Ended or Failed.
type Span uint32

// Origin counts the trees of one task that begins trees.
type Origin struct {
	lag      int64
	reached  int64 // latest time of a tuple so far
	low      int64
	first    Span    // of list
	list     []trees // the last one takes new trees
	finished bool

	// owed is how many trees have failed whose tuples were not emitted again yet. They all count as trees of the oldest span of
	// theirs, oldest, because nobody knows in which order they come again.
	owed   int
	oldest Span

	// resumes says that the source's process has died, and that the next one has not reached the time until yet. It may emit more
	// again than has failed. All that it emits counts as trees of the first span, which has one more for what is still to come.
	resumes bool
	until   int64
}

// trees are those of one span.
type trees struct {
	open    int   // trees, with those that are owed
	all     int   // trees, with those that have ended
	reached int64 // Origin.reached when the next span began
	began   int64 // when the first tree began, by the clock
}

// NewOrigin returns an origin that has emitted nothing. lag is how much older than the latest tuple before it a tuple may be.
func NewOrigin(lag int64) *Origin {
	return &Origin{lag: lag, reached: math.MinInt64, low: math.MinInt64, list: make([]trees, 1)}
}

// Begin counts a new tree, whose tuple has the time at. now is the clock's time. As long as trees have failed whose tuples were
// not emitted again, the tree counts as one of these: so such a tuple is not late, and time waits for it.
func (o *Origin) Begin(now, at int64) Span { return o.begin(now, at, true) }

// BeginNew is Begin for a tuple that is known not to have failed before.
func (o *Origin) BeginNew(now, at int64) Span { return o.begin(now, at, false) }

// Owes reports whether trees have failed whose tuples were not emitted again.
func (o *Origin) Owes() bool { return o.owed > 0 }

func (o *Origin) begin(now, at int64, again bool) Span {
	if Moves(now, at) {
		o.reached = max(o.reached, at)
	}
	if o.resumes && at >= o.until && Moves(now, at) {
		o.resumed()
	}
	if again && o.owed > 0 {
		o.owed--
		return o.oldest
	}
	if o.resumes {
		o.list[0].open++
		return o.first
	}
	last := len(o.list) - 1
	if o.list[last].open > 0 && (now-o.list[last].began >= together || o.list[last].all >= mostTogether) {
		o.list[last].reached = o.reached
		o.list = append(o.list, trees{})
		last++
	}
	if o.list[last].open == 0 {
		o.list[last].began, o.list[last].all = now, 0
	}
	o.list[last].all++
	o.list[last].open++
	return o.first + Span(last)
}

// Moves reports whether the event time at may advance the watermark, because it is not too far ahead of the clock's time now.
func Moves(now, at int64) bool { return at <= now+ahead }

// Shared counts more tuples in an open tree. reached is the latest of their event times for which Moves holds.
func (o *Origin) Shared(more int, reached int64) {
	o.list[len(o.list)-1].all += more
	o.reached = max(o.reached, reached)
}

// Ended counts the end of a tree whose tuple is not emitted again.
func (o *Origin) Ended(g Span) {
	o.list[g-o.first].open--
	o.settle()
}

// Failed counts the end of a tree whose tuple the source will emit again.
func (o *Origin) Failed(g Span) {
	if o.owed == 0 || g < o.oldest {
		o.list[g-o.first].open += o.owed
		if o.owed > 0 {
			o.list[o.oldest-o.first].open -= o.owed
		}
		o.oldest = g
	} else {
		o.list[g-o.first].open--
		o.list[o.oldest-o.first].open++
	}
	o.owed++
}

// Forget says that the source will not emit again some of what has failed, at most n tuples.
func (o *Origin) Forget(n int) {
	if n = min(n, o.owed); n > 0 {
		o.list[o.oldest-o.first].open -= n
		o.owed -= n
		o.settle()
	}
}

// Restart says that the source's process has died, and that another one continues. The low time stands until that has reached as far.
func (o *Origin) Restart() {
	if !o.resumes {
		o.resumes = true
		o.list[0].open++
	}
	o.until = o.reached
}

func (o *Origin) resumed() {
	if o.resumes {
		o.resumes = false
		o.list[0].open--
	}
}

// Rest says that the source has nothing to emit, not even what has failed or what a process before it has emitted.
func (o *Origin) Rest() {
	o.resumed()
	o.Forget(o.owed)
	o.settle()
}

// Reach says that no tuple older than at will come, apart from those that have failed.
func (o *Origin) Reach(at int64) {
	o.reached = max(o.reached, at)
	o.settle()
}

// Finish says that the source emits nothing any more.
func (o *Origin) Finish() {
	o.finished = true
	o.Rest()
}

// settle removes spans that are over, and moves the low time.
func (o *Origin) settle() {
	over := 0
	for over < len(o.list)-1 && o.list[over].open == 0 {
		o.reach(o.list[over].reached)
		over++
	}
	if over > 0 { // not for each tree, because the list is long while an old tree is open
		o.list = append(o.list[:0], o.list[over:]...)
		o.first += Span(over)
	}
	if o.list[0].open > 0 {
		return
	}
	o.reach(o.reached)
	if o.finished {
		o.low = End
	}
}

func (o *Origin) reach(at int64) {
	if at > math.MinInt64+o.lag {
		o.low = max(o.low, at-o.lag)
	}
}

// Low returns the low time. It never goes back.
func (o *Origin) Low() int64 { return o.low }

// Reached returns the time of the latest tuple; math.MinInt64: there was none.
func (o *Origin) Reached() int64 { return o.reached }

// Watermark returns the low time that the origin has when all its trees have ended.
func (o *Origin) Watermark() int64 { return max(o.reached, math.MinInt64+o.lag) - o.lag }

// Oldest returns what the low time waits for: the trees that are open, those that are owed, and when the first of them began, by the
// clock. It is a part of all trees.
func (o *Origin) Oldest() (open, owed int, began int64) {
	i := 0
	for i < len(o.list)-1 && o.list[i].open == 0 {
		i++
	}
	if o.owed > 0 && o.oldest == o.first+Span(i) {
		owed = o.owed
	}
	if o.resumes { // what the process before has emitted and this one may emit again counts as one
		owed++
	}
	return o.list[i].open - owed, owed, o.list[i].began
}

// Idle reports whether no tree is open and none is owed.
func (o *Origin) Idle() bool { return len(o.list) == 1 && o.list[0].open == 0 }
