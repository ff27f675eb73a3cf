package randomjobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

const billedRows = 300

// billing is a job whose bolt fails some rows always, and all during an outage. Its sink refuses others the first two times.
type billing struct {
	*runner
	gstorm.Bolt // only Write is called

	down      atomic.Bool
	results   *sink
	audit     *sink    // has the IDs from the stream of dead letters
	letterIDs []string // of those that were dropped, or are stored
	refused   map[gstorm.Commit]gstorm.TupleErrors
	tries     map[int64]int
	dropped   map[string]bool // rows
	undone    map[string]bool // rows that were dropped before a savepoint was restored
	lives     int
}

func (j *billing) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
	if j.refused[c] == nil {
		j.refused[c] = gstorm.TupleErrors{}
		var taken []*gstorm.Tuple
		for i, t := range tuples {
			id, _ := t.Int("id")
			if j.tries[id]++; id%17 == 0 && j.tries[id] <= 2 {
				j.refused[c][i] = errors.New("the customer is unknown")
			} else {
				taken = append(taken, t)
			}
		}
		j.must(j.results.write(ctx, c, taken))
	}
	if len(j.refused[c]) == 0 {
		return nil
	}
	return j.refused[c]
}

// topology gives the bolt another name and parallelism in each life.
func (j *billing) topology() *gstorm.Topology {
	j.lives++
	b, price := gstorm.NewBuilder("billing").Set(gstorm.RetryMax, 2).Set(gstorm.CommitEvery, 1), fmt.Sprint("price", j.lives)
	source := &oldJob{Rows: billedRows, Pace: 30 * time.Millisecond, run: j.runner}
	b.Spout("rows", func() gstorm.Spout { return &numbers{job: source} }).Output("default", "id")
	b.BoltFunc(price, func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		id, err := t.Int("id")
		if id%29 == 0 || j.down.Load() {
			return errors.New("there is no price")
		}
		out.Emit(id)
		return err
	}).Parallelism(1+j.random.IntN(3)).Output("default", "id").From("rows", "", gstorm.FieldsGrouping, "id")
	b.Bolt("results", func() gstorm.Bolt { return j }).From(price, "", gstorm.Global)
	b.BuiltinSpout("letters", "dead_letters", nil)
	b.WriterFunc("audit", j.audit.write).From("letters", "", gstorm.Global)
	return b.Topology()
}

// eachList calls f with the list of each worker.
func (j *billing) eachList(f func(*deadletters.List) (int, error)) {
	for worker := range j.Workers {
		list := j.lettersOf(worker)
		if _, err := f(list); errors.Join(err, list.Close()) != nil {
			j.Error(err)
		}
	}
}

func replayAll(list *deadletters.List) (int, error) {
	return list.Ask(stats.LetterChoice{All: true}, nil)
}

// dropOne drops a letter that no replay has been asked for.
func (j *billing) dropOne(list *deadletters.List) (int, error) {
	letters, _, err := list.All()
	i := slices.IndexFunc(letters, func(l deadletters.Letter) bool { return !l.Asked })
	if i < 0 || j.Workers > 1 { // without agents, the list may have the copy of a task that has moved
		return 0, err
	}
	j.dropped[strings.Trim(string(letters[i].Values), "[]")] = true
	j.letterIDs = append(j.letterIDs, letters[i].ID)
	return list.Drop(stats.LetterChoice{IDs: []string{letters[i].ID}})
}

// operate starts or ends an outage, or does what an operator might.
func (j *billing) operate(r *rand.Rand) {
	switch r.IntN(4) {
	case 0:
		j.eachList(replayAll)
	case 1:
		j.eachList(j.dropOne)
	default:
		j.down.Store(r.IntN(2) == 0)
	}
}

// storedLetters returns the rows of the dead letters in the last checkpoint.
func (j *billing) storedLetters() (rows []string) {
	_, err := j.store.Load(func(c *state.Change) (err error) {
		if c.Component == state.Letters {
			var l deadletters.Letter
			err = json.Unmarshal(c.Value, &l)
			j.letterIDs = append(j.letterIDs, l.ID)
			rows = append(rows, strings.Trim(string(l.Values), "[]"))
		}
		return err
	})
	j.must(err)
	return rows
}

