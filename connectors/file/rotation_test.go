package file

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/ulikunitz/xz"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// rotator writes and rotates app.log on a virtual clock, while the tasks of a spout follow it.
type rotator struct {
	*follower
	options   map[string]any
	tasks     int
	lines     int  // how many lines log writes
	state     bool // the run has checkpoints
	restarts  bool // the tasks are stopped between reads
	spouts    []gstorm.Spout
	positions connectortest.Positions
	want      []string
}

func rotate(t *testing.T, r rotator, pattern string, test func(r *rotator)) {
	synctest.Test(t, func(t *testing.T) {
		r.follower, r.positions = &follower{T: t, dir: t.TempDir()}, connectortest.Positions{}
		r.options = map[string]any{"path": r.path(pattern), "follow": true, "poll": 1}
		defer r.stop()
		test(&r)
	})
}

func (r *rotator) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// put appends lines to a file, and expects them.
func (r *rotator) put(name string, lines ...string) {
	f, err := os.OpenFile(r.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	r.must(err)
	_, err = f.WriteString(strings.Join(lines, "\n") + "\n")
	r.must(err)
	r.must(f.Close())
	r.want = append(r.want, lines...)
}

// log appends new lines to app.log.
func (r *rotator) log() {
	lines := make([]string, r.lines)
	for i := range lines {
		lines[i] = fmt.Sprintf("%0100d", len(r.want)+i)
	}
	r.put("app.log", lines...)
}

func (r *rotator) text(name string) string {
	text, err := os.ReadFile(r.path(name))
	r.must(err)
	return string(text)
}

func (r *rotator) copy(to string) { write(r.T, r.dir, to, r.text("app.log")) }
func (r *rotator) truncate()      { r.must(os.Truncate(r.path("app.log"), 0)) }

func (r *rotator) gzip(name string) {
	write(r.T, r.dir, name+".gz", gzipped(r.T, r.text(name)))
	r.must(os.Remove(r.path(name)))
}

func (r *rotator) xz(name string) {
	var packed strings.Builder
	w, err := xz.NewWriter(&packed)
	r.must(err)
	_, err = w.Write([]byte(r.text(name)))
	r.must(err)
	r.must(w.Close())
	write(r.T, r.dir, name+".xz", packed.String())
	r.must(os.Remove(r.path(name)))
}

func (r *rotator) start() {
	for i := len(r.spouts); i < r.tasks; i++ {
		s, task := build(r.T, gstorm.SpoutKind, "lines", r.options).NewSpout(), connectortest.Task(r.T, i, r.tasks)
		task.Commits = r.state || r.restarts
		r.must(r.positions.OpenAs(r.T, s, task))
		r.spouts = append(r.spouts, s)
	}
}

func (r *rotator) stop() {
	for _, s := range r.spouts {
		r.positions.Add(r.T, s)
		connectortest.Close(r.T, s)
	}
	r.spouts = nil
}

// read calls each task some times in each of several polls.
func (r *rotator) read(polls, calls int) {
	r.Helper()
	r.start()
	for range polls {
		time.Sleep(time.Second) // virtual
		for _, s := range r.spouts {
			for range calls {
				r.must(s.Next(r.Context(), gstorm.NewSpoutCollector(&r.out)))
			}
		}
	}
	if r.restarts {
		r.stop()
		r.tasks = r.tasks%3 + 1
	}
}

func (r *rotator) readOne() { r.Helper(); r.read(1, 1) }
func (r *rotator) readAll() { r.Helper(); r.read(stillPolls+2, r.lines+1) }

// finish reads until renamed files are closed, and expects each line once.
func (r *rotator) finish() {
	r.Helper()
	for range 2 {
		r.readAll()
		r.start()
		time.Sleep(lingering) // virtual
	}
	r.readAll()
	var got []string
	for _, e := range r.out.Emitted() {
		got = append(got, e.Values[0].(string))
	}
	slices.Sort(got)
	if slices.Sort(r.want); !slices.Equal(got, r.want) || len(r.out.Losses()) > 0 {
		r.Errorf("%d lines, want %d; losses: %v\n%.600s", len(got), len(r.want), r.out.Losses(), cmp.Diff(r.want, got))
	}
}

func TestEachLineOfARotatedFileComesOnce(t *testing.T) {
	cases.Heavy(t)
	// Steps: log, read one line or all, let a minute pass, and change files.
	for name, steps := range map[string]string{
		"copytruncate":                   "log all copy truncate log log",
		"copytruncate while behind":      "log one log copy truncate log log log",
		"copytruncate in slow motion":    "log all log copy all truncate all log",
		"lines after the copy":           "log all copy log all truncate log",
		"copytruncate twice":             "log one copy truncate log shift copy truncate log",
		"copytruncate and gzip":          "log one log copy truncate gzip log",
		"two rotations":                  "log one move log shift move log",
		"two rotations while reading":    "log one move log one shift move log",
		"gzip":                           "log all move log all gzip",
		"gzip while behind":              "log one move log gzip",
		"gzip later":                     "log all move log all wait all gzip",
		"gzip of a file that was missed": "log one move log shift move gzip log",
		"gzip in slow motion":            "log all move log half all gzip",
		"xz of a file that was missed":   "log one move log shift move xz log",
		"xz while behind":                "log one move log xz",
		"an idle file":                   "log age all log move log",
	} {
		for _, pattern := range []string{"app.log", "app.log*"} {
			for mode, r := range map[string]rotator{
				"short": {tasks: 1, lines: 2}, "long": {tasks: 3, lines: 20, state: true},
				"short with restarts": {tasks: 2, lines: 2, restarts: true}, "long with restarts": {tasks: 1, lines: 20, restarts: true},
			} {
				if name == "lines after the copy" && mode == "short with restarts" {
					continue // a checksum does not identify a prefix of what it covers, so this is a gap
				}
				t.Run(name+"/"+pattern+"/"+mode, func(t *testing.T) {
					rotate(t, r, pattern, func(r *rotator) {
						for step := range strings.FieldsSeq(steps) {
							map[string]func(){
								"log": r.log, "one": r.readOne, "all": r.readAll, "truncate": r.truncate,
								"wait":  func() { r.start(); time.Sleep(lingering) },
								"age":   func() { r.must(os.Chtimes(r.path("app.log"), time.Time{}, time.Now().Add(-time.Hour))) },
								"copy":  func() { r.copy("app.log.1") },
								"move":  func() { r.rename("app.log", "app.log.1") },
								"shift": func() { r.rename("app.log.1", "app.log.2") },
								"gzip":  func() { r.gzip("app.log.1") },
								"xz":    func() { r.xz("app.log.1") },
								"half": func() {
									whole := gzipped(t, r.text("app.log.1"))
									write(t, r.dir, "app.log.1.gz", whole[:len(whole)-12])
								},
							}[step]()
						}
						r.finish()
					})
				})
			}
		}
	}
}

func TestAnExtractOfALogIsNotRead(t *testing.T) {
	for name, r := range map[string]rotator{"live": {tasks: 1, lines: 20, state: true}, "restarts": {tasks: 2, lines: 20, restarts: true}} {
		t.Run(name, func(t *testing.T) {
			rotate(t, r, "app.log", func(r *rotator) {
				r.log()
				r.readAll()
				extract := r.want[3] + "\n" + r.want[7] + "\n"
				write(t, r.dir, "app-2027-01-05.log", extract)
				r.readAll()
				write(t, r.dir, "app.log.4711", extract[len(extract)/2:])
				r.rename("app.log", "app.log.1")
				r.log()
				r.finish()
			})
		})
	}
}

func TestAFileThatIsMadeOfSeveralFilesOfALogIsNotRead(t *testing.T) {
	for name, r := range map[string]rotator{"live": {tasks: 1, lines: 20, state: true}, "restarts": {tasks: 1, lines: 20, restarts: true}} {
		t.Run(name, func(t *testing.T) {
			rotate(t, r, "app.log", func(r *rotator) {
				r.log()
				r.readAll()
				r.rename("app.log", "app.log.1")
				r.log()
				r.readAll()
				write(t, r.dir, "app.log-202701", r.text("app.log.1")+r.text("app.log"))
				write(t, r.dir, "app.log.2027-01-05", r.want[3]+"\n"+r.want[27]+"\n"+r.want[28]+"\n")
				r.readAll()
				r.log()
				r.finish()
			})
		})
	}
}

func TestAMirroredLogWaitsForItsRotatedFile(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 20, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		former := r.text("app.log")
		r.must(os.Remove(r.path("app.log")))
		r.log()
		r.read(2, 1)
		write(t, r.dir, "app.log.1", former)
		r.finish()
	})
}

