package randomjobs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// oldBolt has the habits of a bolt that was written for Storm.
type oldBolt struct {
	ID, From string
	Library  string // "classic", "threaded" (classic, like storm.js) or "gstorm" (like RedStorm)
	Acks     string // "at once", "at a tick", "by size" or "never"
	Tick     int    // seconds
	Size     int    // with 100, its close handler also flushes at a stop
	Anchors  bool
	Buffers  bool // it emits with its batch. If it acks at once, it is a counter that is flushed at ticks, or else at its close
	Takes    time.Duration
	Fault    string // what it does for the row FaultAt: "fails", "exits", "fails and exits" or "hangs"
	FaultAt  int

	hasTrees bool // on Storm, the spout replays its failed tuples
	isPrompt bool // it gets all rows before the run ends
	struck   bool
	crashes  int
	written  map[int]bool
}

func (b *oldBolt) flushesAtClose(stopped bool) bool {
	if b.Acks == "by size" {
		return b.Size == 100 || !stopped
	}
	return b.Buffers && b.Tick == 0
}

// oldJob is a spout and a chain of old bolts, which pass the rows 1 to Rows to a new bolt with state.
type oldJob struct {
	Source string // "unreliable", "reliable" or "offsets"
	Rows   int
	Pace   time.Duration
	Poll   time.Duration // how long the spout's process blocks when an interruption comes
	Bolts  []*oldBolt
	Poison bool // the fault of the first bolt is permanent, and the spout drops that row
	Side   bool // the last bolt is beside the chain
	Outage bool // another new bolt fails its rows in the first run, so the checkpoints of its stop carry tuples
	// MaxPending is the spout's limit, and the number of further poison rows; 0: none.
	MaxPending int

	run *runner

	mu        sync.Mutex
	queue     []int
	emittedAt time.Time
	excused   map[int]bool // rows that Storm would lose too
	mayRepeat bool         // something has crashed, or the log has announced repeats
	failed    []int
	rewritten []int // rows for which a bolt has repeated its side effect
}

func newOldJob(r *rand.Rand, c *conditions) *oldJob {
	j := &oldJob{Source: pick(r, "unreliable", "reliable", "offsets"), Rows: pick(r, 30, 30, 130, 400), Pace: pick(r, 0, 10*time.Millisecond), excused: map[int]bool{}}
	j.Side = r.IntN(4) == 0
	from, hasTrees, isPrompt := "rows", j.Source != "unreliable", true
	for i, n := 0, pick(r, 1, 1, 2); i < n || i == n && j.Side; i++ {
		b := newOldBolt(r, j.Rows)
		b.ID, b.From, b.hasTrees, b.isPrompt = "old"+strconv.Itoa(i), from, hasTrees, isPrompt
		if i == n {
			b.From = "rows"
		}
		keeps := b.Acks == "never" || b.Acks == "by size"
		if keeps && b.Library == "threaded" && !c.Checkpoints && j.Source != "unreliable" {
			b.Library = "classic" // without state, such a job replays its last rows for ever
		}
		j.Bolts, from = append(j.Bolts, b), b.ID
		hasTrees, isPrompt = hasTrees && b.Anchors, isPrompt && b.Anchors && b.Acks == "at once"
	}
	inMemory := slices.ContainsFunc(j.Bolts, func(b *oldBolt) bool { return b.Buffers && (b.Acks == "at once" || !b.hasTrees) })
	for i := range c.Interruptions {
		if j.Source == "unreliable" || inMemory { // a kill would lose rows on Storm too
			c.Interruptions[i] = "stop"
		}
	}
	first := j.Bolts[0]
	j.Poison = j.Source == "reliable" && first.Fault != "" && first.Acks == "at once" && !j.Side && len(c.Interruptions) == 0
	for row := range j.Rows {
		j.queue = append(j.queue, row+1)
	}
	return j
}

// addBacklogs adds tuples that wait. It has its own generator, so that recorded seeds keep their jobs.
func (j *oldJob) addBacklogs(r *rand.Rand, c *conditions) {
	if j.Poison && len(j.Bolts) == 1 && j.Bolts[0].FaultAt < j.Rows-3 {
		j.MaxPending = 2
	}
	if r.IntN(2) == 0 || len(c.Interruptions) == 0 {
		return
	}
	j.Outage = r.IntN(3) > 0
	for _, b := range j.Bolts {
		if b.Acks == "at once" && r.IntN(2) == 0 {
			b.Tick = 0
		}
	}
	if r.IntN(2) == 0 {
		j.Bolts[0].Takes = 12 * time.Second / time.Duration(j.Rows)
	}
}

