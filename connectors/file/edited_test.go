package file

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
)

// inEachWay runs a test with short and long files: as a job that runs on, that restarts with follow, and that runs from cron.
func inEachWay(t *testing.T, pattern string, test func(l *life, step func())) {
	for _, way := range []string{"live", "restarts", "cron"} {
		for _, lines := range []int{4, 40} {
			t.Run(fmt.Sprint(way, "/", lines), func(t *testing.T) {
				rotate(t, rotator{tasks: 1, lines: lines, state: true}, pattern, func(r *rotator) {
					r.options["follow"] = way != "cron"
					l := &life{rotator: r, scheme: schemes["logrotate"], clock: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)}
					defer l.kill()
					test(l, func() {
						for range 2 {
							l.run(2*stillPolls, len(l.want)+1)
							time.Sleep(2 * lingering) // virtual
						}
						if l.checkpoint(); way != "live" {
							l.kill()
						}
					})
				})
			})
		}
	}
}

func (l *life) wantEachLineOnce() {
	l.Helper()
	if diff := cmp.Diff(numbers(l.want), numbers(l.got)); diff != "" || l.failed != nil {
		l.Fatalf("%v (-want +got):\n%.900s", l.failed, diff)
	}
}

// wantEditNoticed expects a run that names a file, and a run with --accept-loss that continues.
func (l *life) wantEditNoticed(name string, step func()) {
	l.Helper()
	if step(); !errors.As(l.failed, new(*history.ChangedError)) || !strings.Contains(l.failed.Error(), name) {
		l.Fatalf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
	}
	l.kill()
	spout, task := build(l.T, gstorm.SpoutKind, "lines", l.options).NewSpout(), connectortest.Task(l.T, 0, 1)
	task.Commits, task.Config = true, gstorm.Config{gstorm.AcceptLoss: true}
	l.failed, l.spouts = l.positions.OpenAs(l.T, spout, task), []gstorm.Spout{spout}
	step()
	l.kill()
	l.append()
	step()
	l.wantEachLineOnce()
}

// replace writes a file as sed -i does.
func (l *life) replace(name, text string) {
	write(l.T, l.dir, ".sed", text)
	l.rename(".sed", name)
}

// lineEdits change the lines of a file.
var lineEdits = map[string]func(lines []string){
	"a longer line":   func(lines []string) { lines[len(lines)/2] += " and more" },
	"the same length": func(lines []string) { lines[len(lines)/2] = strings.Repeat("x", 100) },
	"the first line":  func(lines []string) { lines[0] = "x" },
	"all lines": func(lines []string) {
		for i := range lines {
			lines[i] = lines[i][50:]
		}
	},
}

func edited(text string, edit func([]string)) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	edit(lines)
	return strings.Join(lines, "\n") + "\n"
}

func TestAnEditOfARotatedFileIsNoticed(t *testing.T) {
	for name, edit := range lineEdits {
		for _, how := range []string{"replaced", "in place", "compressed"} {
			if name == "the same length" && how == "compressed" { // only its ends are compared
				continue
			}
			t.Run(name+"/"+how, func(t *testing.T) {
				inEachWay(t, "app.log", func(l *life, step func()) {
					l.append()
					step()
					l.rotate()
					text := edited(l.text("app.log.1"), edit)
					if how == "compressed" {
						l.compress()
					}
					step()
					switch how {
					case "replaced":
						l.replace("app.log.1", text)
					case "in place":
						write(l.T, l.dir, "app.log.1", text)
					case "compressed":
						l.replace("app.log.1.gz", gzipped(l.T, text))
					}
					l.wantEditNoticed("app.log.1", step)
				})
			})
		}
	}
}

func TestAnEditOfAllLinesIsNoticedBesideItsBackup(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		text := edited(l.text("app.log"), lineEdits["all lines"])
		l.rename("app.log", "app.log.bak")
		l.replace("app.log", text)
		if step(); l.failed == nil || len(l.got) != len(l.want) {
			l.Errorf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
		}
	})
}

func TestALogThatIsRewrittenInAllLinesIsNotCountedAgain(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		for range 3 {
			l.append()
		}
		step()
		l.replace("app.log", edited(l.text("app.log"), lineEdits["all lines"]))
		if step(); l.failed == nil || len(l.got) != len(l.want) {
			l.Errorf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
		}
	})
}

