package file

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// scheme is a way to rotate the log app.log.
type scheme struct {
	target  func(day int) string // the file that is written; nil: app.log
	rotated func(day int) string // its next name; nil: it keeps its name
	shifts  bool                 // rotated is called with a file's age instead, so each rotation renames all files
	copies  bool                 // copytruncate
	noLink  bool                 // app.log is the first target, and no link to the others
}

func named(format string) func(int) string {
	return func(day int) string { return fmt.Sprintf(format, day+1) }
}

// dated returns names whose dates pass the end of a year.
func dated(layout string) func(int) string {
	return func(day int) string { return time.Date(2026, 12, 29+day, 0, 0, 0, 0, time.UTC).Format(layout) }
}

func serilog(day int) string {
	if day == 0 {
		return "app.log"
	}
	return fmt.Sprintf("app_%03d.log", day)
}

func winstonDaily(file int) string {
	const filesInDay = 12
	name := dated("days/web-2006-01-02.log")(file / filesInDay)
	if file%filesInDay == 0 {
		return name
	}
	return fmt.Sprintf("%s.%d", name, file%filesInDay)
}

var schemes = map[string]scheme{
	"logrotate":                    {rotated: named("app.log.%d"), shifts: true},
	"copytruncate":                 {rotated: named("app.log.%d"), shifts: true, copies: true},
	"a date before the extension":  {rotated: dated("app-2006-01-02.log")},
	"a time before the extension":  {rotated: named("app-2026-03-02T10-%02d-00.000.log")},
	"numbers that shift":           {rotated: named("app.%d.log"), shifts: true},
	"numbers that count up":        {rotated: named("app-%d.log")},
	"winston":                      {rotated: named("app%d.log"), shifts: true},
	"pm2":                          {rotated: named("app__2026-03-02_10-%02d-00.log"), copies: true},
	"rotating-file-stream":         {rotated: dated("20060102-1504-01-app.log")},
	"Serilog":                      {target: serilog, noLink: true},
	"a container's log":            {target: func(int) string { return "pods/0.log" }, rotated: named("pods/0.log.202603%02d-100000")},
	"a container that restarts":    {target: func(day int) string { return fmt.Sprintf("pods/%d.log", day+7) }},
	"a link that moves on":         {target: dated("days/web-2006-01-02.log")},
	"a link to dates with numbers": {target: winstonDaily},
	"a link beside its targets":    {target: dated("app.log.20060102")},
	"a directory for each day":     {target: dated("logs/2006/01/02/app.log")},
	"names that are dates":         {target: dated("days/2006-01-02.log")},
}

// life is a log that is written and rotated, and a job with checkpoints that reads it.
type life struct {
	*rotator
	scheme
	edits   bool // each run has the other value of the option follow
	day     int
	clock   time.Time // of the files
	old     []oldFile // oldest first
	first   int       // index in want of the current file's first line
	got     []string  // what a transactional sink would have after the next checkpoint
	stored  int       // how many of these the last checkpoint has
	removed bool
	failed  error
}

type oldFile struct{ name, extension, firstLine string }

func (l *life) current() string {
	if l.target == nil {
		return "app.log"
	}
	return l.target(l.day)
}

func (l *life) touch(name string) {
	l.clock = l.clock.Add(time.Second)
	l.must(os.Chtimes(l.path(name), time.Time{}, l.clock))
}

func (l *life) append() {
	if !l.noLink {
		l.link("app.log", l.current())
	}
	for range l.lines {
		l.put(l.current(), fmt.Sprintf("%0100d", len(l.want)))
	}
	l.touch(l.current())
}

func (l *life) rotate() {
	name := l.current()
	if l.shifts {
		for i, f := range l.old {
			l.old[i].name = l.rotated(len(l.old) - i)
			l.rename(f.name+f.extension, l.old[i].name+f.extension)
		}
		name = l.rotated(0)
	} else if l.rotated != nil {
		name = l.rotated(l.day)
	}
	if l.copies {
		l.copy(name)
		l.touch(name)
		l.truncate()
	} else if name != l.current() {
		l.rename(l.current(), name)
	}
	l.day, l.old, l.first = l.day+1, append(l.old, oldFile{name: name, firstLine: l.want[l.first]}), len(l.want)
	l.append()
}

// compress compresses the oldest file that is not, which gives it a later time than newer files.
func (l *life) compress() {
	if i := slices.IndexFunc(l.old, func(f oldFile) bool { return f.extension == "" }); i >= 0 && !l.noLink {
		l.gzip(l.old[i].name)
		l.old[i].extension = ".gz"
		l.touch(l.old[i].name + ".gz")
	}
}

// expire removes the oldest file, if a checkpoint knows it.
func (l *life) expire() {
	if len(l.old) > 0 && !l.noLink && slices.Contains(l.got[:l.stored], l.old[0].firstLine) {
		l.must(os.Remove(l.path(l.old[0].name + l.old[0].extension)))
		l.old, l.removed = l.old[1:], true
	}
}

