package commit_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// safeguard is a rule of checkpoints that carry tuples. A history can leave one out.
type safeguard string

const (
	carrying     safeguard = "unanswered tuples are stored"
	flushing     safeguard = "a worker waits until its tuples have arrived"
	together     safeguard = "no worker continues before all have sealed"
	atomicity    safeguard = "no tuple has half of its effects"
	carriedFirst safeguard = "carried tuples come first"
	holding      safeguard = "carried tuples hold back the watermark"
	agreeing     safeguard = "all workers have the same watermark"
	earlyAcks    safeguard = "a spout without offsets gets the acks of carried trees"
)

// job is a topology whose checkpoints carry tuples. The spout of each worker emits numbers, which are also their event times. A bolt
// folds them by key in their order, and sets timers. The next one counts them in windows. A last one counts the results of both, and the
// messages of a broker without offsets. Some tuples are stuck until more checkpoints were stored. Workers crash, and are stopped.
type job struct {
	*rand.Rand
	without safeguard
	numbers int
	room    int // of a queue
	crashes int
	workers []*worker

	values  map[string]int // of the last checkpoint
	carried map[int][]item // by worker
	number  uint64
	acked   map[int]bool // at the broker
	stuck   uint64       // until which checkpoint
	mistake error
}

// item is a tuple.
type item struct {
	kind     byte // f: to fold, w: for a window, c: to count, m: a message of the broker
	from, n  int
	name     string // under which it is counted
	restored bool
}

// sealed is what a worker gives to the leading one.
type sealed struct {
	worker  int
	values  map[string]int
	carried []item
	acks    []int
}

type worker struct {
	*job
	id        int
	group     *commit.Group
	in        [][]any // by sender
	queue     []item
	later     []item // carried tuples that do not come first
	half      bool   // the first tuple of the queue has emitted, and is not acked
	state     map[string]int
	watermark int
	message   int // the next one of the broker

	begun, frozen, suspended, throttled, resting, writing, stopping bool

	own     sealed
	records []sealed
}

func member(id int) commit.Member { return commit.Member{Worker: id, Life: "1"} }

// restart starts all workers from the last checkpoint.
func (j *job) restart() {
	var members []commit.Member
	for id := range j.workers {
		members = append(members, member(id))
	}
	for id := range j.workers {
		w := &worker{job: j, id: id, group: commit.New(member(id), j.number), in: make([][]any, len(members)), state: map[string]int{}}
		w.watermark = j.values["0 watermark"] // the first task stores it for all
		for key, v := range j.values {
			var owner, start int
			if n, _ := fmt.Sscanf(key, "%d window %d", &owner, &start); owner == id && (n < 2 || start+windowLength > w.watermark) {
				w.state[key] = v
			}
		}
		for _, t := range j.carried[id] {
			t.restored = true
			w.queue = append(w.queue, t)
		}
		if j.without == carriedFirst {
			w.queue, w.later = nil, w.queue
		}
		j.workers[id] = w
	}
	for _, w := range j.workers {
		w.group.AllowCarrying(true)
		letters, _ := w.group.SetMembers(members, true)
		w.post(append(letters, w.group.Begin()...))
	}
}

const windowLength = 4

func (w *worker) key(format string, args ...any) string {
	return fmt.Sprint(w.id, " ") + fmt.Sprintf(format, args...)
}

func (w *worker) post(letters []commit.Letter) {
	for _, l := range letters {
		w.send(l.To.Worker, l.Message)
	}
}

func (w *worker) send(to int, what any) {
	target := w.workers[to%len(w.workers)]
	if t, ok := what.(item); ok && target == w {
		w.queue = append(w.queue, t)
	} else {
		target.in[w.id] = append(target.in[w.id], what)
	}
}

// each calls f with all tuples of the topology.
func (j *job) each(f func(item)) {
	for _, w := range j.workers {
		for _, t := range slices.Concat(w.queue, w.later) {
			f(t)
		}
		for _, what := range slices.Concat(w.in...) {
			if t, ok := what.(item); ok {
				f(t)
			}
		}
	}
}