func TestLinesThatAreDeletedFromARotatedFileAreNoticed(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		for range 8 {
			l.append()
		}
		step()
		l.rotate()
		step()
		lines := strings.SplitAfter(l.text("app.log.1"), "\n")
		shortened := strings.Join(slices.Delete(lines, 12, len(lines)-13), "")
		l.replace("app.log.1", shortened)
		l.touch("app.log.1")
		l.wantEditNoticed("app.log.1", step)
	})
}

func TestAnEditOfARotatedFileIsNoticedAfterTheNextRotation(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		l.rotate()
		step()
		l.replace("app.log.1", edited(l.text("app.log.1"), lineEdits["all lines"]))
		l.rotate()
		l.wantEditNoticed("app.log.2", step)
	})
}

func TestAnEditOfAllRotatedFilesIsNoticedWhileTheLogIsEmpty(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		l.rotate()
		l.rename("app.log.1", "app.log.2")
		l.rename("app.log", "app.log.1")
		write(l.T, l.dir, "app.log", "")
		step()
		for _, name := range []string{"app.log.1", "app.log.2"} {
			l.replace(name, edited(l.text(name), lineEdits["all lines"]))
		}
		l.wantEditNoticed("app.log.", step)
	})
}

func TestAnAcceptedDeletionSkipsNoNewLine(t *testing.T) {
	for deleted, rotates := range map[int]bool{2: false, 15: false, 16: true} {
		inEachWay(t, "app.log", func(l *life, step func()) {
			l.lines = 40
			l.append()
			step()
			l.kill()
			l.append()
			l.replace("app.log", strings.Replace(l.text("app.log"), l.want[deleted]+"\n", "", 1))
			if rotates {
				l.rotate()
			}
			l.wantEditNoticed("app.log", step)
		})
	}
}

func TestADecompressedFileIsNotReadAgain(t *testing.T) {
	for name, keeps := range map[string]bool{"a-1.txt": false, "a-1.txt.1": true} {
		inEachWay(t, "a-1.txt", func(l *life, step func()) {
			l.scheme = scheme{target: func(int) string { return "a-1.txt" }, noLink: true}
			l.append()
			step()
			text := l.text("a-1.txt")
			l.rename("a-1.txt", name)
			l.gzip(name)
			step()
			if l.replace(name, text); !keeps {
				l.must(os.Remove(l.path(name + ".gz")))
			}
			step()
			l.wantEachLineOnce()
		})
	}
}

func TestAnEditOfALogBesideItsBackupIsNoticed(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		l.rename("app.log", "app.log.bak")
		l.replace("app.log", edited(l.text("app.log.bak"), lineEdits["the same length"]))
		step()
		if !errors.As(l.failed, new(*history.ChangedError)) {
			l.Errorf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
		}
	})
}

func TestALogThatIsCopiedFromItsBackupContinues(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		l.rename("app.log", "app.log.bak")
		l.replace("app.log", l.text("app.log.bak"))
		l.append()
		step()
		l.append()
		step()
		l.wantEachLineOnce()
	})
}

func TestAnEditOfAFileFromBeforeTheFirstRunDoesNotMatter(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		write(l.T, l.dir, "app.log.1", "a\nb\n")
		l.append()
		step()
		l.replace("app.log.1", "c\n")
		step()
		l.wantEachLineOnce()
	})
}

// The only rotated file is replaced at each rotation, and that is no edit.
func TestALogMayKeepOnlyOneRotatedFile(t *testing.T) {
	for _, copies := range []bool{false, true} {
		inEachWay(t, "app.log", func(l *life, step func()) {
			l.scheme = scheme{rotated: func(int) string { return "app.log.1" }, copies: copies}
			l.append()
			for range 4 {
				step()
				l.append()
				l.rotate()
			}
			step()
			l.wantEachLineOnce()
		})
	}
}

func TestAnUploadThatReturnsIsNotReadAgain(t *testing.T) {
	for how, restore := range map[string]func(l *life){
		"moved":  func(l *life) { l.rename("archive/a.txt", "a.txt") },
		"copied": func(l *life) { l.replace("a.txt", l.text("archive/a.txt")) },
		"continued": func(l *life) {
			l.put("archive/a.txt", "more")
			l.rename("archive/a.txt", "a.txt")
		},
	} {
		t.Run(how, func(t *testing.T) {
			inEachWay(t, "*.txt", func(l *life, step func()) {
				l.scheme = scheme{target: func(int) string { return "a.txt" }, noLink: true}
				l.append()
				step()
				l.must(os.Mkdir(l.path("archive"), 0o700))
				l.rename("a.txt", "archive/a.txt")
				l.put("b.txt", "b")
				step()
				step()
				restore(l)
				step()
				step()
				l.wantEachLineOnce()
			})
		})
	}
}

