package file

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func TestARotatedFileThatMayNotBeReadIsAGapIfItIsNew(t *testing.T) {
	for name, c := range map[string]struct {
		age   time.Duration
		isGap bool
	}{"new": {-time.Minute, true}, "old": {time.Hour, false}} {
		t.Run(name, func(t *testing.T) {
			rotate(t, rotator{tasks: 1, lines: 2, state: true}, "app.log", func(r *rotator) {
				r.log()
				r.readAll()
				r.stop()
				known, err := os.Stat(r.path("app.log"))
				r.must(err)
				r.rename("app.log", "app.log.2")
				r.put("app.log.1", "denied")
				r.must(os.Chtimes(r.path("app.log.1"), time.Time{}, known.ModTime().Add(-c.age)))
				r.log()
				for name, mode := range map[string]os.FileMode{"..": 0o755, ".": 0o755, "app.log": 0o644, "app.log.1": 0, "app.log.2": 0o644} {
					r.must(os.Chmod(filepath.Join(r.dir, name), mode))
				}
				if os.Getuid() == 0 { // root may read all, so this thread becomes another user for files
					runtime.LockOSThread()
					r.must(syscall.Setfsuid(65534))
					defer func() { r.must(syscall.Setfsuid(0)); runtime.UnlockOSThread() }()
				}
				s, task := build(t, gstorm.SpoutKind, "lines", r.options).NewSpout(), connectortest.Task(t, 0, 1)
				task.Commits = true
				err = r.positions.OpenAs(r.T, s, task)
				connectortest.Close(r.T, s)
				if isGap := err != nil && strings.Contains(err.Error(), "app.log.1"); isGap != c.isGap || !isGap && err != nil {
					r.Errorf("the start gives %v", err)
				}
			})
		})
	}
}
