package file

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// tableState is what a checkpoint has of a reloading spout and of its consumer.
type tableState struct {
	offsets, digests stored
	rows             map[string]string
}

func (s tableState) clone() tableState {
	return tableState{maps.Clone(s.offsets), maps.Clone(s.digests), maps.Clone(s.rows)}
}

// tableJob runs the spout of a CSV file with the columns id and plan, and keeps its table. It needs the clock of synctest.
type tableJob struct {
	t       *testing.T
	path    string
	options map[string]any

	saved      tableState
	spout      history.Reloader // nil: the job is down
	rows       map[string]string
	operations []string // since the last call of settle
	losses     []error
	log        io.Writer // of warnings; nil: the test's
}

func newTableJob(t *testing.T, options map[string]any) *tableJob {
	j := &tableJob{t: t, path: filepath.Join(t.TempDir(), "users.csv"), saved: tableState{stored{}, stored{}, map[string]string{}}}
	j.options = map[string]any{"path": j.path, "fields": []string{"id", "plan"}, history.ReloadKeyOption: []string{"id"}}
	maps.Copy(j.options, options)
	t.Cleanup(j.kill)
	return j
}

// write replaces the content in place. The file gets the time of synctest.
func (j *tableJob) write(text string) {
	write(j.t, filepath.Dir(j.path), filepath.Base(j.path), text)
	j.touch()
}

func (j *tableJob) touch() {
	time.Sleep(time.Millisecond) // virtual
	j.must(os.Chtimes(j.path, time.Now(), time.Now()))
}

func (j *tableJob) must(err error) {
	j.t.Helper()
	if err != nil {
		j.t.Fatal(err)
	}
}

func (j *tableJob) start() {
	state := j.saved.clone()
	j.spout, j.rows = build(j.t, gstorm.SpoutKind, "csv", j.options).NewSpout().(history.Reloader), state.rows
	task := connectortest.Task(j.t, 0, 1)
	task.Commits, task.Subscribers = true, map[string][]string{}
	if j.log != nil {
		task.Logger = slog.New(slog.NewTextHandler(j.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	j.spout.Prepare(history.Reloading{Watches: true, Repair: "--repair"})
	j.must(j.spout.(gstorm.Opener).Open(j.t.Context(), task))
	if len(state.offsets) > 0 {
		j.must(j.spout.Seek(state.offsets))
	}
	for key, value := range state.digests {
		j.must(j.spout.RestoreState(key, value))
	}
}

func (j *tableJob) kill() {
	if j.spout != nil {
		j.must(j.spout.(gstorm.Closer).Close(j.t.Context(), nil))
		j.spout = nil
	}
}

func (j *tableJob) checkpoint() {
	j.saved.offsets.add(j.t, j.spout)
	j.must(j.spout.SaveState(func(key string, value json.RawMessage) {
		if j.saved.digests[key] = value; value == nil {
			delete(j.saved.digests, key)
		}
	}))
	j.saved.rows = maps.Clone(j.rows)
}

// step calls the spout once, and lets time pass if it has nothing to do.
func (j *tableJob) step() error {
	var out connectortest.Recorder
	if err := j.spout.Next(j.t.Context(), gstorm.NewSpoutCollector(&out)); err != nil && !errors.Is(err, gstorm.ErrFinished) {
		return err
	}
	j.losses = append(j.losses, out.Losses()...)
	for _, e := range out.Emitted() {
		id, operation := fmt.Sprint(e.Values[0]), e.Values[len(e.Values)-1]
		j.operations = append(j.operations, fmt.Sprint(operation, " ", id))
		switch operation {
		case rowkind.ReloadRestart:
			clear(j.rows)
		case rowkind.ReloadDelete:
			delete(j.rows, id)
		default:
			j.rows[id] = fmt.Sprint(e.Values[1])
		}
	}
	if !j.spout.Busy() {
		time.Sleep(300 * time.Millisecond) // virtual
	}
	return nil
}

// settle runs the job for longer than a file has to be unchanged, takes a checkpoint, and returns what the spout has emitted meanwhile.
func (j *tableJob) settle() []string {
	j.t.Helper()
	j.must(j.run(10 * time.Second))
	j.checkpoint()
	return j.operations
}

func (j *tableJob) run(duration time.Duration) error {
	if j.spout == nil {
		j.start()
	}
	j.operations, j.losses = nil, nil
	for end := time.Now().Add(duration); time.Now().Before(end); {
		if err := j.step(); err != nil {
			return err
		}
	}
	return nil
}

func (j *tableJob) want(got []string, want ...string) {
	j.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		j.t.Errorf("the spout has emitted other changes (-want +got):\n%s", diff)
	}
}

// withAndWithoutFollow runs a test for a spout that follows its file, and for one that the host asks again.
func withAndWithoutFollow(t *testing.T, test func(t *testing.T, j *tableJob)) {
	for _, follow := range []bool{false, true} {
		t.Run(fmt.Sprint("follow=", follow), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, newTableJob(t, map[string]any{"follow": follow})) })
		})
	}
}