// low returns the watermark that the spouts report. They only know the trees of this run.
func (j *job) low() int {
	low := math.MaxInt32
	for _, w := range j.workers {
		if at := w.state[w.key("offset")]; at < j.numbers {
			low = min(low, at)
		}
	}
	j.each(func(t item) {
		switch {
		case t.kind != 'f' && t.kind != 'w':
		case !t.restored:
			low = min(low, t.n)
		case j.without != holding:
			low = 0
		}
	})
	return low
}

// advance closes the windows and fires the timers up to a watermark.
func (w *worker) advance(to int) {
	w.watermark = max(w.watermark, to)
	for start := 0; start < w.numbers && start+windowLength <= w.watermark; start += windowLength {
		for range w.state[w.key("window %d", start)] {
			w.send(start, item{kind: 'c', name: fmt.Sprint("closed ", start)})
		}
		delete(w.state, w.key("window %d", start))
	}
	for at := range min(w.numbers, w.watermark) {
		for range w.state[w.key("timer %d", at)] {
			w.queue = append(w.queue, item{kind: 'c', name: fmt.Sprint("fired ", at)})
		}
		delete(w.state, w.key("timer %d", at))
	}
}

func (w *worker) isStuck(t item) bool { return t.kind == 'f' && t.n%7 == 3 && w.number < w.stuck }

// handle handles the first tuple of the queue that is not stuck, nor behind a stuck one of its key.
func (w *worker) handle() {
	blocked := map[[2]int]bool{}
	i := slices.IndexFunc(w.queue, func(t item) bool {
		key := [2]int{t.from, t.n % 3}
		blocked[key] = blocked[key] || w.isStuck(t)
		return t.kind != 'f' || !blocked[key] || w.half
	})
	if i < 0 {
		return
	}
	t := w.queue[i]
	if t.kind == 'f' && !w.half {
		next := t
		next.kind = 'w'
		w.send(t.n/2, next)
		if w.half = i == 0 && w.IntN(8) == 0; w.half {
			return
		}
	}
	w.half, w.queue = false, slices.Delete(w.queue, i, i+1)
	switch t.kind {
	case 'f':
		key := w.key("fold %d %d", t.from, t.n%3)
		w.state[key] = fold(w.state[key], t.n)
		w.state[w.key("timer %d", t.n)]++
	case 'w':
		if t.n < w.watermark {
			w.mistake = fmt.Errorf("tuple %d is late at the watermark %d", t.n, w.watermark)
		}
		w.state[w.key("window %d", t.n-t.n%windowLength)]++
	default:
		w.state[w.key("%s", t.name)]++
	}
}

func fold(before, n int) int { return (31*before + n + 1) % 1_000_003 }

// emit has a spout emit a tuple, unless its queue is full.
func (w *worker) emit() {
	for w.id == 0 && w.acked[w.message] {
		w.message++
	}
	full := func(to int) bool { return len(w.workers[to%len(w.workers)].queue) >= w.room }
	if n := w.state[w.key("offset")]; n < w.numbers && !full(n%3) {
		w.state[w.key("offset")]++
		w.send(n%3, item{kind: 'f', from: w.id, n: n})
	}
	if n := w.message; w.id == 0 && n < w.numbers && !full(n) {
		w.message++
		w.send(n, item{kind: 'm', n: n, name: fmt.Sprint("message ", n)})
	}
}

func (w *worker) seal() {
	w.state[w.key("watermark")] = w.watermark
	w.own = sealed{worker: w.id, values: maps.Clone(w.state), carried: slices.Concat(w.later, w.queue)}
	if w.without == carrying {
		w.own.carried = nil
	}
	open := map[int]bool{}
	w.each(func(t item) { open[t.n] = open[t.n] || t.kind == 'm' && !t.restored })
	for n := range w.message {
		if !open[n] || w.without != earlyAcks {
			w.own.acks = append(w.own.acks, n)
		}
	}
}