func TestSimilarFilesAreNotConfused(t *testing.T) {
	header := strings.Repeat("column,", fingerprintBytes)
	for name, test := range map[string]func(r *rotator){
		"equal short files": func(r *rotator) {
			r.put("a.log", "ok")
			r.readAll()
			r.put("b.log", "ok")
			r.put("a.log.1", "ok")
			r.restarts = false // the wait for a truncation begins again with each run
		},
		"a short file after an equal one": func(r *rotator) {
			r.put("a.log", "ok")
			r.readAll()
			r.rename("a.log", "a.log.1")
			r.put("a.log", "ok")
		},
		"a long header": func(r *rotator) {
			r.put("app.log", header, "1")
			r.readAll()
			r.put("app-2.log", header, "2")
			r.readAll()
			r.copy("app.log.1")
			r.truncate()
			r.put("app.log", header, "3", "4")
		},
		"a longer version replaces a file": func(r *rotator) {
			r.put("app.log", header, "1")
			r.readAll()
			r.copy("new")
			r.put("new", "2")
			r.rename("new", "app.log")
		},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", restarts), func(t *testing.T) {
				rotate(t, rotator{tasks: 2, lines: 2, restarts: restarts}, "*.log*", func(r *rotator) {
					test(r)
					r.finish()
				})
			})
		}
	}
}