// begin starts the job, unless it runs. As in the host, a first run takes a checkpoint before it emits.
func (l *life) begin() {
	isFirst := len(l.positions) == 0
	if l.edits && len(l.spouts) == 0 {
		l.options["follow"] = l.options["follow"] == false
	}
	for i := len(l.spouts); i < l.tasks && l.failed == nil; i++ {
		s := build(l.T, gstorm.SpoutKind, "lines", l.options).NewSpout()
		task := connectortest.Task(l.T, i, l.tasks)
		task.Commits = l.state
		l.failed, l.spouts = l.positions.OpenAs(l.T, s, task), append(l.spouts, s)
	}
	if isFirst && l.spouts[0].(interface{ StoresStart() bool }).StoresStart() {
		l.checkpoint()
	}
}

// run calls each task some times in each of several polls.
func (l *life) run(polls, calls int) {
	l.begin()
	var out connectortest.Recorder
	for range polls {
		time.Sleep(time.Second) // virtual
		for _, s := range l.spouts {
			for call := 0; call < calls && l.failed == nil; call++ {
				if err := s.Next(l.Context(), gstorm.NewSpoutCollector(&out)); !errors.Is(err, gstorm.ErrFinished) {
					l.failed = err
				}
			}
		}
	}
	for _, e := range out.Emitted() {
		l.got = append(l.got, e.Values[0].(string))
	}
}

func (l *life) checkpoint() {
	if l.failed != nil || !l.state {
		return
	}
	for _, s := range l.spouts {
		l.positions.Add(l.T, s)
	}
	l.stored = len(l.got)
}

// kill ends the job without a checkpoint. A job without state runs on.
func (l *life) kill() {
	if !l.state {
		return
	}
	for _, s := range l.spouts {
		connectortest.Close(l.T, s)
	}
	l.spouts, l.got = nil, l.got[:l.stored]
}

// live changes the files and runs the job in a random order. It ends with a run that reads all, or with the first error.
func (l *life) live(random *rand.Rand) {
	l.append()
	l.run(1, 1)
	l.kill() // before any checkpoint with a line
	for step := 0; step < 40 && l.failed == nil; step++ {
		switch n := random.IntN(20); {
		case n < 6:
			l.rotate()
		case n < 9:
			l.compress()
		case n < 11:
			l.append()
		case n < 12:
			l.expire()
		case n < 14:
			l.kill()
		default:
			l.run(1+random.IntN(2*stillPolls), 1+random.IntN(l.lines))
			if n < 19 {
				l.checkpoint()
			}
			if l.options["follow"] == false || n < 16 {
				l.kill()
			}
		}
	}
	if l.failed == nil {
		l.run(3*stillPolls, len(l.want))
		l.checkpoint()
	}
	l.kill()
}

// rebuilt returns the lines of a replay up to the last checkpoint.
func (l *life) rebuilt() []string {
	spout := build(l.T, gstorm.SpoutKind, "lines", l.options).NewSpout()
	return stored{}.take(l.T, replayOf(l.T, spout, stored(maps.Clone(l.positions))), -1)
}

// Each line comes once, and with one task in its order, or the run names a file that is gone.
func TestEachLineComesOnceInARandomLifeOfALog(t *testing.T) {
	cases.Heavy(t)
	for name, s := range schemes {
		for seed := range uint64(15) {
			mode := []string{"follow", "cron", "follow is edited", "no state"}[seed%4]
			r, pattern := rotator{tasks: 1 + int(seed&8)/4, lines: 2 + 10*int(seed/4%2), state: mode != "no state"}, "app.log"
			if s.target == nil {
				pattern = []string{"app.log", "app*", "*.log"}[seed%3]
			}
			t.Run(fmt.Sprint(name, "/", mode, "/", seed), func(t *testing.T) {
				rotate(t, r, pattern, func(r *rotator) {
					r.options["follow"] = mode != "cron"
					l := &life{rotator: r, scheme: s, clock: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), edits: mode == "follow is edited"}
					l.live(rand.New(rand.NewPCG(seed, 0)))
					l.check()
				})
			})
		}
	}
}

func (l *life) check() {
	if l.tasks > 1 {
		slices.Sort(l.got)
	}
	if l.failed != nil {
		namesAFile := strings.Contains(l.failed.Error(), l.dir) && strings.Contains(l.failed.Error(), "is missing")
		if repeats := len(slices.Compact(slices.Clone(l.got))) < len(l.got); !l.removed || !namesAFile || repeats {
			l.Errorf("a line came twice: %t; %v", repeats, l.failed)
		}
		return
	}
	if diff := cmp.Diff(numbers(l.want), numbers(l.got)); diff != "" {
		l.Fatalf("(-want +got):\n%.900s", diff)
	}
	if l.removed || !l.state {
		return
	}
	if diff := cmp.Diff(numbers(l.want), numbers(l.rebuilt())); diff != "" {
		l.Errorf("a rebuild (-want +got):\n%.900s", diff)
	}
}

// numbers shortens lines for a message.
func numbers(lines []string) (short []string) {
	for _, line := range lines {
		short = append(short, strings.TrimLeft(line, "0"))
	}
	return short
}
