package merge

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// host records the files that are entered. A row is its event time.
type host struct {
	eventtime.Files
	entered []string
}

func (h *host) AwaitsFinish() bool { return false }

func (h *host) TimeOf(values []any) (int64, bool) { return values[0].(int64), true }
func (h *host) Finish()                           {}
func (h *host) Enter(name string, others int64) {
	h.entered = append(h.entered, fmt.Sprint(name, " ", min(others, 9999)))
}

func TestOrder(t *testing.T) {
	for _, c := range []struct {
		name string
		next map[string]int64
		most int
		want string
	}{
		{"files that follow each other", map[string]int64{"a": 4000, "b": 0, "c": 2000}, 3, "[b 2000 c 4000 a 9999]"},
		{"files of the same time", map[string]int64{"a": 0, "b": 0, "c": 5000}, 3, "[a 0 b 1023 a 5000 c 9999]"},
		{"too many of them", map[string]int64{"a": 0, "b": 0, "c": 0}, 1, "[a 0 b 0 c 9999]"},
	} {
		h, read := &host{}, map[string]int{}
		o := NewOrder([]string{"a", "b", "c"}, nil, h, c.most, func(name string) int64 { return c.next[name] })
		for name, ok := o.Next(); ok; name, ok = o.Next() {
			if read[name] == 2000 {
				o.End()
				continue
			}
			if o.Count(1) {
				o.Yield([]any{c.next[name]})
			}
			read[name]++
			c.next[name]++
		}
		if got := fmt.Sprint(h.entered); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

// A file of a later rank waits, and holds the watermark back meanwhile.
func TestRanksComeBeforeEventTimes(t *testing.T) {
	h, first := &host{}, map[string]int64{"a": 4000, "b": 2000, "fix": 1000, "z": 5000}
	o := NewOrder([]string{"a", "b", "fix", "z"}, []int{0, 0, 1, 2}, h, 3, func(name string) int64 { return first[name] })
	for _, ok := o.Next(); ok; _, ok = o.Next() {
		if o.Count(Turn) && o.Yield([]any{int64(3000)}) {
			t.Errorf("a file yields after %v", h.entered)
		}
		o.End()
	}
	if got, want := fmt.Sprint(h.entered), "[b 1000 a 1000 fix 5000 z 9999]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestByArrival(t *testing.T) {
	spans := []Span{{50, 51}, {10, 12}, {10, 30}, {}, {20, 21}, {40, 41}}
	if got, want := fmt.Sprint(ByArrival(spans)), "[3 1 1 0 1 2]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAReleasedFileFollowsARename(t *testing.T) {
	name := filepath.Join(t.TempDir(), "a")
	if err := os.WriteFile(name, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	f.Release()
	if err := errors.Join(os.Rename(name, name+".1"), os.WriteFile(name, []byte("new"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(f); string(text) != "old" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
	if err := os.Remove(name + ".1"); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Stat(); !errors.Is(err, ErrGone) {
		t.Errorf("a removed file: %v", err)
	}
}