func TestReloadEmitsOnlyTheDifference(t *testing.T) {
	withAndWithoutFollow(t, func(_ *testing.T, j *tableJob) {
		j.write("id,plan\n1,free\n2,free\n2,team\n3,free\n")
		j.want(j.settle(), "insert 1", "insert 2", "insert 2", "insert 3")
		j.write("id,plan\n3,free\n2,free\n1,free\n2,team\n") // the last row of a key counts
		j.want(j.settle())
		j.kill()
		j.write("id,plan\n4,free\n3,team\n2,team\n")
		j.want(j.settle(), "delete 1", "insert 4", "update 3")
		j.write("id,plan\n")
		j.want(j.settle(), "delete 2", "delete 3", "delete 4")
	})
}

func TestLastLineNeedsNoLineBreak(t *testing.T) {
	withAndWithoutFollow(t, func(t *testing.T, j *tableJob) {
		j.write("id,plan\n1,free\n2,te")
		time.Sleep(time.Minute) // virtual
		j.want(j.settle(), "insert 1", "insert 2")
		add(t, j.path, "am\n")
		j.touch()
		j.want(j.settle(), "update 2")
	})
}

func TestFailedExportDeletesNothing(t *testing.T) {
	const rows = "id,plan\n1,free\n2,free\n3,free\n"
	compressed := gzipped(t, rows+"4,free\n")
	for name, c := range map[string]struct{ text, cause string }{
		"empty":           {"", "is empty"},
		"empty in gzip":   {gzipped(t, ""), "is empty"},
		"page of errors":  {"<html>\n<h1>502</h1>\n", "are invalid"},
		"cut in a quote":  {"id,plan\n1,team\n2,\"fr", "ends within an invalid record"},
		"cut in a cell":   {"id,plan\n1,free\n2,fr", "ends within a changed one"},
		"cut in its gzip": {compressed[:len(compressed)-12], "incomplete or damaged"},
	} {
		t.Run(name, func(t *testing.T) {
			withAndWithoutFollow(t, func(t *testing.T, j *tableJob) {
				j.write(rows)
				j.settle()
				j.write(c.text)
				j.want(j.settle())
				if last := fmt.Sprint(j.losses); !strings.Contains(last, "keeps its former rows") || !strings.Contains(last, c.cause) {
					t.Errorf("the spout has reported %s, and not %q", last, c.cause)
				}
				j.kill()
				j.write("id,plan\n1,free\n3,free\n")
				j.want(j.settle(), "delete 2")
			})
		})
	}
}

func TestReloadWaitsForItsWriter(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells whether a file is open for writing")
	}
	withAndWithoutFollow(t, func(t *testing.T, j *tableJob) {
		j.write("id,plan\n1,free\n2,free\n3,free\n")
		j.settle()
		writer, err := os.Create(j.path)
		j.must(err)
		_, err = writer.WriteString("id,plan\n1,team\n")
		j.must(err)
		j.touch()
		j.must(j.run(5 * time.Minute))
		j.want(j.operations)
		if len(j.losses) != 1 || !strings.Contains(j.losses[0].Error(), "open for writing") {
			t.Errorf("the long wait was reported as %v", j.losses)
		}
		_, err = writer.WriteString("3,free\n")
		j.must(errors.Join(err, writer.Close()))
		j.touch()
		j.want(j.settle(), "delete 2", "update 1")
	})
}