func TestARotatedFileThatReturnsIsNotReadAgainAndCanBeRebuilt(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		for range 2 {
			step()
			l.rotate()
		}
		step()
		l.must(os.Mkdir(l.path("archive"), 0o700))
		l.rename("app.log.2", "archive/old")
		l.old = l.old[1:]
		step()
		l.rotate()
		l.rename("archive/old", "app.log.3")
		step()
		l.wantEachLineOnce()
		l.kill()
		if diff := cmp.Diff(numbers(l.want), numbers(l.rebuilt())); diff != "" {
			l.Errorf("a rebuild (-want +got):\n%.900s", diff)
		}
	})
}

func TestAFileMayBeCopiedBackSlowly(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 40, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		text := r.text("app.log")
		r.must(os.Remove(r.path("app.log")))
		r.finish()
		r.must(os.Chtimes(write(t, r.dir, "app.log", text[:2000]), time.Time{}, time.Now()))
		r.read(2, r.lines)
		add(t, r.path("app.log"), text[2000:])
		r.finish()
	})
}

func TestALogMayBeFetchedAgainInPlace(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 40, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		text := r.text("app.log")
		r.must(os.Chtimes(write(t, r.dir, "app.log", text[:2000]), time.Time{}, time.Now()))
		r.read(3*stillPolls, r.lines)
		add(t, r.path("app.log"), text[2000:])
		r.log()
		r.finish()
	})
}

func TestANewLogMayBeginLikeOneThatIsGone(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "app.log", func(r *rotator) {
		for range 3 {
			r.put("app.log", "starting", "ready")
			r.must(os.Chtimes(r.path("app.log"), time.Time{}, time.Now()))
			r.readAll()
			r.must(os.Remove(r.path("app.log")))
			r.finish()
		}
	})
}

func TestTombstonesAreBounded(t *testing.T) {
	f := followed{positions: stored{}}
	for i := range uint32(mostTombstones + 3) {
		f.bury(followedPlace{place: place{Name: "a", Line: 2}, Inode: 1, Key: i, Fingerprint: fingerprint{Length: 1}})
	}
	kept := 0
	for _, position := range f.positions {
		if position != nil {
			kept++
		}
	}
	if kept != mostTombstones || f.forgotten.Lines != 6 {
		t.Errorf("%d tombstones are stored, and %+v is forgotten", kept, f.forgotten)
	}
}

