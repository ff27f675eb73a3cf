package randomjobs

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
)

// row is a record of a source. Times are in milliseconds.
type row struct {
	id   int
	at   int64
	k, v any
	mark int64 // the watermark of its partition
}

var fields = []string{"id", "at", "k", "v"}

func (r row) values() []any { return []any{r.id, r.at, r.k, r.v} }

const badValue = "n/a"

// awkwardKeys are all different, although some are equal as float64 or as text.
var awkwardKeys = []any{
	nil, "", "ann", "ü\"\n", "7", json.Number("7"), true, json.Number("0.5"),
	json.Number("9007199254740992"), json.Number("9007199254740993"), json.Number("18446744073709551614"), json.Number("18446744073709551615"),
	json.Number("18446744073709552000"), json.Number("340282366920938463463374607431768211450"),
}

// start is some hours before summer time ends in Berlin, and before the virtual clock starts.
var start = time.Date(1999, 10, 30, 12, 0, 0, 0, time.UTC).UnixMilli()

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// shape is what the data of a job are like.
type shape struct {
	Step     int64 // the unit of all times
	Lag      int64
	Disorder int64 // how much older than the one before a row can be
	Bad      bool  // some values are badValue
	ByKey    bool  // a key is in one partition
}

// partitions returns the rows of a source. Their ids start behind first.
func (s shape) partitions(r *rand.Rand, first int) [][]row {
	parts := make([][]row, 1+r.IntN(3))
	keys := r.Perm(len(awkwardKeys))[:1+r.IntN(len(awkwardKeys))]
	now := start
	for id := range r.IntN(pick(r, 5, 100, 400)) {
		now += s.Step * int64(pick(r, 0, 0, 1, 1, 1, 2, 3, 15))
		key, p := pick(r, keys...), r.IntN(len(parts))
		if s.ByKey {
			p = key % len(parts)
		}
		next := row{id: first + id + 1, at: now, k: awkwardKeys[key], v: r.IntN(10)}
		switch r.IntN(20) {
		case 0:
			next.v = nil
		case 1:
			if s.Bad {
				next.v = badValue
			}
		case 2, 3, 4, 5:
			next.at -= s.Step * r.Int64N(s.Disorder/s.Step+1)
		}
		parts[p] = append(parts[p], next)
	}
	for _, rows := range parts {
		latest := int64(math.MinInt64)
		for i := range rows {
			latest = max(latest, rows[i].at)
			rows[i].mark = latest - s.Lag
		}
	}
	return parts
}

const (
	idle   = 2 * time.Second
	outage = 3 * idle
)

// feed says how the rows of all sources arrive.
type feed struct {
	SlowOneIn int // one in so many rows follows a pause; 0: all are a backlog
	OutageAt  int // the id of the row before which the source is unreachable; 0: none

	emitted   atomic.Int64
	interrupt atomic.Int64 // after how many emitted rows reached is signalled
	reached   chan struct{}
	endless   atomic.Bool // sources do not finish, so that windows stay open
}

// source is a spout's task that reads some partitions. It emits failed rows again.
type source struct {
	feed   *feed
	parts  [][]row
	random *rand.Rand
	next   map[int]int // offsets of its partitions
	own    []int
	part   string
	line   int64
	failed []row
	ids    bool
	until  time.Time // it has no row before that
	down   bool
	paused int // id of the last row that has had its pause
}

func (s *source) Open(_ context.Context, task *gstorm.TaskContext) error {
	s.next, s.ids = map[int]int{}, !task.Commits
	for p := task.Index; p < len(s.parts); p += task.Tasks {
		s.own, s.next[p] = append(s.own, p), 0
	}
	return nil
}

func (s *source) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if len(s.failed) > 0 {
		r := s.failed[0]
		s.failed, s.part, s.line = s.failed[1:], "", int64(r.id)
		out.EmitID(r, "", r.values()...)
		return nil
	}
	unread := s.unread()
	if len(unread) == 0 && !s.feed.endless.Load() {
		return gstorm.ErrFinished
	}
	if len(unread) == 0 || time.Now().Before(s.until) {
		return nil
	}
	p := pick(s.random, unread[0], pick(s.random, unread...)) // one partition is ahead of the others
	r := s.parts[p][s.next[p]]
	if s.down = r.id == s.feed.OutageAt && s.paused != r.id; s.down {
		s.until, s.paused = time.Now().Add(outage), r.id
		return nil
	}
	if s.feed.SlowOneIn > 0 && s.random.IntN(s.feed.SlowOneIn) == 0 {
		s.until = time.Now().Add(time.Duration(s.random.IntN(120)) * time.Millisecond)
	}
	s.next[p]++
	s.part, s.line = strconv.Itoa(p), int64(r.id)
	if s.ids {
		out.EmitID(r, "", r.values()...)
	} else {
		out.Emit(r.values()...)
	}
	if s.feed.emitted.Add(1) == s.feed.interrupt.Load() {
		s.feed.reached <- struct{}{}
	}
	return nil
}

func (s *source) unread() (parts []int) {
	for _, p := range s.own {
		if s.next[p] < len(s.parts[p]) {
			parts = append(parts, p)
		}
	}
	return parts
}

func (s *source) Ack(any)               {}
func (s *source) Fail(id any)           { s.failed = append(s.failed, id.(row)) }
func (s *source) Part() string          { return s.part }
func (s *source) Line() (string, int64) { return "rows", s.line }
func (s *source) Reachable() bool       { return !s.down }

func (s *source) Unread() (names []string) {
	for _, p := range s.unread() {
		if !s.down { // a client knows nothing of the lag then
			names = append(names, strconv.Itoa(p))
		}
	}
	return names
}

func (s *source) Positions() (map[string]json.RawMessage, error) {
	positions := map[string]json.RawMessage{}
	for p, offset := range s.next {
		positions[strconv.Itoa(p)] = fmt.Append(nil, offset)
	}
	return positions, nil
}

func (s *source) Seek(positions map[string]json.RawMessage) (err error) {
	for _, p := range s.own {
		if offset, ok := positions[strconv.Itoa(p)]; ok && err == nil {
			s.next[p], err = strconv.Atoi(string(offset))
		}
	}
	return err
}
