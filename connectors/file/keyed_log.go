package file

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
)

// This file reads files whose rows replace each other by a key, so that the order of the files decides the result. A replay and a reset keep that order
// for all files, because a later step may have the key.

func logKeyOption() catalog.Option {
	return catalog.Option{Name: history.LogKeyOption, Type: catalog.Texts, Doc: "the key of a table whose files are [a log of changes](docs/guides/reloading.md#several-files-with-a-key), which gstorm sets"}
}

// checkOf returns the check for the key that the options name; nil: they name none, or the tuples lack one of its fields.
func checkOf(v catalog.Values, outline gstorm.Outline) *keyedlog.Check {
	var key []int
	for _, field := range v.Texts(history.LogKeyOption) {
		key = append(key, outline.Outputs[gstorm.DefaultStream].Fields.Index(field))
	}
	if len(key) == 0 || slices.Contains(key, -1) {
		return nil
	}
	return keyedlog.New(key)
}

// checked is s.shape, and warns of a row that replaces one from a newer file.
func (s *spout) checked(l line.Line) (line.Emission, error) {
	e, err := s.shape(l)
	if isRow := err == nil && e.Stream == gstorm.DefaultStream; !isRow || !s.keyed.Watches(l.File) {
		return e, err
	}
	if c, found := s.keyed.Note(l.File, e.Values); found {
		c.Warn(s.task.Logger, l.Number)
	}
	return e, nil
}

// readsByName is followed.readsByName.
func (f *files) readsByName() bool { return f.keyed != nil || f.hasChanges }

// planKeyed tells the check which files are new in this run.
func (f *files) planKeyed() {
	if f.keyed == nil || f.isPlanned {
		return
	}
	f.isPlanned = true
	for name, at := range f.begun {
		if at.Offset > 0 {
			f.keyed.NoteRead(name)
		}
	}
	var unread []keyedlog.File
	for _, name := range f.inOrder {
		if f.begun[name].Offset > 0 {
			continue
		}
		f.keyed.WarnIfLate(f.task.Logger, name)
		if info, err := os.Stat(name); err == nil { // reading it reports an error
			unread = append(unread, keyedlog.File{Name: name, Modified: info.ModTime()})
		}
	}
	f.keyed.Plan(unread)
}

// planKeyed tells the check of all files, in the order of their ranks.
func (r *replayed) planKeyed(search *finder, ranks []int) {
	if r.isPlanned = true; r.keyed == nil {
		return
	}
	inOrder := make([]string, len(ranks))
	for i, rank := range ranks {
		inOrder[rank] = r.names[i]
	}
	var unread []keyedlog.File
	for _, label := range inOrder {
		if e, _ := search.find(r.past[label]); e != nil { // reading it reports the error
			unread = append(unread, keyedlog.File{Name: label, Modified: e.info.ModTime()})
		}
	}
	r.keyed.Plan(unread)
}

// noteRead tells the check which files have been begun, before new ones are.
func (f *followed) noteRead() {
	if f.keyed == nil {
		return
	}
	for _, s := range slices.Concat(f.files, f.gone.files) {
		if s.place().Offset > 0 {
			f.keyed.NoteRead(s.Name)
		}
	}
}

// readsByName reports whether files with unread lines are read one after the other, because their order decides the result.
func (f *followed) readsByName() bool { return f.keyed != nil || f.hasChanges }

// orderByName sorts the files, and holds those that follow a compressed one that is not read yet.
func (f *followed) orderByName() {
	if !f.readsByName() {
		return
	}
	slices.SortStableFunc(f.files, func(a, b *followedFile) int { return strings.Compare(a.Name, b.Name) })
	f.turn = 0
	var unread []keyedlog.File
	for _, s := range f.files {
		if s.tail == nil || s.tail.dry {
			continue
		}
		isNew := s.tail.behind.End == 0
		s.held = s.held || isNew && slices.ContainsFunc(f.awaited, func(e *entry) bool { return e.name < s.Name })
		unread = append(unread, keyedlog.File{Name: s.tail.name, Modified: s.modified})
	}
	f.keyed.Plan(unread)
}

