package file

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// scheme is a way to rotate the log app.log.
type scheme struct {
	target  func(day int) string // the file that is written
	rotated func(day int) string // its next name; nil: it keeps its name
}

func named(format string) func(int) string {
	return func(day int) string { return fmt.Sprintf(format, day+1) }
}

var schemes = map[string]scheme{
	"a date before the extension": {func(int) string { return "app.log" }, named("app-2026-03-%02d.log")},
	"a time before the extension": {func(int) string { return "app.log" }, named("app-2026-03-02T10-%02d-00.000.log")},
	"a container's log":           {func(int) string { return "pods/0.log" }, named("pods/0.log.202603%02d-100000")},
	"a link that moves on":        {target: named("days/web-2026-03-%02d.log")},
	"a link beside its targets":   {target: named("app.log.202603%02d")},
}

func (r *rotator) link(name, target string) {
	r.must(os.MkdirAll(filepath.Dir(r.path(target)), 0o700))
	if target != name {
		_ = os.Remove(r.path(name)) // there is none at first
		r.must(os.Symlink(target, r.path(name)))
	}
}

// live writes, rotates, compresses and reads in a random order.
func (s scheme) live(r *rotator, random *rand.Rand) {
	day := 0
	var plain []string // the rotated files that are not compressed
	r.link("app.log", s.target(day))
	r.log()
	r.readOne()
	for range 25 {
		switch random.IntN(6) {
		case 0, 1:
			name := s.target(day)
			if s.rotated != nil {
				name = s.rotated(day)
				r.rename(s.target(day), name)
			}
			day, plain = day+1, append(plain, name)
			r.link("app.log", s.target(day))
			r.log()
		case 2:
			if len(plain) > 0 {
				r.gzip(plain[0])
				plain = plain[1:]
			}
		case 3:
			r.log()
		case 4:
			r.readOne()
		case 5:
			r.readAll()
		}
	}
}

func TestEachLineComesOnceInARandomLifeOfALog(t *testing.T) {
	cases.Heavy(t)
	for name, s := range schemes {
		for mode, r := range map[string]rotator{
			"short": {tasks: 1, lines: 2, state: true}, "long": {tasks: 3, lines: 20},
			"short with restarts": {tasks: 2, lines: 2, restarts: true}, "long with restarts": {tasks: 1, lines: 20, restarts: true},
		} {
			for seed := range uint64(4) {
				t.Run(fmt.Sprint(name, "/", mode, "/", seed), func(t *testing.T) {
					rotate(t, r, "app.log", func(r *rotator) {
						s.live(r, rand.New(rand.NewPCG(seed, 0)))
						for range 5 {
							r.readAll()
						}
						r.finish()
					})
				})
			}
		}
	}
}

func TestALinkedLogKeepsItsOrder(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, restarts: true}, "app.log", func(r *rotator) {
		r.link("app.log", "pods/0.log")
		r.log()
		r.readOne()
		r.rename("pods/0.log", "pods/0.log.1")
		r.log()
		r.tasks = 1
		r.readAll()
		var got []string
		for _, e := range r.out.Emitted() {
			got = append(got, e.Values[0].(string))
		}
		if !slices.Equal(got, r.want) {
			r.Errorf("the lines came as %.3q", got)
		}
	})
}

func TestALinkMayLeadNowhereAfterARotation(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, restarts: true}, "app.log", func(r *rotator) {
		r.link("app.log", "pods/0.log")
		r.log()
		r.readOne()
		r.rename("pods/0.log", "pods/any name")
		r.finish()
	})
}

func TestALinkThatHasPassedUnknownFilesIsAGap(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 3, restarts: true}, "app.log", func(r *rotator) {
		r.link("app.log", "pods/0.log")
		r.log()
		r.readOne()
		for _, target := range []string{"pods/1.log", "pods/2.log"} {
			r.link("app.log", target)
			r.log()
		}
		spout := build(r.T, gstorm.SpoutKind, "lines", r.options).NewSpout()
		defer connectortest.Close(r.T, spout)
		if err := r.positions.Open(r.T, spout, 0, 1); err == nil || !strings.Contains(err.Error(), "is missing") {
			r.Errorf("the lines of 1.log are skipped with the error %v", err)
		}
	})
}

func TestOtherFilesAreNotTakenForRotatedOnes(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 2, restarts: true}, "app.log", func(r *rotator) {
		r.options["path"] = []string{r.path("app.log"), r.path("picked-*")}
		r.link("picked-20260305.log", "days/web-20260305.log")
		r.put("picked-20260305.log", "picked")
		r.log()
		r.readAll()
		for _, name := range []string{"app-8080.log", "app-2.log", "app-2026-03-02.txt", "days/web-20260304.log", "days/web-20260306.log"} {
			write(t, r.dir, name, name+"\n")
		}
		r.finish()
	})
}

// 0.4 forgot a file once it was rotated to such a name, so it must not count as new.
func TestFilesThatAnEarlierVersionHasForgottenAreNotReadAgain(t *testing.T) {
	rotate(t, rotator{tasks: 1, lines: 2, restarts: true}, "app.log", func(r *rotator) {
		r.link("app.log", "pods/0.log")
		r.log()
		r.readOne()
		r.positions[pathsPosition], _ = json.Marshal([]string{r.path("app.log")})
		write(t, r.dir, "pods/0.log.2", "read long ago\n")
		write(t, r.dir, "app-2026-03-02.log", "read long ago too\n")
		r.rename("pods/0.log", "pods/0.log.1")
		r.log()
		r.finish()
	})
}
