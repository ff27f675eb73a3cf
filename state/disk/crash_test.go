package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

var histories = flag.Int("histories", 10_000, "how many random histories the model goes through")

var (
	errCrash = errors.New("the machine is off")
	errSync  = errors.New("input/output error")
)

// machine is a folder in memory. It can crash in each operation, and forgets then what was not synced, or a part of it.
type machine struct {
	random *rand.Rand
	files  map[string]*memory
	synced map[string]*memory // the names that are there after a crash
	steps  int                // until the crash
	room   int                // bytes until the disk is full
	faults bool               // syncing fails sometimes
}

type memory struct {
	on           *machine
	data, synced []byte
}

func newMachine(random *rand.Rand) *machine {
	return &machine{random: random, files: map[string]*memory{}, synced: map[string]*memory{}}
}

func (m *machine) step() error {
	if m.steps--; m.steps < 0 {
		return errCrash
	}
	return nil
}

// fault fails sometimes.
func (m *machine) fault() error {
	if m.faults && m.random.IntN(20) == 0 {
		return errSync
	}
	return nil
}

// reboot returns the machine as it is after a crash.
func (m *machine) reboot() *machine {
	next := newMachine(m.random)
	for name, file := range m.synced {
		if m.files[name] == file || m.random.IntN(2) == 0 {
			next.files[name] = &memory{on: next, data: file.afterCrash()}
		}
	}
	for name, file := range m.files {
		if next.files[name] == nil && m.random.IntN(2) == 0 {
			next.files[name] = &memory{on: next, data: file.afterCrash()}
		}
	}
	for _, file := range next.files {
		file.synced = bytes.Clone(file.data)
	}
	next.synced = maps.Clone(next.files)
	return next
}

// afterCrash returns what is left of a file: it ends anywhere in what was not synced, and parts of that are zeros.
func (f *memory) afterCrash() []byte {
	r := f.on.random
	if len(f.data) == len(f.synced) { // it was overwritten in place
		left := bytes.Clone(f.synced)
		copy(left, f.data[:min(len(left), r.IntN(2*len(left)+1))])
		return left
	}
	same := 0
	isFormat := func() bool { return same == len(firstWord) } // it is overwritten in place, which cuts nothing after it
	for same < min(len(f.data), len(f.synced)) && (f.data[same] == f.synced[same] || isFormat()) {
		same++
	}
	from := f.data
	if r.IntN(4) == 0 {
		from = f.synced
	}
	left := bytes.Clone(from[:same+r.IntN(len(from)-same+1)])
	if r.IntN(4) == 0 && len(left) > same {
		begin := same + r.IntN(len(left)-same)
		clear(left[begin : begin+r.IntN(len(left)-begin+1)])
	}
	return left
}

func (m *machine) path(name string) string { return name }
func (m *machine) close() error            { return nil }

func (m *machine) scratch() (file, error) { return &memory{on: m}, m.step() }

func (m *machine) names() (names []string, err error) {
	for name := range m.files {
		names = append(names, name)
	}
	return names, m.step()
}

func (m *machine) open(name string) (file, error) {
	if m.files[name] == nil {
		return nil, fs.ErrNotExist
	}
	return m.files[name], m.step()
}

func (m *machine) create(name string) (file, error) {
	if err := m.step(); err != nil {
		return nil, err
	}
	m.files[name] = &memory{on: m}
	return m.files[name], nil
}

func (m *machine) rename(from, to string) error {
	if err := m.step(); err != nil {
		return err
	}
	m.files[to] = m.files[from]
	delete(m.files, from)
	return nil
}

func (m *machine) holds(string, file) error { return nil }

func (m *machine) sync() error {
	if err := errors.Join(m.step(), m.fault()); err != nil {
		return err
	}
	m.synced = maps.Clone(m.files)
	return nil
}

func (m *machine) remove(name string) error {
	if err := m.step(); err != nil {
		return err
	}
	if m.files[name] == nil {
		return fs.ErrNotExist
	}
	delete(m.files, name)
	return nil
}

func (f *memory) ReadAt(to []byte, at int64) (int, error) {
	if at >= int64(len(f.data)) {
		return 0, io.EOF
	}
	n := copy(to, f.data[at:])
	if n < len(to) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memory) WriteAt(text []byte, at int64) (int, error) {
	crashed := f.on.step()
	allocated := min(len(text), max(0, len(f.data)-int(at)))
	n := min(len(text), allocated+f.on.room)
	f.on.room -= n - allocated
	if missing := int(at) + n - len(f.data); missing > 0 {
		f.data = append(f.data, make([]byte, missing)...)
	}
	copy(f.data[at:], text[:n])
	if n < len(text) {
		return n, syscall.ENOSPC
	}
	return n, crashed
}

func (f *memory) Truncate(size int64) error {
	if err := f.on.step(); err != nil {
		return err
	}
	f.data = append(f.data, make([]byte, max(0, int(size)-len(f.data)))...)[:size:size]
	return nil
}

