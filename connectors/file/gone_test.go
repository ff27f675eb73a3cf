package file

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// quiet lets a run find a file unchanged for long, and stops it.
func (r *rotator) quiet(name string) {
	r.must(os.Chtimes(r.path(name), time.Time{}, time.Now().Add(-lingering)))
	r.readAll()
	r.stop()
}

// startError returns the error of the next start.
func (r *rotator) startError() string {
	spout := build(r.T, gstorm.SpoutKind, "lines", r.options).NewSpout()
	defer connectortest.Close(r.T, spout)
	return fmt.Sprint(r.positions.Open(r.T, spout, 0, 1))
}

func TestAQuietLogThatIsRotatedOutOfReachIsAGap(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.quiet("app.log")
		r.log()
		r.must(os.Mkdir(r.path("old"), 0o700))
		r.rename("app.log", "old/app.log.1")
		r.log()
		if err := r.startError(); !strings.Contains(err, "what followed there is missing") {
			r.Errorf("the error is %s", err)
		}
	})
}

func TestTheTargetOfARemovedLinkIsAGapIfItHasGrown(t *testing.T) {
	for _, grows := range []bool{false, true} {
		rotate(t, rotator{tasks: 1, lines: 3, state: true}, "*.log", func(r *rotator) {
			r.link("app.log", "pods/0.log")
			r.log()
			r.quiet("app.log")
			if grows {
				r.log()
			}
			r.must(os.Remove(r.path("app.log")))
			if err := r.startError(); strings.Contains(err, "what followed there is missing") != grows {
				r.Errorf("the target has grown: %t; the error is %s", grows, err)
			}
		})
	}
}

func TestAFinishedUploadMayBeReplaced(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "orders.txt", func(r *rotator) {
		r.put("orders.txt", "1", "2")
		r.quiet("orders.txt")
		r.put("next", "3")
		r.rename("next", "orders.txt")
		r.finish()
	})
}

func TestALogThatWasReadAndRemovedDuringARunIsNoGap(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		r.must(os.Remove(r.path("app.log")))
		r.log()
		r.readAll()
		r.stop()
		r.finish()
	})
}

func TestAShortLogThatIsReplacedByItsCopyContinues(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		rotate(t, rotator{tasks: 1, lines: 2, state: true, restarts: restarts}, "app.log", func(r *rotator) {
			for range 3 {
				r.log()
				r.copy(".upload")
				r.rename(".upload", "app.log")
				r.readAll()
			}
			r.finish()
		})
	}
}

func TestAShortRotatedFileMayBeReplacedByItsCopy(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 2, restarts: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		r.rename("app.log", "app.log.1")
		r.log()
		r.readAll()
		write(r.T, r.dir, ".upload", r.text("app.log.1"))
		r.rename(".upload", "app.log.1")
		r.finish()
	})
}

func TestAWildcardLeavesOutHiddenFiles(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "*", func(r *rotator) {
		write(r.T, r.dir, ".orders.Xy12Ab", "a part of a line\n")
		r.put("orders", "1")
		r.finish()
	})
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, ".*", func(r *rotator) {
		r.put(".history", "1")
		r.finish()
	})
}

func TestACompressedUploadMayPause(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "*.gz", func(r *rotator) {
		text := gzipped(r.T, "1\n2\n")
		r.want = []string{"1", "2"}
		r.must(os.Chtimes(write(r.T, r.dir, "a.gz", text[:len(text)-4]), time.Time{}, time.Now()))
		r.read(20, 3)
		add(r.T, r.path("a.gz"), text[len(text)-4:])
		r.finish()
	})
}

func TestTheRotatedFileOfANewLogIsRead(t *testing.T) {
	dir, s := t.TempDir(), stored{}
	options := map[string]any{"path": dir + "/*.log"}
	write(t, dir, "app.log", "1\n")
	if _, err := runStored(t, s, options, -1, nil); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "new.log.1", "2\n")
	write(t, dir, "new.log", "3\n")
	if got, err := runStored(t, s, options, -1, nil); fmt.Sprint(got) != fmt.Sprint(emissions("2", "3")) || err != nil {
		t.Errorf("the run has emitted %v: %v", got, err)
	}
}

func TestACompressedLogMayHaveTheInodeOfItsOriginal(t *testing.T) {
	c := newCron(t)
	c.write("app.log", "1\n")
	c.reads("1")
	c.rename("app.log", "app.log.1.gz")
	c.write("app.log.1.gz", gzipped(t, "1\n2\n"))
	c.write("app.log", "3\n")
	c.reads("2 3")
}

func TestARotatedLogMayBeDecompressed(t *testing.T) {
	c := newCron(t)
	c.write("app.log", "1\n")
	c.reads("1")
	c.write("app.log.1.gz", gzipped(t, "1\n2\n"))
	c.write("app.log", "3\n")
	c.reads("2 3")
	c.write("app.log.1", "1\n2\n")
	if err := os.Remove(c.path("app.log.1.gz")); err != nil {
		t.Fatal(err)
	}
	c.reads("")
}

func TestAnEditThatHasStoppedARunIsNotHiddenByARotation(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, state: true}, "app.log", func(r *rotator) {
		r.log()
		r.readAll()
		write(r.T, r.dir, "app.log", strings.Replace(r.text("app.log"), "1\n", "x\n", 1))
		var err error
		for polls := 0; polls < stillPolls && err == nil; polls++ {
			time.Sleep(time.Second) // virtual
			err = r.spouts[0].Next(r.Context(), gstorm.NewSpoutCollector(&r.out))
		}
		if !strings.Contains(fmt.Sprint(err), "has been changed") {
			r.Fatalf("the error of the run is %v", err)
		}
		r.stop()
		r.rename("app.log", "app.log.1")
		r.log()
		if err := r.startError(); !strings.Contains(err, "is missing") {
			r.Errorf("the error of the next start is %s", err)
		}
	})
}

func TestTheDirectoryOfRotatedFilesMayBeEmptyAtFirst(t *testing.T) {
	dir := t.TempDir()
	options := map[string]any{"path": []any{write(t, dir, "app.log", "1\n"), dir + "/old/*"}}
	if got, err := runStored(t, stored{}, options, -1, nil); len(got) != 1 || err != nil {
		t.Errorf("the run has emitted %v: %v", got, err)
	}
}

func TestASmallUploadThatIsArchivedAndSentAgainIsReadOnce(t *testing.T) {
	followWith(t, "lines", map[string]string{"a.txt": "1\n2\n3\n"}, map[string]any{"path": "*.txt"}, func(f *follower) {
		f.has("1", "2", "3")
		if err := os.Rename(f.path("a.txt"), filepath.Join(t.TempDir(), "a.txt")); err != nil {
			f.Fatal(err)
		}
		f.pass(5 * time.Second)
		if err := os.WriteFile(f.path("a.txt"), []byte("1\n2\n3\n4\n"), 0o600); err != nil {
			f.Fatal(err)
		}
		f.has("4")
	})
}