func newOldBolt(r *rand.Rand, rows int) *oldBolt {
	b := &oldBolt{
		Library: pick(r, "classic", "threaded", "gstorm"), Acks: pick(r, "at once", "at once", "at a tick", "by size", "never"), Anchors: r.IntN(2) == 0,
		Takes: pick(r, 0, 0, 5*time.Millisecond), Fault: pick(r, "", "", "", "", "", "fails", "fails", "exits", "exits", "fails and exits", "hangs"), FaultAt: 1 + r.IntN(rows-1),
	}
	b.written = map[int]bool{}
	b.Buffers = b.Acks != "never" && r.IntN(2) == 0 && (b.Acks != "at once" || !b.Anchors)
	if b.Acks == "by size" {
		b.Size = pick(r, 7, 100, 300)
	} else if b.Acks == "at a tick" || b.Buffers {
		b.Tick = pick(r, 1, 10)
	}
	return b
}

// Write reads the log.
func (j *oldJob) Write(line []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.mayRepeat = j.mayRepeat || bytes.Contains(line, []byte("gets the tuples again"))
	return j.run.Output().Write(line)
}

// emits lets the time of a row pass, and starts the next interruption if it is due.
func (j *oldJob) emits() {
	time.Sleep(j.Pace) // of the virtual clock
	if j.run.emitted.Add(1) == j.run.interrupt.Load() {
		j.run.reached <- struct{}{}
		time.Sleep(j.Poll) // of the virtual clock
	}
}

// take returns the next row of the queue; 0: there is none.
func (j *oldJob) take() (row int) {
	j.emits()
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.queue) > 0 {
		row, j.queue, j.emittedAt = j.queue[0], j.queue[1:], time.Now()
	}
	return row
}

func (j *oldJob) requeue(row int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.queue = append(j.queue, row)
}

// told is the spout's handler of acks and fails. It replays nothing, because gstorm retries.
func (j *oldJob) told(row int, answer string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if answer == "fail" {
		j.failed = append(j.failed, row)
	}
}

// strikes reports whether a bolt has its fault now.
func (j *oldJob) strikes(b *oldBolt, row int) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	permanent := j.Poison && b == j.Bolts[0]
	isChosen := b.FaultAt <= row && row <= b.FaultAt+j.MaxPending
	if b.Fault == "" || !isChosen || b.struck && !permanent {
		return false
	}
	b.struck, j.mayRepeat = true, j.mayRepeat || b.Fault != "fails" && b.Acks != "at once"
	j.excused[row] = j.excused[row] || permanent || !b.isPrompt // a failure is not retried while its bolt ends
	return true
}

// writes is the side effect of an emit.
func (j *oldJob) writes(b *oldBolt, row int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if b.written[row] {
		j.rewritten = append(j.rewritten, row)
	}
	b.written[row] = true
}

// forgets is called with the batch of a process that has ended.
func (j *oldJob) forgets(b *oldBolt, batch []frame, crashed bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if crashed {
		b.crashes++
	}
	// The first crash is Storm's, and the second finds the tuple. Ticks come before each later attempt.
	unforeseen := crashed && (b.crashes <= 2 || b.Fault == "hangs" || j.MaxPending > 0)
	for _, f := range batch {
		if b.Buffers && unforeseen && b.Acks == "at once" {
			j.excused[f.Tuple[0]] = true
		}
	}
}

// numbers is the spout with offsets.
type numbers struct {
	job  *oldJob
	last int
}

func (n *numbers) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if n.last == n.job.Rows {
		return gstorm.ErrFinished
	}
	n.job.emits()
	n.last++
	out.Emit(n.last)
	return nil
}

func (n *numbers) Positions() (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"0": json.RawMessage(strconv.Itoa(n.last))}, nil
}

func (n *numbers) Seek(positions map[string]json.RawMessage) error {
	n.last, _ = strconv.Atoi(string(positions["0"]))
	return nil
}