func (f *memory) Sync() error {
	if err := errors.Join(f.on.step(), f.on.fault()); err != nil {
		return err
	}
	f.synced = bytes.Clone(f.data)
	return nil
}

func (f *memory) Size() (int64, error) { return int64(len(f.data)), nil }
func (f *memory) Close() error         { return nil }

// history is what the state may be. The state of a commit that has failed may be there after a crash.
type history struct {
	last     snapshot
	possible []snapshot
}

type snapshot struct {
	number uint64
	values map[string]string
}

func name(c *state.Change) string {
	return c.Component + " " + c.State + " " + c.Key
}

// TestNoCommitIsLost lives through histories with commits, crashes at any moment, full and faulty disks, and bases and tables that are made meanwhile.
// Every time the state must be that of the last commit that has returned nil, or of one that was tried after it.
func TestNoCommitIsLost(t *testing.T) {
	for seed := range seed.Range(cases.Of(*histories)) {
		if live(t, rand.New(rand.NewPCG(uint64(seed), 1))); t.Failed() {
			t.Fatalf("that was history %d", seed)
		}
	}
}

func live(t *testing.T, random *rand.Rand) {
	m := newMachine(random)
	h := history{last: snapshot{values: map[string]string{}}}
	for range 4 {
		m.steps, m.room, m.faults = random.IntN(250), 1<<30, random.IntN(3) == 0
		if random.IntN(3) == 0 {
			m.room = random.IntN(6000)
		}
		work(t, m, &h)
		m = m.reboot()
	}
	m.steps, m.room = 1<<30, 1<<30
	s, err := open(m, "t")
	if err != nil {
		t.Error(err)
		return
	}
	check(t, s, &h)
}

// work opens the store and uses it until the machine crashes, or for some time.
func work(t *testing.T, m *machine, h *history) {
	s, err := open(m, "t")
	if err != nil {
		if m.steps >= 0 && m.room > 0 && !errors.Is(err, errSync) {
			t.Errorf("Open: %v", err)
		}
		return
	}
	var jobs []func()
	s.few = uint64(m.random.IntN(3))
	s.small, s.start = int64(m.random.IntN(300)), func(job func()) { jobs = append(jobs, job) }
	run := func() {
		for _, job := range jobs {
			job()
		}
		jobs = nil
	}
	*h = history{last: check(t, s, h)}
	sorts := m.random.IntN(3) > 0
	if sorts {
		s.large, s.sortedLog, s.smallSection, s.leastMemory = m.random.Int64N(400), m.random.Int64N(600), 0, 1+m.random.Int64N(2000)
		checkSections(t, s, h.last.values)
	}
	for range m.random.IntN(40) {
		switch m.random.IntN(8) {
		case 0:
			run()
		case 1:
			run()
			if found := check(t, s, h); sorts && h.possible == nil {
				checkSections(t, s, found.values)
			}
		case 2:
			m.room += m.random.IntN(2000)
		default:
			commit(m.random, s, h)
		}
	}
	run()
	if err := s.Close(); err != nil && m.steps >= 0 && !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, errSync) {
		t.Errorf("Close: %v", err)
	}
}

func commit(random *rand.Rand, s *Store, h *history) {
	next := snapshot{h.last.number + 1 + uint64(random.IntN(2)), maps.Clone(h.last.values)}
	for _, tried := range h.possible {
		next.number = max(next.number, tried.number)
	}
	var changes []state.Change
	for range random.IntN(6) {
		c := state.Change{Component: []string{"a", "b"}[random.IntN(2)], State: []string{"", "n"}[random.IntN(2)], Key: strconv.Itoa(random.IntN(12))}
		if random.IntN(4) > 0 {
			c.Value = json.RawMessage(strconv.Itoa(random.IntN(1000)) + strings.Repeat("0", random.IntN(60)))
		}
		if random.IntN(2) == 0 {
			c = randomOfQuery(random)
		}
		changes = append(changes, c)
		if delete(next.values, name(&c)); c.Value != nil {
			next.values[name(&c)] = string(c.Value)
		}
	}
	if s.Commit(next.number, changes) == nil {
		h.last, h.possible = next, nil
	} else {
		h.possible = append(h.possible, next)
	}
}

// check compares the state with the history, and returns the commit that it is of.
func check(t *testing.T, s *Store, h *history) snapshot {
	t.Helper()
	found := map[string]string{}
	number, err := s.Load(func(c *state.Change) error {
		if _, twice := found[name(c)]; twice {
			t.Errorf("%s is there twice", name(c))
		}
		found[name(c)] = string(c.Value)
		return nil
	})
	if err != nil {
		t.Errorf("Load: %v", err)
	}
	for _, may := range append(h.possible, h.last) {
		if may.number == number && maps.Equal(may.values, found) {
			return may
		}
	}
	t.Errorf("commit %d with %v, want commit %d with %v, or one of %v", number, found, h.last.number, h.last.values, h.possible)
	return snapshot{}
}
