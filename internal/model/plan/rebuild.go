package plan

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Rebuild says how the state of a branch is computed again from the history of its sources. Package evolve decides it, checkpoints store it,
// and host/internal/rebuild runs it.
type Rebuild struct {
	Names   []string          `json:"names"`            // for messages
	Branch  []string          `json:"branch"`           // the bolts whose state is computed again
	Copies  []string          `json:"copies,omitempty"` // the bolts before the branch that others share, so the history passes through copies
	Replays map[string]Replay `json:"replays"`          // by spout
	Entries []Entry           `json:"entries"`
	Exits   []Exit            `json:"exits,omitempty"`
	// Taps has the edges into bolts of Copies that have the versions of a temporal join. The copy also gets their live tuples.
	Taps []Edge `json:"taps,omitempty"`
	// Watermarks has for bolts of Branch and Copies how far the former version had emitted, in ms since 1970, or EndOfInput.
	Watermarks map[string]int64 `json:"watermarks,omitempty"`
	// Written has for bolts of Branch the late.Floor.Written of the former version, so that the rows of those open windows stay in their tables.
	Written map[string]int64 `json:"written,omitempty"`
	// Rereading has the bolts of Watermarks whose spouts are reset. Their watermarks follow the input, and the former ones are only upper limits.
	Rereading []string `json:"rereading,omitempty"`
	// Postponed has the files that each spout leaves out until the sinks are corrected. The former version had not read these files.
	Postponed map[string][]string `json:"postponed,omitempty"`
	// Digests tell for each bolt of Branch whether it, or a neighbour, was edited since.
	Digests map[string]string `json:"digests"`
	// Supersedes says that the results will include the tuples of the branch's earlier dead letters.
	Supersedes bool `json:"supersedes,omitempty"`
	// Lossy says that the user accepts gaps in the history.
	Lossy bool `json:"lossy,omitempty"`

	// Compares says that the results are compared with the sinks, and not written. Nothing else runs, and no checkpoint is stored.
	Compares bool `json:"-"`

	Progress Progress `json:"-"` // as of the last checkpoint
}

// PostponesFiles reports whether a run from the last checkpoint leaves out the files of Postponed. It is false for nil.
func (r *Rebuild) PostponesFiles() bool {
	return r != nil && len(r.Postponed) > 0 && r.Progress.Phase < CatchingUp
}

// The watermarks of a bolt before its first tuple, and when its sources have finished.
const (
	NoWatermark = math.MinInt64
	EndOfInput  = math.MaxInt64
)

// EndOfInputKey is the key in state.Time that a bolt has while its last watermark is EndOfInput. The next run resumes from the one before.
const EndOfInputKey = "[0]"

// BehindKey is the format of the key in state.Time that a bolt's task, by its index, has until it has emitted all results up to its watermark.
const BehindKey = "[1,%d]"

// FloorKey is the format of the key in state.Time under which a bolt's task, by its index, stores its late.Floor.
const FloorKey = `["floor",%d]`

// ProgressComponent is the component under which checkpoints store a Progress.
const ProgressComponent = "gstorm.rebuild"

// Progress is the part of a Rebuild that changes.
type Progress struct {
	Phase Phase `json:"phase"`
	Began int64 `json:"began"` // in ms since 1970; 0: no checkpoint has the rebuild yet
}

// Phase is how far a rebuild is.
type Phase int64

// The phases, in their order.
const (
	Replaying  Phase = iota // the branch gets the history, and its sinks get nothing
	Correcting              // its sinks get the result at the cut
	CatchingUp              // it gets the live tuples that were buffered
	Rebuilt
)

// Replay is the history of one spout.
type Replay struct {
	history.Range
	First bool `json:"first,omitempty"` // it is looked up, so other history waits for it
}

// Edge is a subscription of a bolt.
type Edge struct {
	From   string `json:"from"`
	Stream string `json:"stream"`
	To     string `json:"to"`
}

// Entry is an edge into the branch whose live tuples are buffered. Other edges into it come from spouts that start at their beginning.
type Entry struct {
	Edge
	Replayed bool `json:"replayed,omitempty"` // otherwise the branch only gets its live tuples
	Table    bool `json:"table,omitempty"`    // see history.Range; its live tuples are applied before the sinks are corrected
	Untimed  bool `json:"untimed,omitempty"`  // its tuples have the processing time
	// Versions says that the Table has the versions of a temporal join. One that was added after the cut may be valid for the history.
	Versions bool `json:"versions,omitempty"`
}

// Exit is an edge out of the branch that gets no results of the history, or only the last of each key. Other edges out of it get all.
type Exit struct {
	Edge
	Upserts bool     `json:"upserts,omitempty"` // it gets the last result of each key
	Key     []string `json:"key,omitempty"`
	// Deletes is the field whose value "delete" or true marks a result that removes its key; "": there is none.
	Deletes string `json:"deletes,omitempty"`
	Prunes  bool   `json:"prunes,omitempty"` // nothing else writes to the sink, so its other keys are obsolete
	View    bool   `json:"view,omitempty"`   // the sink is a materialized view, whose keys the gate has under StaleKey
	Copies  bool   `json:"copies,omitempty"` // that view has its rows also outside of checkpoints, and gets a history.ObsoleteRow for each deleted one
	// Range limits the rows that an exit with Upserts writes and deletes; nil: it concerns all.
	Range *timerange.Range `json:"range,omitempty"`
}