// savepoint copies the state and the sinks' targets, but not the lists. After restore, a row that was dropped may be back or not.
func (j *billing) savepoint() (restore func()) {
	var changes []state.Change
	number, err := j.store.Load(func(c *state.Change) error {
		changes = append(changes, *c)
		changes[len(changes)-1].Value = slices.Clone(c.Value)
		return nil
	})
	j.must(err)
	copyOf := func(s *sink) *sink { return &sink{written: maps.Clone(s.written), rows: slices.Clone(s.rows)} }
	results, audit, refused := copyOf(j.results), copyOf(j.audit), maps.Clone(j.refused)
	return func() {
		j.store, j.results, j.audit, j.refused = &hosttest.Commits{}, results, audit, refused
		for n := range number {
			j.must(j.store.Commit(n+1, changes))
		}
		j.undone, j.dropped, j.letterIDs = j.dropped, map[string]bool{}, nil
	}
}

// checkStream checks that each letter was emitted, and none twice.
func (j *billing) checkStream() {
	same(j.T, "the stream", slices.Compact(slices.Sorted(slices.Values(j.audit.rows))), j.audit.rows)
	for _, id := range j.letterIDs {
		if !slices.Contains(j.audit.rows, strconv.Quote(id)) {
			j.Errorf("the stream lacks the letter %s", id)
		}
	}
}

// TestEachRowIsHandledOrADeadLetterOrDropped checks that through outages, kills, edits, savepoints, replays and drops, also while the job is stopped.
func TestEachRowIsHandledOrADeadLetterOrDropped(t *testing.T) {
	const replayFailsAtTheEnd = 41
	for seed := range seed.Range(cases.Of(*jobs), replayFailsAtTheEnd) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			synctest.Test(t, func(t *testing.T) { checkBilling(t, seed, folder) })
		})
	}
}

func checkBilling(t *testing.T, seed int, folder string) {
	r, operator := rand.New(rand.NewPCG(uint64(seed), 3)), rand.New(rand.NewPCG(uint64(seed), 4))
	c := newConditions(r)
	c.Checkpoints, c.Carrying = true, true
	j := &billing{
		runner:  &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}},
		audit:   &sink{written: map[gstorm.Commit]bool{}},
		results: &sink{written: map[gstorm.Commit]bool{}}, refused: map[gstorm.Commit]gstorm.TupleErrors{}, tries: map[int64]int{}, dropped: map[string]bool{},
	}
	var restore func()
	for i, interruption := range []string{"kill", pick(r, "stop", "kill"), "kill", pick(r, "stop", "kill"), ""} {
		if i == 2 && seed%3 == 0 && j.store.Number() > 0 {
			restore = j.savepoint()
		} else if i == 4 && restore != nil {
			restore()
		}
		var operating sync.WaitGroup
		operating.Go(func() {
			for range 8 {
				time.Sleep(time.Duration(operator.Int64N(int64(time.Second)))) // of the virtual clock
				j.operate(operator)
			}
		})
		j.life(j.topology(), interruption)
		operating.Wait()
	}
	j.down.Store(false)
	for range 2 { // a row can become a letter of the sink after it was one of the bolt
		j.eachList(replayAll)
		j.life(j.topology(), "")
	}

	letters := j.storedLetters()
	j.checkStream()
	got := slices.Concat(j.results.rows, letters)
	var want []string
	for row := 1; row <= billedRows; row++ {
		id := strconv.Itoa(row)
		if staysDropped := j.undone[id] && !slices.Contains(got, id); !j.dropped[id] && !staysDropped {
			want = append(want, id)
		}
	}
	same(t, "results and dead letters", want, got)
	if c.Workers == 1 {
		same(t, "dead letters", slices.DeleteFunc(want, func(id string) bool { n, _ := strconv.Atoi(id); return n%29 != 0 }), letters)
		if list := j.lettersOf(0); list.Count() != len(letters) || list.Close() != nil {
			t.Errorf("the list has %d letters, and the checkpoint %d", list.Count(), len(letters))
		}
	}
}
