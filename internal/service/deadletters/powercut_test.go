package deadletters

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/powercut"
)

var powerCuts = flag.Int("power-cuts", 200, "how many random histories a list goes through on a simulated disk")

func TestLettersSurviveOrTheirLossIsReported(t *testing.T) {
	const dropsADamagedLetter = 1700039033356397
	powercut.Holds(t, *powerCuts, listHistory, dropsADamagedLetter)
}

func TestACutJustBeforeALineFeedStaysReported(t *testing.T) {
	list := At(filepath.Join(t.TempDir(), "job.letters"))
	defer list.Close()
	text, err := Encode([]Letter{{ID: "1", Values: []byte("[1]")}})
	if err := errors.Join(err, os.WriteFile(list.Path(), text[:len(text)-1], 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := list.Put(100, &Letter{ID: "2", Values: []byte("[2]")}); err != nil {
		t.Fatal(err)
	}
	if letters, invalid, err := list.All(); len(letters) != 2 || invalid != 1 || err != nil {
		t.Errorf("%d letters, %d invalid lines, %v", len(letters), invalid, err)
	}
}

func TestEverySyncIsNeeded(t *testing.T) { powercut.NeedsEverySync(t, 2000, listHistory) }

// listHistory puts and drops letters through kills and power cuts, and may damage the file.
func listHistory(d *powercut.Disk, root string, random *rand.Rand) error {
	path := filepath.Join(root, "a", "b", "job.letters")
	var kept, dropped []string // as the calls that have returned nil say
	next, damaged := 0, false
	for range 1 + random.IntN(4) {
		how := powercut.Crash(random.IntN(2))
		d.CrashAt(1+random.IntN(20), how)
		list := At(path)
		list.worthwhile = 100
		for steps := random.IntN(12); steps > 0 && !d.Down(); steps-- {
			var err error
			if len(kept) > 0 && random.IntN(2) == 0 {
				id := kept[0]
				kept = kept[1:]
				var found int
				found, err = list.Drop(stats.LetterChoice{IDs: []string{id}})
				if hidden := damaged && found == 0; err == nil && !hidden { // a power cut may bring back the file from before the damage
					dropped = append(dropped, id)
				}
			} else {
				next++
				if _, err = list.Put(100, &Letter{ID: strconv.Itoa(next), Values: []byte("[1]")}); err == nil {
					kept = append(kept, strconv.Itoa(next))
				}
			}
			if err != nil && !d.Down() {
				return err
			}
		}
		d.Crash(how)
		if err := errors.Join(list.Close(), d.Restart()); err != nil {
			return err
		}
		if _, err := os.Stat(path); err == nil && !damaged && random.IntN(4) == 0 {
			what, err := d.Damage(path, powercut.Flip, powercut.Truncate)
			if err != nil {
				return err
			}
			text, _ := os.ReadFile(path)
			if strings.HasPrefix(what, "truncated") && (len(text) == 0 || text[len(text)-1] == '\n') {
				return nil // whole lines are missing, as if a user had edited the list
			}
			damaged = what != ""
		}
	}
	list := At(path)
	defer list.Close()
	letters, invalid, err := list.All()
	if err != nil || damaged && invalid > 0 {
		return err
	}
	for _, id := range slices.Concat(kept, dropped) {
		there := slices.ContainsFunc(letters, func(l Letter) bool { return l.ID == id })
		if there != slices.Contains(kept, id) {
			return fmt.Errorf("letter %s is there: %v; kept are %v, and damaged is %v", id, there, kept, damaged)
		}
	}
	return nil
}