func TestTypoDeletesNoRow(t *testing.T) {
	withAndWithoutFollow(t, func(_ *testing.T, j *tableJob) {
		j.write("id,plan\n1,free\n2,free\n3,free\n")
		j.settle()
		j.write("id,plan\n2,fr,ee\n1,free\n")
		j.want(j.settle(), "delete 3")
		j.write("id,plan\n1,free\n")
		j.want(j.settle(), "delete 2")
	})
}

func TestInvalidRecordIsReportedOnce(t *testing.T) {
	withAndWithoutFollow(t, func(t *testing.T, j *tableJob) {
		for i, c := range []struct {
			text   string
			losses int
		}{{"id,plan\n1,free\n2,a,b\n", 1}, {"id,plan\n2,a,b\n1,team\n", 0}, {"id,plan\n1,free\n", 0}, {"id,plan\n2,a,b\n1,free\n", 1}} {
			j.write(c.text)
			if j.settle(); len(j.losses) != c.losses {
				t.Errorf("export %d has the losses %v, want %d", i, j.losses, c.losses)
			}
		}
	})
}

func TestRotatedLogOfChangesKeepsItsRows(t *testing.T) {
	for explicit, want := range map[any][]string{nil: {"insert 2"}, true: {"delete 1", "insert 2"}} {
		synctest.Test(t, func(t *testing.T) {
			j := newTableJob(t, map[string]any{"follow": true, history.ReloadOption: explicit})
			j.write("id,plan\n1,free\n")
			j.settle()
			j.must(os.Rename(j.path, j.path+".1"))
			j.write("id,plan\n2,free\n")
			j.want(j.settle(), want...)
		})
	}
}

func TestTheRowsTellADatedBackupFromARotatedLog(t *testing.T) {
	for next, want := range map[string][]string{
		"1,free\n2,free\n3,team\n": {"delete 4", "update 3"},
		"5,free\n":                 {"insert 5"},
		"1,free\n":                 {"insert 1"},
	} {
		for _, pauses := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				j := newTableJob(t, map[string]any{"follow": true})
				j.write("id,plan\n1,free\n2,free\n3,free\n4,free\n")
				j.settle()
				j.must(os.Rename(j.path, filepath.Join(filepath.Dir(j.path), "users-2026-03-01.csv")))
				if pauses {
					j.want(j.settle())
				}
				j.write("id,plan\n" + next)
				j.want(j.settle(), want...)
			})
		}
	}
}

func TestAnEmptyUploadDoesNotBlockTheOthers(t *testing.T) {
	dir := t.TempDir()
	j := newTableJob(t, map[string]any{"path": filepath.Join(dir, "*.csv"), history.ReloadOption: true})
	for _, uploads := range []map[string]string{{"a.csv": "id,plan\n1,free\n"}, {"b.csv": "", "c.csv": "id,plan\n2,team\n"}} {
		for name, text := range uploads {
			j.must(os.Chtimes(write(t, dir, name, text), time.Time{}, time.Now().Add(-time.Hour)))
		}
		j.load()
	}
	if len(j.rows) != 2 || j.losses != nil {
		t.Errorf("the rows are %v, and the losses %v", j.rows, j.losses)
	}
}

// load is one run to the end of the first load.
func (j *tableJob) load() {
	j.start()
	for !j.spout.(interface{ Loaded() bool }).Loaded() {
		j.must(j.step())
	}
	j.checkpoint()
	j.kill()
}

func namesRepair(err error) bool {
	changed, is := errors.AsType[*history.ChangedError](err)
	return is && changed.Repair == "--repair"
}

func TestReaderThatCannotRetractStopsTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newTableJob(t, map[string]any{history.AppendingReadersOption: []string{"totals"}})
		j.write("id,plan\n1,free\n2,free\n")
		j.settle()
		j.kill()
		j.write("id,plan\n3,free\n2,free\n1,free\n")
		j.want(j.settle(), "insert 3")
		j.kill()
		j.write("id,plan\n3,free\n2,team\n1,free\n")
		if err := j.run(time.Minute); !namesRepair(err) || !strings.Contains(err.Error(), "totals") {
			t.Errorf("the error is %v", err)
		}
		j.want(j.operations)
	})
}

