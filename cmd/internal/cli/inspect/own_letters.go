package inspect

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// ownLetters are the dead letters that gstorm run has stored on this machine.
type ownLetters struct {
	*group
	dir string // the absolute path of the state that they are limited to; "": none
}

func (o ownLetters) show(name string, last int) (stats.DeadLetters, error) {
	list, err := deadletters.OfRun(name)
	if err != nil {
		return stats.DeadLetters{}, err
	}
	return list.OfState(o.dir).Show(last, 0)
}

// work replays or drops them. An empty choice stands for those that no state has.
func (o ownLetters) work(name, what string, choice stats.LetterChoice) (int, error) {
	list, err := deadletters.OfRun(name)
	if err != nil {
		return 0, err
	}
	all, _, err := list.OfState(o.dir).All()
	if err != nil {
		return 0, err
	}
	var stateless []string
	for _, l := range all {
		if l.Storage == deadletters.InList || l.LeftOver {
			stateless = append(stateless, l.ID)
		}
	}
	if !choice.All && choice.IDs == nil {
		choice.IDs = stateless
	}
	if states := statesOf(all); what == "drop" && choice.All && len(states) > 1 {
		return 0, fmt.Errorf("several states have dead letters of %s: choose one with --state (%s)", name, strings.Join(states, ", "))
	}
	if what == "drop" {
		return list.Drop(choice)
	}
	hasState := slices.ContainsFunc(all, func(l deadletters.Letter) bool { return l.IsCopy() })
	named, skipped, mayRepeat := map[string]bool{}, 0, false
	for _, id := range choice.IDs {
		named[id] = true
	}
	asked, err := list.Ask(choice, func(l *deadletters.Letter) string {
		mayBeReadAgain := l.LeftOver || l.Storage == deadletters.InList && hasState
		if mayBeReadAgain && !named[l.ID] {
			skipped++
			return deadletters.WhyLeftOver
		}
		mayRepeat = mayRepeat || l.Storage == deadletters.InList
		return ""
	})
	o.noteLeftOut(skipped)
	if mayRepeat {
		_, _ = fmt.Fprintln(o.env.Stderr, "gstorm: these dead letters are not a part of the job's state. If its next run reads their rows again, as it reads all files without --state, "+
			"the rows count twice: then drop the dead letters instead")
	}
	if errors.As(err, new(*deadletters.MisfitError)) && choice.All {
		return 0, nil
	}
	return asked, err
}

// statesOf returns the state directories that exist and have some of the letters.
func statesOf(letters []deadletters.Letter) (dirs []string) {
	for i := range letters {
		if l := &letters[i]; l.IsCopy() && l.Dir != "" && !slices.Contains(dirs, l.Dir) {
			dirs = append(dirs, l.Dir)
		}
	}
	return slices.DeleteFunc(dirs, func(dir string) bool { _, err := os.Stat(dir); return err != nil })
}
