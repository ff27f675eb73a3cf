package disk

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/gstorm/gstorm/state"
)

func TestAFollowerGetsEachCommitThroughCompactions(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	mustCommit(t, s, 1, put("a", "1"))
	follow := func() *Follower {
		f, err := Follow(dir)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	prompt, slow := follow(), follow()
	var got, want []string
	note := func(number uint64, c *state.Change) error {
		if number > 1 {
			got = append(got, string(c.Value))
		}
		return nil
	}
	for number := uint64(2); number < 200; number++ {
		value := strconv.Quote(strconv.FormatUint(number, 10) + string(make([]byte, 20_000)))
		mustCommit(t, s, number, put("a", value))
		if want = append(want, value); number%5 == 0 {
			mustClose(t, s) // it waits for the base, which removes the former log
			s = mustOpen(t, dir)
			if err := prompt.Read(note); err != nil {
				t.Fatal(err)
			}
		}
	}
	mustClose(t, s)
	if err := prompt.Read(note); err != nil || !slices.Equal(got, want) {
		t.Errorf("it has read %d of %d commits: %v", len(got), len(want), err)
	}
	if err := slow.Read(note); !errors.Is(err, ErrOutrun) {
		t.Errorf("a follower that has missed a log returns %v", err)
	}
}
