package powercut

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// History uses the files below root, with crashes of d, and returns an error if a promise was broken. It depends only on random.
type History func(d *Disk, root string, random *rand.Rand) error

// Holds fails a test unless n random histories keep their promises.
// failed are the numbers of histories that have failed once, which always run.
func Holds(t *testing.T, n int, h History, failed ...uint64) {
	t.Helper()
	parent := t.TempDir()
	for number := range seed.Range(uint64(n), failed...) {
		if _, err := h.run(parent, number, ""); err != nil {
			t.Fatalf("history %d: %v", number, err)
		}
	}
}

// NeedsEverySync fails a test unless, for each place in the code that syncs, one of the first n histories breaks a promise without that sync.
// The histories with the numbers in rare are tried first, which saves the search for them.
func NeedsEverySync(t *testing.T, n int, h History, rare ...uint64) {
	t.Helper()
	const sample = 100 // histories that are enough to reach all places
	parent, sites := t.TempDir(), map[string]bool{}
	for number := range uint64(sample) {
		reached, err := h.run(parent, number, "")
		if err != nil {
			t.Fatalf("history %d: %v", number, err)
		}
		for _, site := range reached {
			sites[site] = true
		}
	}
	numbers := slices.Clone(rare)
	for number := range uint64(n) {
		numbers = append(numbers, number)
	}
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		at := slices.IndexFunc(numbers, func(number uint64) bool {
			_, err := h.run(parent, number, site)
			return err != nil
		})
		if at < 0 {
			t.Errorf("%d histories hold without the sync at %s", n, site)
			continue
		}
		t.Logf("history %d fails without the sync at %s", numbers[at], site)
		if _, err := h.run(parent, numbers[at], ""); err != nil {
			t.Errorf("history %d fails with all syncs too: %v", numbers[at], err)
		}
	}
}

func (h History) run(parent string, number uint64, omitted string) (sites []string, err error) {
	root, err := os.MkdirTemp(parent, "")
	if err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(number, 0))
	d, err := New(root, random)
	if err != nil {
		return nil, fmt.Errorf("simulate a disk: %w", err)
	}
	d.Omit(omitted)
	err = h(d, root, random)
	return d.Sites(), errors.Join(err, d.Close(), os.RemoveAll(root))
}