func (j *oldJob) topology(results *sink, isFirst bool) *gstorm.Topology {
	b := gstorm.NewBuilder("old").Set(gstorm.CommitEvery, 1)
	if j.MaxPending > 0 {
		b.Set(gstorm.TopologyMaxSpoutPending, j.MaxPending)
	}
	if j.Source == "offsets" {
		b.Spout("rows", func() gstorm.Spout { return &numbers{job: j} }).Output("default", "id")
	} else {
		b.ShellSpout("rows", "true").Output("default", "id")
	}
	last := ""
	for i, old := range j.Bolts {
		bolt := b.ShellBolt(old.ID, "true").Output("default", "id").From(old.From, "", gstorm.Shuffle)
		if old.Tick > 0 {
			bolt.Set(gstorm.TopologyTickFreq, old.Tick)
		}
		if !j.Side || i < len(j.Bolts)-1 {
			last = old.ID
		}
	}
	if j.Outage {
		b.BoltFunc("down", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
			if !isFirst {
				return nil
			}
			return errors.New("the database is down")
		}).From("rows", "", gstorm.Shuffle)
	}
	seen := gstorm.State[bool]{Name: "seen"}
	b.BoltFunc("new", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		id, err := t.Int("id")
		seen.Set(out, true)
		out.Emit(id)
		return err
	}).State(seen).Output("default", "id").From(last, "", gstorm.FieldsGrouping, "id")
	b.WriterFunc("results", results.write).From("new", "", gstorm.Global)
	return b.Topology()
}

// hangs are the seeds of jobs with a bolt that hangs at a stop or at the end.
var hangs = []int{51, 6125, 7808, 8471, 8737, 9047}

// TestOldComponentsBesideState: state and checkpoints lose no row that Storm would deliver, stall no job, and without a crash repeat no row unannounced.
func TestOldComponentsBesideState(t *testing.T) {
	const retriesStarveTheQueue, closesWithABacklog = 491, 3223
	for seed := range seed.Range(cases.Of(*jobs), append(hangs, retriesStarveTheQueue, closesWithABacklog)...) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			synctest.Test(t, func(t *testing.T) { checkOld(t, seed, folder) })
		})
	}
}

func checkOld(t *testing.T, seed int, folder string) {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	c := newConditions(r)
	c.Carrying, c.Queue, c.Interruptions = true, 0, c.Interruptions[:min(len(c.Interruptions), 2)]
	j := newOldJob(r, c)
	if !slices.Contains(hangs, seed) {
		j.addBacklogs(rand.New(rand.NewPCG(uint64(seed), 2)), c)
	}
	if stops := !slices.Contains(c.Interruptions, "kill"); stops && seed%5 == 0 {
		j.Poll = map[string]time.Duration{"unreliable": 3 * time.Second, "reliable": 12 * time.Second}[j.Source]
	}
	t.Logf("job %s\nworkers %d, checkpoints %t, interruptions %v", text(j), c.Workers, c.Checkpoints, c.Interruptions)
	j.run = &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}, children: j, interruptsWithin: j.Rows / 3}
	results, began := &sink{written: map[gstorm.Commit]bool{}}, time.Now()
	for i, interruption := range append(slices.Clone(c.Interruptions), "") {
		j.run.life(j.topology(results, i == 0), interruption)
	}

	times := map[string]int{}
	for _, row := range results.rows {
		times[row]++
	}
	var missing, repeated []int
	for row := 1; row <= j.Rows; row++ {
		if n := times[strconv.Itoa(row)]; n == 0 && !j.excused[row] {
			missing = append(missing, row)
		} else if (n > 1 || slices.Contains(j.rewritten, row)) && !j.mayRepeat && !slices.Contains(c.Interruptions, "kill") {
			repeated = append(repeated, row)
		}
	}
	if missing != nil || repeated != nil {
		t.Errorf("missing: %v\nrepeated: %v", missing, repeated)
	}
	if j.Source == "reliable" && len(j.queue) > 0 {
		t.Errorf("the spout was never told of %v, so the next run would repeat them", j.queue)
	}
	if j.Poison && !slices.Contains(j.failed, j.Bolts[0].FaultAt) {
		t.Errorf("the spout has got fails for %v", j.failed)
	}
	pauses := j.MaxPending > 0 || len(c.Interruptions) > 0 || slices.ContainsFunc(j.Bolts, func(b *oldBolt) bool { return b.Fault == "hangs" })
	if took := j.emittedAt.Sub(began); !pauses && took > time.Duration(j.Rows)*j.Pace+8*time.Second {
		t.Errorf("the spout was throttled for %v of the virtual clock", took)
	}
}
