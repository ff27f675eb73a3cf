package disk

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	files "github.com/gstorm/gstorm/connectors/file"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/powercut"
	"github.com/gstorm/gstorm/state"
)

var powerCuts = flag.Int("power-cuts", 500, "how many random histories a job goes through on a simulated disk")

// TestOutputIsExactOrTheRunRefuses runs a model of a job with the real store and the real file sink, through kills, power cuts and damage to one file.
func TestOutputIsExactOrTheRunRefuses(t *testing.T) {
	t.Parallel()
	powercut.Holds(t, cases.Of(*powerCuts), jobHistory)
}

func TestOutputIsExactWithSortedState(t *testing.T) {
	t.Parallel()
	powercut.Holds(t, cases.Of(*powerCuts), func(d *powercut.Disk, root string, random *rand.Rand) error { return historyOf(d, root, random, true) })
}

func TestEverySyncIsNeeded(t *testing.T) {
	cases.Slow(t, "ten seconds")
	t.Parallel()
	powercut.NeedsEverySync(t, 5000, jobHistory, 74, 260, 632, 987, 1334, 100945874649374)
}

// job writes the running total of the numbers from 1 to last. Its source deletes a number once a checkpoint has it, as a broker does.
type job struct {
	random     *rand.Rand
	state, out string
	newSink    func() gstorm.Bolt
	last       int
	acked      int
	sorts      bool
	recorded   bool // a checkpoint knows of the sink's record
	log        bytes.Buffer
}

// progress is what the job's checkpoints have, like a spout's offset, a bolt's state and an outbox.
type progress struct {
	Offset, Total    int
	Sealed, Recorded uint64
	Outbox           [][]string
}

const jobWriter = "k3v9x2/save/0"

var fileSink = func() catalog.Definition {
	all := files.Definitions()
	return all[slices.IndexFunc(all, func(d catalog.Definition) bool { return d.Name == "file" })]
}()

func jobHistory(d *powercut.Disk, root string, random *rand.Rand) error {
	return historyOf(d, root, random, false)
}

func historyOf(d *powercut.Disk, root string, random *rand.Rand, sorts bool) error {
	j := &job{sorts: sorts, random: random, state: filepath.Join(root, "a", "state"), out: filepath.Join(root, "b", "c", "out.txt"), last: 4 + random.IntN(20)}
	options := map[string]any{"path": j.out}
	if random.IntN(2) == 0 {
		options["max_bytes"] = 100
	}
	made, err := fileSink.Build(options, nil)
	if err != nil {
		return err
	}
	j.newSink = made.NewBolt
	damaged, what := "", ""
	for crashes := 1 + random.IntN(6); crashes >= 0; crashes-- {
		how := powercut.Crash(random.IntN(2))
		if crashes > 0 {
			d.CrashAt(1+random.IntN([]int{14, 40}[random.IntN(2)]), how)
		}
		err := j.run()
		switch {
		case errors.Is(err, errLost):
			return fmt.Errorf("%w (%s %s)", err, damaged, what)
		case err != nil && !d.Down():
			return judgeRefusal(err, damaged, what)
		}
		d.Crash(how)
		if err := d.Restart(); err != nil {
			return err
		}
		if what == "" && crashes > 0 && random.IntN(5) == 0 {
			if damaged, what, err = j.damage(d); err != nil {
				return err
			}
		}
	}
	if damaged == j.out && strings.Contains(j.log.String(), "missing or empty") {
		return nil // people move or empty an output on purpose, so that is a warning
	}
	if err := j.checkOutput(); err != nil {
		return fmt.Errorf("%w (%s %s)", err, damaged, what)
	}
	return nil
}

// judgeRefusal returns nil if a run has refused because of damage, and has named the file, or the directory for one that depends on it.
func judgeRefusal(refusal error, damaged, what string) error {
	if what == "" {
		return fmt.Errorf("refused without damage: %w", refusal)
	}
	name := damaged
	if filepath.Base(filepath.Dir(damaged)) == ".gstorm" && what == "removed" {
		name = jobWriter
	}
	_, isGap := errors.AsType[*DamagedError](refusal)
	if isGap && !strings.HasPrefix(what, "flipped") || strings.Contains(refusal.Error(), "topology") {
		name = filepath.Dir(damaged)
	}
	if !strings.Contains(refusal.Error(), name) {
		return fmt.Errorf("%s was %s, but the refusal is: %w", damaged, what, refusal)
	}
	return nil
}