func TestWhatNoRunCanTellIsNamed(t *testing.T) {
	for warning, change := range map[string]func(dir string){
		"has the same content as one that was read": func(dir string) { write(t, dir, "a (1).txt", "1\n2\n") },
		"no rotated file is found": func(dir string) {
			if err := os.Rename(write(t, dir, ".new", ""), dir+"/app.log"); err != nil {
				t.Fatal(err)
			}
		},
	} {
		for _, follow := range []bool{false, true} {
			dir, s := t.TempDir(), stored{}
			write(t, dir, "a.txt", "1\n2\n")
			write(t, dir, "app.log", "")
			for run := range 3 {
				if run == 1 {
					change(dir)
				}
				var log bytes.Buffer
				task := connectortest.Task(t, 0, 1)
				task.Commits, task.Logger = true, slog.New(slog.NewTextHandler(&log, nil))
				spout := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": dir + "/*", "follow": follow}).NewSpout()
				if _, err := s.runAs(t, spout, -1, task); err != nil || strings.Contains(log.String(), warning) != (run == 1) {
					t.Errorf("follow=%t, run %d: %v; the log has %q, and only the second should have %q", follow, run, err, &log, warning)
				}
			}
		}
	}
}

func TestADuplicateThatComesWithItsOriginalIsNamed(t *testing.T) {
	dir, s := t.TempDir(), stored{}
	var log bytes.Buffer
	for run, names := range [][]string{{"a.txt"}, {"b.txt", "b (1).txt"}} {
		for _, name := range names {
			write(t, dir, name, strings.Repeat("line\n", 2+run))
		}
		task := connectortest.Task(t, 0, 1)
		task.Commits, task.Logger = true, slog.New(slog.NewTextHandler(&log, nil))
		if _, err := s.runAs(t, build(t, gstorm.SpoutKind, "lines", map[string]any{"path": dir + "/*"}).NewSpout(), -1, task); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Count(log.String(), "has the same content as one that was read") != 1 {
		t.Errorf("the log has %q", &log)
	}
}

func TestAnUploadThatIsSentAgainBesideItsArchiveIsNotReadAgain(t *testing.T) {
	for _, isCorrected := range []bool{false, true} {
		inEachWay(t, "*.txt", func(l *life, step func()) {
			l.scheme = scheme{target: func(int) string { return "a.txt" }, noLink: true}
			l.append()
			step()
			text := l.text("a.txt")
			l.gzip("a.txt")
			step()
			if isCorrected {
				l.replace("a.txt", edited(text, lineEdits["the same length"]))
				l.wantEditNoticed("a.txt", step)
				return
			}
			l.replace("a.txt", text)
			step()
			step()
			l.wantEachLineOnce()
		})
	}
}

func TestAnUploadThatIsCorrectedInPlaceIsNoticed(t *testing.T) {
	for name, correct := range map[string]func(text string) string{
		"the same length": func(text string) string { return edited(text, lineEdits["the same length"]) },
		"without its last line": func(text string) string {
			return text[:strings.LastIndex(strings.TrimSuffix(text, "\n"), "\n")+1]
		},
	} {
		t.Run(name, func(t *testing.T) {
			inEachWay(t, "*.txt", func(l *life, step func()) {
				l.scheme = scheme{target: func(int) string { return "a.txt" }, noLink: true}
				l.append()
				step()
				write(l.T, l.dir, "a.txt", correct(l.text("a.txt")))
				l.must(os.Chtimes(l.path("a.txt"), time.Now(), time.Now())) // by the virtual clock
				step()
				if !errors.As(l.failed, new(*history.ChangedError)) {
					l.Fatalf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
				}
			})
		})
	}
}

func TestAFileThatChangesAfterItsSpoutHasFinishedIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		dir, task := t.TempDir(), connectortest.Task(t, 0, 1)
		task.Logger = slog.New(slog.NewTextHandler(&log, nil))
		finite := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": write(t, dir, "a.txt", "1\n")}).NewSpout()
		if _, err := (stored{}).runAs(t, finite, -1, task); err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Hour, func() { write(t, dir, "a.txt", "22\n") })
		begin := time.Now()
		finite.(*spout).WatchFinished(t.Context())
		if took := time.Since(begin); took < time.Hour || !strings.Contains(log.String(), "a.txt") {
			t.Errorf("the log has %q after %s", &log, took)
		}
	})
}

func TestACorrectionUnderANewNameIsRead(t *testing.T) {
	inEachWay(t, "*.txt", func(l *life, step func()) {
		l.scheme = scheme{target: func(int) string { return "a.txt" }, noLink: true}
		l.append()
		step()
		l.replace("a_corrected.txt", edited(l.text("a.txt"), lineEdits["the same length"]))
		l.want = append(l.want, l.want...)
		if step(); l.failed != nil || len(l.got) != len(l.want) {
			l.Fatalf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
		}
	})
}

func TestACorrectionIsReadAfterItsOriginalHasGone(t *testing.T) {
	inEachWay(t, "*.txt", func(l *life, step func()) {
		l.scheme = scheme{target: func(int) string { return "a.txt" }, noLink: true}
		l.append()
		step()
		l.replace("a_v2.txt", edited(l.text("a.txt"), lineEdits["the same length"]))
		l.must(os.Mkdir(l.path("archive"), 0o700))
		l.rename("a.txt", "archive/a.txt")
		l.want = append(l.want, l.want...)
		if step(); l.failed != nil || len(l.got) != len(l.want) {
			l.Fatalf("the error is %v, and %d of %d lines have come", l.failed, len(l.got), len(l.want))
		}
	})
}

func TestAnotherLogWithTheInodeOfAFormerFileIsNotRead(t *testing.T) {
	inEachWay(t, "app.log", func(l *life, step func()) {
		l.append()
		step()
		write(l.T, l.dir, "app.log.1", l.text("app.log"))
		l.rename("app.log", "worker.log")
		write(l.T, l.dir, "worker.log", "of another program\n")
		l.append()
		step()
		l.wantEachLineOnce()
	})
}