// offsetOfRelease is the end of a file with the users 1 and 2, both free.
var offsetOfRelease = json.RawMessage(`{"offset":22,"line":3,"size":22,"begin":363417527}`)

func TestOffsetsOfReleaseBecomeDigests(t *testing.T) {
	withAndWithoutFollow(t, func(_ *testing.T, j *tableJob) {
		j.write("id,plan\n1,free\n2,free\n3,free\n")
		j.saved.offsets[j.path] = offsetOfRelease
		j.want(j.settle(), "insert 3")
		j.write("id,plan\n2,free\n3,free\n")
		j.want(j.settle(), "delete 1")
	})
}

func TestFileThatWasReplacedAfterAReleaseStopsTheStart(t *testing.T) {
	withAndWithoutFollow(t, func(t *testing.T, j *tableJob) {
		j.write("id,plan\n1,team\n2,free\n")
		j.saved.offsets[j.path] = offsetOfRelease
		if err := j.run(time.Minute); !namesRepair(err) {
			t.Errorf("the error is %v", err)
		}
		j.want(j.operations)
	})
}

func TestTableEqualsItsFileThroughARandomLife(t *testing.T) {
	for n := range seed.Range[uint64](40, 130, 237) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			withAndWithoutFollow(t, func(t *testing.T, j *tableJob) { liveRandomly(t, j, rand.New(rand.NewPCG(n, 0))) })
		})
	}
}

func liveRandomly(t *testing.T, j *tableJob, r *rand.Rand) {
	row := func() string { return fmt.Sprintf("%d,%s", 100+r.IntN(400), []string{"free", "team"}[r.IntN(2)]) }
	var lines []string
	for range 1 + r.IntN(500) { // often more than the fingerprints cover
		lines = append(lines, row())
	}
	text := func() string { return "id,plan\n" + strings.Join(lines, "\n") + "\n" }
	j.write(text())
	for range 12 {
		switch at := r.IntN(len(lines)); r.IntN(6) {
		case 0:
			lines = append(lines, row())
			add(t, j.path, lines[len(lines)-1]+"\n")
			j.touch()
		case 1: // it keeps its length
			lines[at] = row()
			j.write(text())
		case 2:
			lines = slices.Delete(lines, at+1, min(len(lines), at+1+r.IntN(20)))
			j.must(os.Rename(write(t, t.TempDir(), "next", text()), j.path))
			j.touch()
		case 3:
			r.Shuffle(len(lines), func(a, b int) { lines[a], lines[b] = lines[b], lines[a] })
			j.write(text())
		case 4: // the job sees a part of the next export
			lines = append(lines, row())
			j.write(text()[:r.IntN(len(text()))])
			j.must(j.run(time.Duration(r.IntN(4)) * time.Second))
			j.write(text())
		}
		if j.spout == nil {
			j.start()
		}
		for range r.IntN(40) {
			if j.must(j.step()); r.IntN(8) == 0 {
				j.checkpoint()
			}
		}
		if r.IntN(2) == 0 {
			j.kill()
		}
		if r.IntN(2) == 0 {
			continue
		}
		j.settle()
		want := map[string]string{}
		for _, l := range lines {
			id, plan, _ := strings.Cut(l, ",")
			want[id] = plan
		}
		if diff := cmp.Diff(want, j.rows); diff != "" {
			t.Fatalf("the table differs from its file (-want +got):\n%s", diff)
		}
	}
}

func TestExportWithAnotherHeaderIsNotReadByPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newTableJob(t, map[string]any{"header": true})
		j.write("id,plan\n1,free\n")
		j.settle()
		j.checkpoint()
		j.kill()
		j.options["header"] = false // as SQL does for such a file
		j.write("Tarif,Nummer\nfree,1\n")
		j.want(j.settle())
		if !strings.Contains(fmt.Sprint(j.losses), "does not name the declared columns") {
			t.Errorf("the spout has reported %v", j.losses)
		}
	})
}
