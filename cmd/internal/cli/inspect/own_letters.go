package inspect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// ownLetters are the dead letters that gstorm run has stored.
type ownLetters struct {
	*group
	ctx   context.Context
	state string // the directory or the URL that they are limited to; "": all that this user's runs have on this machine
}

// storedList is a list as it was read.
type storedList struct {
	*deadletters.List
	state   string // "": it belongs to the runs without state
	letters []deadletters.Letter
	damaged int
}

// withLists calls use with the lists of a topology.
func (o ownLetters) withLists(name string, use func([]*storedList) error) error {
	read := func(lists ...*storedList) (err error) {
		for _, l := range lists {
			defer func() { err = errors.Join(err, l.Close()) }()
			if l.letters, l.damaged, err = l.All(); err != nil {
				return err
			}
		}
		return use(lists)
	}
	if !bucket.IsURL(o.state) {
		lists, err := o.localLists(name)
		if err != nil {
			return err
		}
		return read(lists...)
	}
	objects, err := bucket.Open(o.state)
	if err != nil {
		return err
	}
	err = bucket.WithFile(o.ctx, objects, name, deadletters.BucketFile, func(path string) error {
		return read(&storedList{List: deadletters.At(path), state: o.state})
	})
	if errors.Is(err, bucket.ErrInUse) {
		return fmt.Errorf("%w: wait for its end, or give the address of its --ui as --run HOST:PORT", err)
	}
	return err
}

func (o ownLetters) localLists(name string) ([]*storedList, error) {
	if o.state != "" {
		if _, err := os.Stat(o.state); err != nil {
			return nil, fmt.Errorf("--state: %w", err)
		}
		if names, _ := deadletters.Topologies(o.state); len(names) > 0 && !slices.Contains(names, name) {
			return nil, fmt.Errorf("%s has the dead letters of topology %q, not of %q", o.state, names[0], name)
		}
		return []*storedList{{List: deadletters.OfState(o.state, name), state: o.state}}, nil
	}
	stateless, err := deadletters.OfRun(name)
	if err != nil {
		return nil, err
	}
	lists := []*storedList{{List: stateless}}
	dirs, err := deadletters.States(name)
	for _, dir := range dirs {
		lists = append(lists, &storedList{List: deadletters.OfState(dir, name), state: dir})
	}
	return lists, err
}

func (o ownLetters) show(name string, last int) (shown stats.DeadLetters, err error) {
	err = o.withLists(name, func(lists []*storedList) error {
		var all []deadletters.Letter
		damaged := 0
		for _, l := range lists {
			for i := range l.letters {
				l.letters[i].Dir = l.state
			}
			all, damaged = append(all, l.letters...), damaged+l.damaged
		}
		if len(lists) > 1 {
			slices.SortStableFunc(all, func(a, b deadletters.Letter) int { return a.First.Compare(b.First) })
		}
		shown = deadletters.Show(all, damaged, last)
		return nil
	})
	return shown, err
}

// work replays or drops them. An empty choice stands for those that no current state has made.
func (o ownLetters) work(name, what string, choice stats.LetterChoice) (done int, err error) {
	err = o.withLists(name, func(lists []*storedList) (err error) {
		if !choice.All && choice.IDs == nil {
			choice.IDs = leftOverIn(lists)
		}
		if states := statesWithLetters(lists); choice.All && len(states) > 1 {
			return fmt.Errorf("several states have dead letters of %s: choose one with --state (%s)", name, strings.Join(states, ", "))
		}
		if what == "replay" {
			done, err = o.replay(lists, choice)
		} else {
			done, err = drop(lists, choice)
		}
		return err
	})
	return done, err
}

func leftOverIn(lists []*storedList) (ids []string) {
	for _, list := range lists {
		for i := range list.letters {
			if l := &list.letters[i]; l.Storage == deadletters.InList || l.LeftOver {
				ids = append(ids, l.ID)
			}
		}
	}
	return ids
}

func statesWithLetters(lists []*storedList) (states []string) {
	for _, l := range lists {
		if l.state != "" && len(l.letters) > 0 {
			states = append(states, l.state)
		}
	}
	return states
}

func drop(lists []*storedList, choice stats.LetterChoice) (dropped int, err error) {
	for _, l := range lists {
		n, err := l.Drop(choice)
		if dropped += n; err != nil {
			return dropped, err
		}
	}
	return dropped, nil
}

func (o ownLetters) replay(lists []*storedList, choice stats.LetterChoice) (asked int, err error) {
	hasState := len(statesWithLetters(lists)) > 0
	named, skipped, mayRepeat := map[string]bool{}, 0, false
	for _, id := range choice.IDs {
		named[id] = true
	}
	var refusal error
	for _, list := range lists {
		n, err := list.Ask(choice, func(l *deadletters.Letter) string {
			mayBeReadAgain := l.LeftOver || l.Storage == deadletters.InList && hasState
			if mayBeReadAgain && !named[l.ID] {
				skipped++
				return deadletters.WhyLeftOver
			}
			mayRepeat = mayRepeat || l.Storage == deadletters.InList
			return ""
		})
		if asked += n; errors.As(err, new(*deadletters.MisfitError)) {
			refusal = err
		} else if err != nil {
			return asked, err
		}
	}
	o.noteLeftOut(skipped)
	if mayRepeat {
		_, _ = fmt.Fprintln(o.env.Stderr, "gstorm: these dead letters are not a part of the job's state. If its next run reads their rows again, as it reads all files without --state, "+
			"the rows count twice: then drop the dead letters instead")
	}
	if asked > 0 || choice.All {
		return asked, nil
	}
	return 0, refusal
}