// CorrectingExit returns the exit by which a sink is still to get the row of each key from the plan's rebuild; nil: there is none.
func (p *Plan) CorrectingExit(sink string) *Exit {
	if isReplaying := p.Rebuild != nil && p.Rebuild.Progress.Phase == Replaying; !isReplaying {
		return nil
	}
	return p.Rebuild.UpsertingExit(sink)
}

// UpsertingExit returns the exit that corrects an output by key; nil: there is none.
func (r *Rebuild) UpsertingExit(output string) *Exit {
	if i := slices.IndexFunc(r.Exits, func(e Exit) bool { return e.To == output && e.Upserts }); i >= 0 {
		return &r.Exits[i]
	}
	return nil
}

// TimeFieldsOf returns the fields by which a rebuild may tell the age of the rows in a sink's table: the times in its key, or else all times.
// It returns none for a copy, and for a sink that does not upsert.
func (p *Plan) TimeFieldsOf(sink *Component) []string {
	p = p.Visible()
	sink = p.Component(sink.ID)
	if sink == nil || sink.Implementation.Options["upsert"] == nil || len(sink.Inputs) != 1 || p.CopiedSpout(sink) != nil {
		return nil
	}
	stream := p.Component(sink.Inputs[0].From).Outputs[cmp.Or(sink.Inputs[0].Stream, gstorm.DefaultStream)]
	isTime := func(types gstorm.Types, field string) bool {
		kind := typed.Of(types, field).Kind
		return kind == value.TimestampKind || kind == value.DateKind
	}
	times := slices.DeleteFunc(slices.Clone(stream.Fields), func(field string) bool {
		return !isTime(stream.Types, field) && !isTime(stream.Inferred, field) && field != "window_start" && field != "window_end"
	})
	key := Names(sink.Implementation.Options["upsert"])
	if inKey := slices.DeleteFunc(slices.Clone(times), func(field string) bool { return !slices.Contains(key, field) }); len(inKey) > 0 {
		return inKey
	}
	return times
}

// StaleKey returns the key under which a gate stores that a view has a row of the former version.
func StaleKey(key string) string { return `["stale",` + key + "]" }

// StaleValue is the value of each StaleKey: a gate stores base64, and nothing empty.
const StaleValue = `"AA=="`

// ShortName returns the id of a query or of its sink without the suffix: the name of their table.
func ShortName(id string) string { return strings.TrimSuffix(strings.TrimSuffix(id, ".sql"), ".sink") }

// RebuildName returns the name of a bolt for --rebuild: its short one, unless a spout has that, as before a step sql.
func (p *Plan) RebuildName(id string) string {
	if namesake := p.Component(ShortName(id)); namesake != nil && namesake.Kind == gstorm.SpoutKind {
		return id
	}
	return ShortName(id)
}

// RepairFlags returns the flags by which a spout reads its source from the beginning, and its consumers compute their results again.
func (p *Plan) RepairFlags(spout *Component) string {
	flags := "--reset-state " + spout.Visible().ID
	for _, name := range p.RebuiltReaders(spout) {
		flags += " --rebuild " + name
	}
	mayHaveWindows := strings.Contains(flags, "--rebuild") && spout.Visible().HasEventTime()
	if mayHaveWindows && p.Visible().OnlyUpserts(spout.Visible().ID) {
		flags += " --write"
	}
	return flags
}

// OnlyUpserts reports whether a component leads to a sink with a key, and to none that appends. A rebuild with --write then corrects
// closed windows, and repeats no row.
func (p *Plan) OnlyUpserts(id string) bool { return p.LeadsTo(id, upserts) && !p.Appends(id) }

// Appends reports whether a component leads to an output without a key, which a rebuild with --write gives its rows again.
func (p *Plan) Appends(id string) bool {
	return p.LeadsTo(id, func(c *Component) bool {
		isOutput := c.Has(trait.Sink) || len(c.Consumers) == 0 && c.Implementation.Name != "materialize"
		return isOutput && !upserts(c)
	})
}

func upserts(c *Component) bool {
	return c.Has(trait.Sink) && c.Implementation.Options["upsert"] != nil
}

// RebuiltReaders returns the sorted names for --rebuild in RepairFlags. A lookup of a reloaded table needs none, because it replaces its rows, and
// a sink can't have one.
func (p *Plan) RebuiltReaders(spout *Component) (names []string) {
	p = p.Visible()
	var add func(from *Component)
	add = func(from *Component) {
		p.eachSubscription(from, func(to *Component, input int) {
			isLookedUp := spout.ReloadsByDifference() && p.role(to, input) == eventtime.Replaceable
			if to.IsSharedView() {
				add(to)
			} else if !isLookedUp && !to.Has(trait.Sink) {
				query, _, _ := strings.Cut(to.ID, ".call")
				names = append(names, p.RebuildName(query))
			}
		})
	}
	add(p.Component(spout.Visible().ID))
	slices.Sort(names)
	return slices.Compact(names)
}
