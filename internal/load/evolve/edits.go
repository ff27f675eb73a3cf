package evolve

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// The verbs of edits. The flag --VERB-state gives one.
const (
	Rename = "rename" // OLD=NEW: the stored state is that of another component or state, or of the same one although it has changed
	Reset  = "reset"  // NAME: the state starts empty
	Drop   = "drop"   // NAME: the state, which is no longer used, is deleted
)

// The verbs of the flags --VERB NAME, which compute a query or a branch again from the history of its sources.
const (
	Rebuild       = "rebuild"
	RebuildAnyway = "rebuild-anyway" // with consent.All
)

// WithRevision returns an edit without a stamp that is applied again for another revision of the topology's code. Descriptions do not show all edits.
func WithRevision(edit, revision string) string { return edit + " #" + revision }

func (e edit) rebuilds() bool { return e.verb == Rebuild || e.verb == RebuildAnyway }

// Edit returns an item of the setting gstorm.StateEdits. It is applied once, however often a run restarts with it. With a stamp, which no other
// edit of the topology has, this also holds for a rollback to its version. Without one it is applied again after a run without it, and when the
// plan would be refused otherwise.
func Edit(verb, operand, stamp string) (string, error) {
	text := verb + " " + operand
	if stamp != "" {
		text += " @" + stamp
	}
	_, err := parseEdit(text)
	return text, err
}

// edit is what the user has said about a stored state.
type edit struct {
	key      string // the whole text
	verb     string
	from, to ref
	stamped  bool
	implied  bool // by a rebuild
	fills    bool // it is the rebuild of a new table, which the user has not asked for
}

// ref names a component, or one of its states or aggregates, as "cart" or "cart/items".
type ref struct{ component, state string }

func (r ref) String() string { return strings.TrimSuffix(r.component+"/"+r.state, "/") }

func parseRef(text string) ref {
	component, state, _ := strings.Cut(text, "/")
	return ref{component, state}
}

func parseEdit(text string) (edit, error) {
	verb, rest, _ := strings.Cut(text, " ")
	operand, _, stamped := strings.Cut(rest, " @")
	operand, _, _ = strings.Cut(operand, " #")
	from, to, renames := strings.Cut(operand, "=")
	e := edit{key: text, verb: verb, from: parseRef(from), to: parseRef(to), stamped: stamped}
	switch {
	case !slices.Contains([]string{Rename, Reset, Drop, Rebuild, RebuildAnyway}, verb):
		return e, fmt.Errorf("%s: %q does not begin with rename, reset, drop or rebuild", gstorm.StateEdits, text)
	case e.rebuilds() && (e.from.component == "" || e.from.state != "" || renames):
		return e, fmt.Errorf("--%s %s: expected the name of a query, bolt, sink or view", verb, operand)
	case verb == Rename && (e.from.component == "" || e.to.component == "" || (e.from.state == "") != (e.to.state == "")):
		return e, fmt.Errorf("--rename-state %s: expected OLD=NEW with two components, such as cart=basket, or two states, such as cart/items=cart/books", operand)
	case verb != Rename && (e.from.component == "" || renames):
		return e, fmt.Errorf("--%s-state %s: expected a component, such as cart, or a state, such as cart/items", verb, operand)
	}
	return e, nil
}

// flag returns the edit as the command line has it.
func (e edit) flag() string {
	if e.verb == Rename {
		return flag(e.verb, e.from.String()+"="+e.to.String())
	}
	return flag(e.verb, e.from.String())
}

func flag(verb, operand string) string { return "--" + FlagOf(verb) + " " + quoted(operand) }

// FlagOf returns the name of the flag that gives an edit.
func FlagOf(verb string) string {
	if (edit{verb: verb}).rebuilds() {
		return verb
	}
	return verb + "-state"
}

// quoted returns the operand of a flag as a shell takes it.
func quoted(operand string) string {
	if strings.ContainsAny(operand, " \t\"$&()*;<>?[]\\`{|}") {
		operand = "'" + operand + "'"
	}
	return operand
}

func editsOf(config gstorm.Config) (edits []edit, err error) {
	texts, _, err := config.Strings(gstorm.StateEdits)
	if err != nil {
		return nil, err
	}
	for _, text := range texts {
		e, err := parseEdit(text)
		if err != nil {
			return nil, err
		}
		edits = append(edits, e)
	}
	return edits, nil
}

// rebuildSettings are what --since and --accept say.
type rebuildSettings struct {
	since    string // "": it concerns all rows
	accepted consent.Set
}

func rebuildSettingsOf(config gstorm.Config) (c rebuildSettings, err error) {
	if c.since, _ = config[gstorm.RebuildSince].(string); c.since != "" {
		if _, err := (timerange.Column{}).Since(c.since); err != nil {
			return c, err
		}
	}
	reasons, _, err := config.Strings(gstorm.RebuildAccept)
	if err == nil {
		c.accepted, err = consent.Parse(reasons)
	}
	return c, err
}

// mostDone is how many edits a description records, which is far more than the versions that a cluster keeps have.
const mostDone = 1000

// doneAfter returns description.Done after a run with some edits.
func doneAfter(before []string, edits []edit) []string {
	done := slices.DeleteFunc(slices.Clone(before), func(key string) bool { return !strings.Contains(key, " @") })
	for _, e := range edits {
		if !slices.Contains(done, e.key) {
			done = append(done, e.key)
		}
	}
	return done[max(0, len(done)-mostDone):]
}

// rebuildsOf returns the rebuilds among the keys of applied edits.
func rebuildsOf(done []string) (edits []edit) {
	for _, key := range done {
		e, err := parseEdit(key)
		if err == nil && e.rebuilds() {
			edits = append(edits, e)
		}
	}
	return edits
}