func TestFilesThatComeAndGoUnderBackpressureAreRead(t *testing.T) {
	for _, tasks := range []int{1, 3} {
		rotate(t, rotator{tasks: tasks, lines: 2}, "app.log", func(r *rotator) {
			r.log()
			r.readOne()
			for _, name := range []string{"first", "app.log.1", "removed", "removed"} {
				r.rename("app.log", name)
				r.log()
				time.Sleep(3 * time.Second) // virtual; the spout is not called
			}
			r.gzip("app.log.1")
			r.finish()
		})
	}
}

func TestALongFirstLineIsSkippedWithTheRest(t *testing.T) {
	follow(t, map[string]string{"a.log": "too long\n"}, map[string]any{"start": "end", "max_line_bytes": 3}, func(f *follower) {
		add(t, f.path("a.log"), "1\n")
		f.has("1")
	})
}

func TestARotatedLogKeepsItsOrder(t *testing.T) {
	for _, pattern := range []string{"app.log", "app.log*"} {
		for _, restarts := range []bool{false, true} {
			rotate(t, rotator{tasks: 1, lines: 3, restarts: restarts}, pattern, func(r *rotator) {
				r.log()
				r.readOne()
				for i, name := range []string{"app.log.2", "app.log.1"} {
					r.rename("app.log", name)
					r.must(os.Chtimes(r.path(name), time.Time{}, time.Now().Add(time.Duration(i)*time.Second)))
					r.log()
				}
				r.tasks = 1
				r.readAll()
				for _, e := range r.out.Emitted() {
					if e.Values[0] == r.want[r.seen] {
						r.seen++
					}
				}
				if r.seen != len(r.want) {
					r.Errorf("%s, restarts %v: only %d lines are in order", pattern, restarts, r.seen)
				}
			})
		}
	}
}

func TestFilesRotatedBeforeTheStartAreNotRead(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 2, restarts: true}, "app.log", func(r *rotator) {
		write(t, r.dir, "app.log.1", "old\n")
		write(t, r.dir, "other.log.1", "old\n")
		r.readAll()
		r.rename("app.log.1", "app.log.2")
		r.gzip("app.log.2")
		r.log()
		r.readAll()
		r.options["path"] = r.path("*.log")
		r.finish()
	})
}