// do carries out an order. It returns false if the run has ended.
func (w *worker) do(order commit.Message) bool {
	done := commit.Message{Step: order.Step}
	switch order.Step {
	case commit.Settle:
		if w.throttled = order.Throttle; !order.Carry {
			w.mistake = errors.New("a checkpoint waits for all tuples")
		}
	case commit.Pause:
		w.suspended, done.Times = true, map[string]int64{"windows": int64(w.watermark)}
	case commit.Rest:
		if w.frozen, w.resting = true, true; w.without != agreeing {
			w.advance(int(order.Times["windows"]))
		}
		return true
	case commit.Seal:
		w.seal()
		w.frozen = w.without != together
	case commit.Gather:
		if done.Busy = w.IntN(10) == 0; done.Busy { // a value can't be encoded
			w.own.carried = nil
		}
		done.Throttle, done.Carry = done.Busy, len(w.own.carried) > 0
		w.send(0, w.own)
	case commit.Go:
		w.begun, w.frozen, w.suspended = true, false, false
		return true
	case commit.Write:
		w.writing = true
		return true
	case commit.Tell:
		w.throttled = false
		return true
	default:
		return order.Step != commit.End && order.Step != commit.Proceed
	}
	w.post(w.group.Done(done))
	return true
}

func (w *worker) write() {
	w.writing, w.values = false, map[string]int{}
	last := map[int]sealed{}
	for _, r := range w.records {
		last[r.worker] = r
	}
	for id, r := range last {
		maps.Copy(w.values, r.values)
		w.carried[id] = r.carried
		for _, n := range r.acks {
			w.acked[n] = true // a crash before the broker gets the ack would repeat the message, as delivery is at-least-once
		}
	}
	w.number, w.records = w.number+1, nil
	w.post(w.group.Done(commit.Message{Step: commit.Write}))
}

func (w *worker) flushed() bool {
	return !slices.ContainsFunc(w.workers, func(to *worker) bool { return to != w && len(to.in[w.id]) > 0 })
}

// receive handles the next message of a worker. It returns false if the run has ended.
func (w *worker) receive(from int) bool {
	what := w.in[from][0]
	w.in[from] = w.in[from][1:]
	switch m := what.(type) {
	case item:
		w.queue = append(w.queue, m) // a full queue does not keep a worker from reading its links
	case sealed:
		w.records = append(w.records, m)
	case commit.Message:
		letters, do, err := w.group.Receive(member(from), m)
		w.post(letters)
		w.mistake = errors.Join(w.mistake, err)
		return w.do(do)
	}
	return true
}

// step lets a worker do something. It returns false if the run has ended.
func (w *worker) step() bool {
	runs := w.begun && !w.frozen
	switch from, what := w.IntN(len(w.workers)), w.IntN(10); {
	case what < 5 && len(w.in[from]) > 0:
		return w.receive(from)
	case w.resting && (w.flushed() || w.without == flushing):
		busy := w.half && w.without != atomicity
		w.resting = false
		w.post(w.group.Done(commit.Message{Step: commit.Rest, Busy: busy, Throttle: busy}))
	case w.writing:
		w.write()
	case what < 7 && runs:
		w.handle()
	case what == 7 && runs && !w.throttled && !w.stopping:
		w.emit()
		w.queue, w.later = append(w.queue, w.later...), nil
	case what == 8 && runs && !w.suspended:
		w.advance(w.low())
	case what == 9 && w.IntN(3) == 0:
		w.post(w.group.Due())
	}
	return true
}

// finished reports whether the last checkpoint has nothing left to do.
func (j *job) finished() bool {
	for id := range j.workers {
		if j.values[fmt.Sprint(id, " watermark")] != math.MaxInt32 || len(j.carried[id]) > 0 {
			return false
		}
	}
	return len(j.acked) == j.numbers
}