// nextByName returns a line of the first file that is known to have unread lines, or io.EOF.
func (f *followed) nextByName() (line.Line, error) {
	for range f.files {
		if s := f.files[f.turn]; s.tail != nil && !s.tail.dry && !s.waits() {
			if l, err := s.next(); !errors.Is(err, io.EOF) {
				return l, err
			}
		}
		f.turn = (f.turn + 1) % len(f.files)
	}
	return line.Line{}, io.EOF
}

// explainChange returns the error of returnTo with what a key means for it; nil: the file can be read from its beginning. That holds for the only
// file of a log of changes, because no later rows would be replaced.
func (f *files) explainChange(name string, err error) error {
	changed, isChange := errors.AsType[*history.ChangedError](err)
	switch {
	case !isChange || f.keyed == nil || logname.IsLog(name):
		return err
	case slices.Equal(f.patterns, []string{name}):
		return nil
	}
	return history.Changed(fmt.Errorf("%w. This table has a key, so you can also give the corrected file a new name that sorts last: its rows then replace the former ones, and none is deleted. "+
		"With the option reload set to true, corrections need no step of yours, but no file may be archived", changed.Cause))
}

// logReplacement says that the only file of a log of changes is read from its beginning. Lines of JSON are often a log that was rotated out of reach.
func (f *files) logReplacement(name string) {
	const what = "the file was replaced, and its rows replace those with their keys"
	if !f.limits.IsJSON() {
		f.task.Logger.Info(what, "file", name)
		return
	}
	f.task.Logger.Warn(what+". If it is a log that was rotated to another directory, the last lines of the former file are missing: add a pattern for that to the option path", "file", name)
}

// ranksByArrival returns the ranks of merge.NewOrder for some files, whose names and spans a function knows.
//
// The files of a log of changes are read one after the other. If all their names have dates, these come before their arrival, so that the
// file of an earlier day that came late gets its place.
func (f *files) ranksByArrival(files []string, describe func(file string) (name string, span merge.Span)) []int {
	spans, dates, areDated := make([]merge.Span, len(files)), make([]int64, len(files)), true
	for i, file := range files {
		var name, series string
		name, spans[i] = describe(file)
		series, dates[i] = logname.Dated(name)
		areDated = areDated && series != ""
	}
	ranks := merge.ByArrival(spans)
	if !f.readsByName() {
		return ranks
	}
	if !areDated {
		clear(dates)
	}
	order := merge.Sequence(len(ranks))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(dates[a], dates[b]), cmp.Compare(ranks[a], ranks[b])) })
	for place, file := range order {
		ranks[file] = place
	}
	return ranks
}

// isReadAgain reports whether a reset has kept only the arrival of a file; see history.ArrivalOf.
func (p place) isReadAgain() bool { return p.Offset == 0 && p.Found != 0 }

// orderAfterReset has the files that were read before a reset come in their former order, and new ones after them.
func (f *files) orderAfterReset() {
	if !slices.ContainsFunc(f.inOrder, func(name string) bool { return f.begun[name].isReadAgain() }) {
		return
	}
	ranks := f.ranksByArrival(f.inOrder, func(name string) (string, merge.Span) {
		return name, cmp.Or(f.begun[name].Span, merge.Span{Found: math.MaxInt64, Advanced: math.MaxInt64})
	})
	f.order = merge.NewOrder(f.inOrder, ranks, f.partitionHost(), mostBegun, f.firstTime)
	rankOf := map[string]int{}
	for i, name := range f.inOrder {
		rankOf[name] = ranks[i]
	}
	slices.SortStableFunc(f.inOrder, func(a, b string) int { return cmp.Compare(rankOf[a], rankOf[b]) })
}