func (j *job) damage(d *powercut.Disk) (path, what string, err error) {
	paths, _ := filepath.Glob(filepath.Join(j.state, "*"))
	if logs, _ := filepath.Glob(filepath.Join(j.state, "*.log")); len(logs) > 0 {
		paths = slices.Concat(paths, logs, logs)
	}
	if j.recorded {
		marks, _ := filepath.Glob(filepath.Join(filepath.Dir(j.out), ".gstorm", "*"))
		paths = append(paths, marks...)
	}
	if _, err := os.Stat(j.out); err == nil {
		paths = append(paths, j.out)
	}
	if len(paths) == 0 {
		return "", "", nil
	}
	path = paths[j.random.IntN(len(paths))]
	if path == j.out {
		what, err = d.Damage(path, powercut.Truncate, powercut.Remove) // an output has no checksums
		return path, what, err
	}
	what, err = d.Damage(path)
	return path, what, err
}

var errLost = errors.New("the state is behind the acks of the source")

// run resumes the job, and returns when all is written.
func (j *job) run() (err error) {
	store, err := Open(j.state, "totals")
	if err != nil {
		return err
	}
	compact := func() {} // the compaction that runs in the background
	finishCompaction := func() {
		compact()
		compact = func() {}
	}
	defer func() {
		finishCompaction()
		err = errors.Join(err, store.Close())
	}()
	store.small, store.few, store.start = int64(j.random.IntN(600)), 1, func(f func()) { compact = f }
	var p progress
	restore := func(c *state.Change) error { return json.Unmarshal(c.Value, &p) }
	number, err := store.Load(restore)
	if j.sorts && err == nil {
		sortAlways(store)
		store.sortedLog, store.leastMemory = store.small, 300
		number, _, err = loadSections(store, restore)
	}
	if err != nil {
		return err
	}
	if p.Offset < j.acked {
		return errLost
	}
	j.acked = p.Offset
	sink := j.newSink()
	if err := sink.(gstorm.Opener).Open(context.Background(), &gstorm.TaskContext{Tasks: 1, Logger: slog.New(slog.NewTextHandler(&j.log, nil))}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sink.(gstorm.Closer).Close(context.Background(), nil)) }()
	if err := p.compare(sink); err != nil {
		return err
	}
	for len(p.Outbox) > 0 || p.Offset < j.last {
		if j.random.IntN(4) > 0 {
			if err := p.write(sink); err != nil {
				return err
			}
		}
		if j.random.IntN(2) == 0 {
			finishCompaction()
		}
		p.read(min(1+j.random.IntN(4), j.last-p.Offset))
		value, _ := json.Marshal(p)
		number++
		if err := store.Commit(number, []state.Change{{Component: "job", Key: "[]", Value: value}}); err != nil {
			return err
		}
		j.acked, j.recorded = p.Offset, p.Recorded > 0
	}
	return nil
}

func totalRow(n, total int) string { return fmt.Sprintf("the total up to %d is %d", n, total) }

// read makes a batch of the next numbers.
func (p *progress) read(count int) {
	var rows []string
	for range count {
		p.Offset++
		p.Total += p.Offset
		rows = append(rows, totalRow(p.Offset, p.Total))
	}
	if count > 0 {
		p.Sealed++
		p.Outbox = append(p.Outbox, rows)
	}
}

// compare is the host's rule for the record of a sink.
func (p *progress) compare(sink gstorm.Bolt) error {
	record, err := sink.(gstorm.RecordReader).ReadRecord(context.Background(), jobWriter)
	if err == nil && (record.Number < p.Recorded || record.Number > p.Sealed) {
		return fmt.Errorf("the target has batch %d of %s, expected %d to %d: %s", record.Number, jobWriter, p.Recorded, p.Sealed, record.Partial)
	}
	return err
}

func (p *progress) write(sink gstorm.Bolt) error {
	for ; len(p.Outbox) > 0; p.Outbox = p.Outbox[1:] {
		if err := p.compare(sink); err != nil {
			return err
		}
		var tuples []*gstorm.Tuple
		for _, row := range p.Outbox[0] {
			tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"line"}, row))
		}
		batch := gstorm.Commit{Writer: jobWriter, Number: p.Sealed - uint64(len(p.Outbox)) + 1}
		if err := sink.(gstorm.Writer).Write(context.Background(), batch, tuples, nil); err != nil {
			return err
		}
		p.Recorded = batch.Number
	}
	return nil
}

func (j *job) checkOutput() error {
	var got, want []byte
	for n := 1; ; n++ {
		rotated, err := os.ReadFile(fmt.Sprintf("%s.%d", j.out, n))
		if err != nil {
			break
		}
		got = append(got, rotated...)
	}
	newest, err := os.ReadFile(j.out)
	got = append(got, newest...)
	for n := 1; n <= j.last; n++ {
		want = fmt.Appendln(want, totalRow(n, n*(n+1)/2))
	}
	if !bytes.Equal(got, want) {
		return errors.Join(fmt.Errorf("the output of %d rows is %q", j.last, got), err)
	}
	return nil
}