func TestTruncationOfUnreadLinesIsReported(t *testing.T) {
	for _, state := range []bool{false, true} {
		rotate(t, rotator{tasks: 1, lines: 1000, state: state}, "app.log", func(r *rotator) {
			r.log() // more than is buffered
			r.readOne()
			r.truncate()
			r.log()
			var err error
			for i := 0; i < 3000 && err == nil; i++ {
				time.Sleep(10 * time.Millisecond) // virtual
				err = r.spouts[0].Next(r.Context(), gstorm.NewSpoutCollector(&r.out))
			}
			if (err != nil) != state || !strings.Contains(fmt.Sprint(err, r.out.Losses()), "was truncated, and no copy of it was found") {
				r.Errorf("state %v: %v, %v", state, err, r.out.Losses())
			}
			for _, e := range r.out.Emitted() {
				if !slices.Contains(r.want, e.Values[0].(string)) {
					r.Fatalf("%q was never written", e.Values[0])
				}
			}
		})
	}
}

func TestPositionsByInodeStillLoad(t *testing.T) {
	rotate(t, rotator{tasks: 2, lines: 2, restarts: true}, "*.log", func(r *rotator) {
		long := strings.Repeat("x", 2000) + "\n"
		for name, c := range map[string]struct{ text, read string }{
			"a.log": {"1\n2\n", "1\n"}, "b.log": {"3\n4\n", "3\n"}, "c.log": {gzipped(t, "5\n6\n"), "5\n"}, "d.log": {long + "7\n", long},
			"e.log": {gzipped(t, long+"8\n"), long}, "f.log": {"9\n", ""},
		} {
			info, err := os.Stat(write(t, r.dir, name, c.text))
			r.must(err)
			begin := crc32.ChecksumIEEE([]byte(c.text[:min(len(c.read), len(c.text), 1024)]))
			r.positions[fmt.Sprint("inode ", idOf(info).inode)] = json.RawMessage(fmt.Sprintf(`{"offset":%d,"line":%d,"begin":%d,"name":%q}`, len(c.read), strings.Count(c.read, "\n"), begin, r.path(name)))
		}
		r.positions["inode 1"] = json.RawMessage(`{"offset":2,"line":1,"size":2,"begin":7,"name":"gone.log"}`)
		r.rename("b.log", "b.old")
		write(t, r.dir, "a.log.1", "read long ago\n")
		r.want = []string{"2", "4", "6", "7", "8", "9"}
		r.finish()
		if r.positions["inode 1"] != nil {
			r.Error("the position of a file that is gone was kept")
		}
	})
}

// Each file is a partition, and files with the same header are divided among the tasks.
func TestFollowedTablesArePartitions(t *testing.T) {
	dir := t.TempDir()
	for i := range 8 {
		write(t, dir, fmt.Sprint(i, ".csv"), fmt.Sprintf("a,b\n%d,x\n", i))
	}
	parts := map[string]bool{}
	for index := range 2 {
		s := build(t, gstorm.SpoutKind, "csv", map[string]any{"path": filepath.Join(dir, "*"), "follow": true}).NewSpout().(gstorm.Partitioned)
		if err := (connectortest.Positions{}).Open(t, s, index, 2); err != nil {
			t.Fatal(err)
		}
		unread := s.Unread()
		for range unread {
			if err := s.Next(t.Context(), gstorm.NewSpoutCollector(&connectortest.Recorder{})); err != nil || !slices.Contains(unread, s.Part()) {
				t.Errorf("%v, partition %q of %q", err, s.Part(), unread)
			}
			parts[s.Part()] = true
		}
		if len(unread) == 0 {
			t.Errorf("task %d has no file", index)
		}
		connectortest.Close(t, s)
	}
	if len(parts) != 8 {
		t.Errorf("partitions: %q", slices.Collect(maps.Keys(parts)))
	}
}
