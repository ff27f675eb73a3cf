// Command spill measures a bolt in Go whose state is larger than its memory budget. The spout emits each key once, and then random keys. The bolt
// counts them, and keeps a random string for each. A second run with the same -state measures the restore, and continues.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime/pprof"
	"strconv"
	"syscall"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/lsm"
	"github.com/gstorm/gstorm/internal/sys/gcfloor"
	"github.com/gstorm/gstorm/internal/sys/memlimit"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

var (
	budget  = flag.Int64("budget", 100, "the memory budget in `MB`")
	keys    = flag.Uint64("keys", 1_000_000, "number of keys")
	size    = flag.Int("size", 200, "`BYTES` of each value's string")
	updates = flag.Uint64("updates", 1_000_000, "number of tuples with random keys")
	skewed  = flag.Bool("skewed", false, "draw the keys from a Zipf distribution with exponent 1.1, not uniformly")
	whole   = flag.Bool("whole", false, "restore the whole state, as one of several workers does")
	dir     = flag.String("state", "", "the `DIRECTORY` of the checkpoints; required")
	asJSON  = flag.Bool("json", false, "print a line of JSON for each phase")
	table   = flag.String("table", "", "only print the medians of the lines of -json in `FILE`")
	profile = flag.String("cpuprofile", "", "write a CPU profile to `FILE`")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "spill:", err)
		os.Exit(1)
	}
}

func run() error {
	if *table != "" {
		return printTable(*table)
	}
	if *dir == "" {
		return errors.New("-state is missing")
	}
	if *profile != "" {
		file, err := os.Create(*profile)
		if err != nil {
			return err
		}
		if err := pprof.StartCPUProfile(file); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	gcfloor.Set(gcfloor.Host)
	source, startName := &numbers{phase: beginPhase()}, nameOfStart()
	store, err := disk.Open(*dir, "spill")
	if err != nil {
		return err
	}
	b := gstorm.NewBuilder("spill")
	b.Spout("numbers", func() gstorm.Spout { return source }).Output("default", "key")
	b.BoltFunc("count", count).State(counted).From("numbers", "", gstorm.FieldsGrouping, "key")
	p, err := plan.Build(b.Topology(), "", nil)
	if err != nil {
		return errors.Join(err, store.Close())
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.Default(), Commits: inPlace{store}, Spill: &spill.Options{Budget: *budget << 20, Open: open}})
	if err == nil {
		source.phase.end(startName, 0)
		err = w.Run(context.Background())
		source.phase.end(nameOfUpdates(), *updates)
	}
	if err := errors.Join(err, store.Close()); err != nil {
		return err
	}
	return check(source.emitted)
}

// nameOfStart returns the name of the first phase; "": there is no state to restore.
func nameOfStart() string {
	switch {
	case !disk.Has(*dir):
		return ""
	case *whole:
		return "a restart that restores all state"
	}
	return "a restart that reads in place"
}

// nameOfUpdates returns the name of the last phase; "": it is too short to measure.
func nameOfUpdates() string {
	switch {
	case *updates <= 1:
		return ""
	case *skewed:
		return "updates of keys with a Zipf distribution"
	}
	return "updates of uniform keys"
}

// inPlace sorts the state and reads it in place, as gstorm run does. It implements host.Commits and checkpoint.InPlaceStore.
type inPlace struct{ *disk.Store }

// LoadInPlace leaves the counts in their files.
func (s inPlace) LoadInPlace(f func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	const sortingShare = 8
	isCounted := func(s *spill.Section) bool { return s.State == counted.Name && !*whole }
	return s.LoadSections(disk.InPlace{Selects: isCounted, Memory: *budget << 20 / sortingShare, Section: section}, f)
}

func open(memory int64) (spill.Store, error) {
	memlimit.CollectEarly() // as a worker does
	return lsm.Open(*dir, memory)
}

// check compares the stored counts with the number of tuples.
func check(emitted uint64) error {
	var sum, bytes uint64
	_, _, err := disk.Read(*dir, func(c *state.Change) (err error) {
		if c.State == counted.Name {
			n, err := strconv.ParseUint(string(c.Value[len(`{"N":`):len(c.Value)-len(`,"Text":""}`)-*size]), 10, 64)
			sum, bytes = sum+n, bytes+uint64(len(c.Key)+len(c.Value))
			return err
		}
		return nil
	})
	if err == nil && sum != emitted {
		return fmt.Errorf("the state has counted %d tuples of %d", sum, emitted)
	}
	fmt.Fprintf(os.Stderr, "state: %d MB of keys and values\n", bytes>>20)
	return err
}

type value struct {
	N    int
	Text string
}

var counted = gstorm.State[value]{Name: "counted"}

func count(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
	v := counted.Get(out)
	if v.N++; v.N == 1 {
		text := make([]byte, *size)
		for i, bits := 0, uint64(0); i < len(text); i, bits = i+1, bits>>5 {
			if i%12 == 0 {
				bits = rand.Uint64()
			}
			text[i] = "abcdefghijklmnopqrstuvwxyz012345"[bits%32]
		}
		v.Text = string(text)
	}
	counted.Set(out, v)
	return nil
}

// numbers is the spout.
type numbers struct {
	emitted, last uint64
	zipf          *rand.Zipf
	phase         *phase
}

// Next implements gstorm.Spout.
func (n *numbers) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if n.zipf == nil {
		n.zipf, n.last = rand.NewZipf(rand.New(rand.NewPCG(1, n.emitted)), 1.1, 1, *keys-1), max(n.emitted, *keys)+*updates
	}
	key := n.emitted
	switch {
	case n.emitted == n.last:
		return gstorm.ErrFinished
	case n.emitted < *keys:
	case *skewed:
		key = n.zipf.Uint64()
	default:
		key = rand.N(*keys)
	}
	out.Emit(strconv.FormatUint(key*0x9e3779b97f4a7c15, 36)) // so that keys do not arrive in their order
	if n.emitted++; n.emitted == *keys {
		n.phase.end("new keys", *keys)
	}
	return nil
}

// Positions implements gstorm.Positioned.
func (n *numbers) Positions() (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"emitted": strconv.AppendUint(nil, n.emitted, 10)}, nil
}

// Seek implements gstorm.Positioned.
func (n *numbers) Seek(at map[string]json.RawMessage) error {
	return json.Unmarshal(at["emitted"], &n.emitted)
}

// phase is a part of the run that is measured.
type phase struct {
	began time.Time
	usage syscall.Rusage
}

func beginPhase() *phase {
	p := &phase{began: time.Now()}
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &p.usage) // it only fails for invalid arguments
	return p
}

// end prints the figures of a phase with a name, and begins the next phase. The peak is that of the process so far, in the unit of Linux.
func (p *phase) end(name string, tuples uint64) {
	next := beginPhase()
	cpu := time.Duration(next.usage.Utime.Nano() + next.usage.Stime.Nano() - p.usage.Utime.Nano() - p.usage.Stime.Nano())
	if name != "" {
		measurement{name, tuples, next.began.Sub(p.began).Seconds(), cpu.Seconds(), float64(next.usage.Maxrss >> 10)}.print()
	}
	*p = *next
}