// history runs a random history, and returns how its result differs from that of a run without faults.
func history(seed uint64, without safeguard) error {
	r := rand.New(rand.NewPCG(seed, 2))
	j := &job{
		Rand: r, without: without, numbers: 4 + r.IntN(10), room: 1 + r.IntN(8), crashes: r.IntN(6), workers: make([]*worker, 1+r.IntN(3)),
		carried: map[int][]item{}, acked: map[int]bool{}, stuck: uint64(r.IntN(6)),
	}
	j.restart()
	for steps, checked := 0, uint64(0); j.mistake == nil; steps++ {
		if steps > 200_000 {
			return errors.New("it does not come to an end")
		}
		w, fault := j.workers[r.IntN(len(j.workers))], r.IntN(300)
		switch {
		case j.crashes > 0 && fault == 0:
			j.crashes--
			j.restart()
		case j.crashes > 0 && fault == 1 && !w.stopping:
			j.crashes--
			for _, w := range j.workers {
				w.stopping = true
				w.post(w.group.Ask(commit.Message{Step: commit.Finish, Stage: 1, More: true, Carry: true}))
			}
		case !w.step():
			j.restart()
		}
		if checked != j.number {
			if checked = j.number; j.finished() {
				return j.compare()
			}
		}
	}
	return j.mistake
}

func (j *job) compare() error {
	want, got := map[string]int{}, map[string]int{}
	for n := range j.numbers {
		want[fmt.Sprint("message ", n)] = 1
		for from := range j.workers {
			key := fmt.Sprintf("fold %d %d", from, n%3)
			want[key] = fold(want[key], n)
			want[fmt.Sprint("fired ", n)]++
			want[fmt.Sprint("closed ", n-n%windowLength)]++
		}
	}
	for key, v := range j.values {
		if name := key[2:]; name != "offset" && name != "watermark" {
			got[name] += v
		}
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("the result is\n%v, want\n%v", got, want)
	}
	return nil
}

// Checkpoints are stored while tuples are stuck, and the result is that of a run without faults.
func TestCarriedTuplesCountOnce(t *testing.T) {
	t.Parallel()
	for seed := *first; seed < *first+cases.Of(*histories); seed++ {
		if err := history(seed, ""); err != nil {
			t.Fatalf("history %d: %v", seed, err)
		}
	}
}

func TestEachSafeguardIsNeeded(t *testing.T) {
	for _, without := range []safeguard{carrying, flushing, together, atomicity, carriedFirst, holding, agreeing, earlyAcks} {
		seed := uint64(0)
		for ; history(seed, without) == nil; seed++ {
			if seed == 10_000 {
				t.Fatalf("no history fails without the rule: %s", without)
			}
		}
		t.Logf("history %d fails without the rule: %s", seed, without)
	}
}

// A member may wait for its tuples in a commit that is the last one. In another one it could wait for the stopped tasks of a member
// that does not know of the end yet.
func TestOnlyACommitThatAllWaitForIsTheLast(t *testing.T) {
	for finished, want := range []bool{false, false, true} {
		g := commit.New(member(0), 0)
		g.AllowCarrying(true)
		_, _ = g.SetMembers([]commit.Member{member(0), member(1)}, true)
		letters := g.Begin()
		for id := range 2 {
			_, _, _ = g.Receive(member(id), commit.Message{Step: commit.Join, Done: true, Carry: true})
		}
		for id := range finished {
			letters, _, _ = g.Receive(member(id), commit.Message{Step: commit.Finish, Done: true, Stage: 1, More: true, Carry: true})
		}
		if !want {
			letters = g.Due()
		}
		if len(letters) != 2 || letters[0].Step != commit.Settle || !letters[0].Carry || letters[0].Last != want {
			t.Errorf("when %d members have finished: %+v", finished, letters)
		}
	}
}
