package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve/internal/keytypes"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/flowsql"
	"github.com/gstorm/gstorm/internal/query/sharing"
	"github.com/gstorm/gstorm/internal/value/trait"
	"github.com/gstorm/gstorm/stream/window"
)

// format is the number of the description's format. A change of what a field of part has needs the next one, and a migration.
const format = 1

// rebuildFormat is the format of a description with a rebuild. A version that ignored it would continue with incomplete state.
const rebuildFormat = 2

// sharedFormat is the format of a description with shared views, and perhaps a rebuild. The state of their readers is incomplete without them.
const sharedFormat = 3

// rangeFormat is the format of a description whose rebuild has a range. A version that ignored it would delete the rows before that.
const rangeFormat = 4

// description is the stored value state.Description.
type description struct {
	Format  int           `json:"format"`
	Parts   []*part       `json:"components"`
	Done    []string      `json:"done,omitempty"` // the edits that were applied, see edit.key
	Rebuild *plan.Rebuild `json:"rebuild,omitempty"`
	// Shared is not a part of Parts, which describe all queries as whole ones.
	Shared *sharing.Layout `json:"shared,omitempty"`
}

// valid reports whether a decoded description has the structure that this package relies on.
func (d *description) valid() bool {
	hasValidViews := d.Shared == nil || d.Shared.Valid()
	return d.Format >= 1 && hasValidViews && !slices.ContainsFunc(d.Parts, damaged)
}

// The kinds of parts, other than the names of built-in bolts.
const (
	spoutKind = "spout"
	sinkKind  = "sink" // transactional
	codeKind  = "bolt"
	// unknownKind is that of a component which is stored without a description, and is not in the topology.
	unknownKind = "unknown"
)

// followedShape is the Shape of a spout that follows files.
const followedShape = "follow=true"

// part describes a component.
type part struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty"` // as the user has chosen it; "": the id is generated
	Was     string `json:"was,omitempty"`  // the name before --rename-state, so that a rollback finds the state
	Kind    string `json:"kind"`
	Class   string `json:"class,omitempty"`
	Builtin bool   `json:"builtin,omitempty"`
	Unused  bool   `json:"unused,omitempty"` // the topology no longer has it

	// The meaning of its state.
	Target     string             `json:"target,omitempty"`  // what a built-in spout reads, or a sink writes
	Group      string             `json:"group,omitempty"`   // the name under which a server knows a built-in spout
	Earlier    string             `json:"earlier,omitempty"` // another Target that a spout has read since its offsets began
	Lost       *history.LostFiles `json:"lost,omitempty"`    // what a spout has read, and its offsets no longer name
	Former     []string           `json:"former,omitempty"`  // the other targets that a query has written
	Columns    []string           `json:"columns,omitempty"` // of a spout that reads its fields by position
	Offsets    bool               `json:"offsets,omitempty"`
	Key        []string           `json:"key,omitempty"`       // the fields whose values begin its keys, in that order
	KeyTypes   gstorm.Types       `json:"key_types,omitempty"` // the declared types of these fields
	Shape      string             `json:"shape,omitempty"`     // the options without which its values can't be read
	Aggregates []window.Output    `json:"aggregates,omitempty"`
	Compared   map[int]string     `json:"compared,omitempty"` // see window.ComparedTypes
	Query      *query             `json:"query,omitempty"`
	Expired    bool               `json:"expired,omitempty"` // an earlier version of the query has forgotten rows of its result
	Sides      []side             `json:"sides,omitempty"`
	States     []string           `json:"states,omitempty"`
	Timers     bool               `json:"timers,omitempty"`
	Sources    []string           `json:"sources,omitempty"` // the ids of the spouts upstream

	// Floor is plan.Component.Floor, as the last rebuild has left it.
	Floor *timerange.Floor `json:"floor,omitempty"`
	// Since is the --since of the last rebuild of an output; "": that had none.
	Since string `json:"since,omitempty"`
	// Mixed says that an output has rows that a former version of a query or function before it has computed.
	Mixed bool `json:"mixed,omitempty"`
	// MixedUntil is the latest time of the input of those rows: the watermark at the edit, or else the time of that checkpoint.
	MixedUntil int64 `json:"mixed_until,omitempty"`
	// Filters is the number of filters among its fused steps; nil: it has no such steps, or was described without that number.
	Filters *int `json:"filters,omitempty"`
	// Code has a digest for each step of a function over a table, whose query stores the results.
	Code []string `json:"code,omitempty"`
	// Steps has the sorted digests of its class, or of the functions among its fused steps, as far as they are known. They only serve a warning.
	Steps []string `json:"steps,omitempty"`
	// EditedAt is its watermark at the last edit of such a function before it, whose results its state has kept; nil: there was none.
	EditedAt *int64 `json:"edited_at,omitempty"`
	// Arguments are the fields that such a function gets.
	Arguments []string `json:"arguments,omitempty"`

	// What tells it from components with the same meaning; see place.go.
	Label      string   `json:"label,omitempty"`
	Upstream   string   `json:"upstream,omitempty"`
	Opaque     bool     `json:"opaque,omitempty"`
	Downstream []string `json:"downstream,omitempty"`
	Tail       string   `json:"tail,omitempty"`

	of         *plan.Component // nil in a stored part
	assumed    bool            // it is stored without a description
	localTimes bool            // a spout before the window reads times in a zone or format of its own, which a conversion does not know
	anyKey     string          // one of the keys that a built-in bolt has stored
}

// side is an input of a join or pattern.
type side struct {
	Sources []string `json:"sources,omitempty"`
	Fields  []string `json:"fields,omitempty"` // of a join, which stores values by position
}

// describe returns the parts of a plan, sorted by id.
func describe(p *plan.Plan) []*part {
	parts := make([]*part, len(p.Components))
	for i := range p.Components {
		parts[i] = partOf(p, &p.Components[i])
	}
	locate(p, parts)
	return parts
}

func partOf(p *plan.Plan, c *plan.Component) *part {
	d := &part{ID: c.ID, Name: nameOf(p, c), Kind: codeKind, Class: c.Class, Key: c.GroupedBy(), Timers: c.HasTimers(), of: c}
	impl := &c.Implementation
	options := plainOptions(impl.Options)
	if d.Builtin = impl.Type == gstorm.BuiltinImplementation; d.Builtin {
		d.Kind, d.Class = impl.Name, impl.Name
	}
	d.Label = d.Class
	switch writes, _, _ := c.Config.Bool(gstorm.Writes); {
	case c.Kind == gstorm.SpoutKind:
		d.Kind = spoutKind
		d.Offsets = c.Config[gstorm.Positions] == true || impl.Type == gstorm.NativeImplementation
		d.describeSource(p, options)
	case writes:
		d.Kind, d.Key, d.Target = sinkKind, nil, targetOf(c, options)
	case d.Builtin:
		d.describeBuiltin(p, options)
	default:
		shown, _ := c.Config[gstorm.StateNames].(map[string]any)
		d.States = declaredStates(c)
		var names []string
		for _, name := range d.States {
			names = append(names, fmt.Sprint(cmp.Or[any](shown[name], name)))
		}
		d.Label = cmp.Or(strings.Join(names, ", "), stepOf(d))
	}
	d.KeyTypes, d.Filters = keytypes.Of(c, d.Key), countFilters(c.Fused)
	d.Code, _, _ = c.Component.Config.Strings(gstorm.CallCode) // gstorm has written it
	d.Steps = digestsOf(&c.Component)
	d.Arguments = flowsql.ArgumentsOf(c.Component.Config)
	return d
}

func countFilters(steps []gstorm.Step) *int {
	if len(steps) == 0 {
		return nil
	}
	return new(len(slices.DeleteFunc(slices.Clone(steps), func(s gstorm.Step) bool { return s.Op != "filter" })))
}

func digestsOf(c *gstorm.Component) (digests []string) {
	if c.Code != "" {
		return []string{c.Code}
	}
	for _, step := range c.Fused {
		if step.Code != "" {
			digests = append(digests, step.Code)
		}
	}
	slices.Sort(digests)
	return digests
}

func declaredStates(c *plan.Component) []string {
	declared, _ := c.Config[gstorm.States].(map[string]any)
	return slices.Sorted(maps.Keys(declared))
}

// plainOptions returns options as JSON has them, so that they are equal whichever language has written them.
func plainOptions(options map[string]any) (plain map[string]any) {
	text, _ := json.Marshal(options) // options that are no JSON fail validation
	_ = json.Unmarshal(text, &plain)
	return plain
}

func (d *part) describeSource(p *plan.Plan, options map[string]any) {
	if sources, _ := options["sources"].([]any); d.Class == gstorm.HistorySpout && len(sources) > 0 { // after a backfill the offsets are those of the live source
		live, _ := sources[len(sources)-1].(map[string]any)
		d.Class, _ = live["builtin"].(string)
		d.Label, d.Offsets = d.Class, true
		options, _ = live["options"].(map[string]any)
	}
	if d.Builtin && trait.OfSpout(d.Class).Has(trait.Grouped) && fmt.Sprint(options["once"]) != "true" {
		group, _ := options["group"].(string)
		d.Group = cmp.Or(group, p.Topology+"-"+d.ID)
	}
	if (d.Class == "csv" || options["format"] == "csv") && options["header"] != true {
		d.Columns = names(options["fields"])
	}
	if d.Target = targetOf(d.of, options); options["follow"] == true {
		d.Shape = followedShape
	}
}

// targetOptions are the options of connectors that say what they read or write.
var targetOptions = []string{"url", "brokers", "path", "bucket", "prefix", "topic", "topics", "stream", "subject", "subjects", "list", "channel", "queue", "exchange", "table", "tables"}

func targetOf(c *plan.Component, options map[string]any) string {
	shown := secrets.Identity(options)
	if path, isText := shown["path"].(string); isText { // nodes have the topology's files in another directory
		shown["path"] = strings.TrimPrefix(filepath.Clean(path), filepath.Dir(c.At.File)+"/")
	}
	return optionsText(shown, targetOptions...)
}

// optionsText returns those of some options that are set, as in "length=60 slide=10".
func optionsText(options map[string]any, names ...string) string {
	var words []string
	for _, name := range names {
		value, isText := options[name].(string)
		if !isText && options[name] != nil {
			text, _ := json.Marshal(options[name]) // it was JSON
			value = string(text)
		}
		if value != "" {
			words = append(words, name+"="+value)
		}
	}
	return strings.Join(words, " ")
}

func (d *part) describeBuiltin(p *plan.Plan, options map[string]any) {
	c, by := d.of, names(options["by"])
	switch d.Kind {
	case "count":
		d.Label = fmt.Sprint(cmp.Or[any](options["count_as"], "count"))
	case "once":
	case "dedupe":
		if by == nil && len(c.Inputs) > 0 {
			by = inputFields(p, c.Inputs[0])
		}
	case "window":
		d.Shape, d.Aggregates = optionsText(options, "length", "slide", "gap", "tuples", "calendar", "offset", "zone", "call"), window.Outputs(options)
		var inputs []gstorm.Types
		for _, in := range c.Typed {
			inputs = append(inputs, in.Types)
		}
		d.Compared = window.ComparedTypes(d.Aggregates, typed.Common(inputs))
		for _, id := range sourcesOf(p, c.ID) {
			config := p.Component(id).Config
			d.localTimes = d.localTimes || config[gstorm.TimeZone] != nil || config[gstorm.TimeFormat] != nil
		}
		var outputs []string
		for _, o := range d.Aggregates {
			outputs = append(outputs, o.Name)
		}
		d.Label = strings.Join(slices.Sorted(slices.Values(outputs)), ", ")
	case "join":
		by = names(options["on"])
		for i, name := range names(options["sides"]) {
			if slices.Contains(names(options["table"]), name) {
				d.Shape = strings.TrimSpace(fmt.Sprintf("%s table=side%d", d.Shape, i+1))
			}
		}
		for _, in := range c.Inputs {
			d.Sides = append(d.Sides, side{sourcesOf(p, in.From), inputFields(p, in)})
		}
	case "match":
		numberSides(options["steps"], c.Inputs)
		d.Shape = strings.TrimSpace(optionsText(options, "within") + " steps=" + digest(optionsText(options, "steps")))
		for _, in := range c.Inputs {
			d.Sides = append(d.Sides, side{Sources: sourcesOf(p, in.From)})
		}
	case "sql":
		d.Query = describeQuery(p, c)
		if c.ToldTime() { // it has state
			d.Shape = "query=" + digest(optionsText(options, "sql", "stage"))
		}
	case "materialize":
		by, d.Target = names(options["key"]), targetOf(c, options) // that of a table in a file
		d.Shape = "fields=" + strings.Join(c.Outputs[gstorm.DefaultStream].Fields, ",")
	default:
		d.Label = stepOf(d)
		return
	}
	d.Key, _ = (&gstorm.TaskContext{GroupedBy: c.GroupedBy()}).KeyFields(by)
}

// numberSides replaces the components that the steps of a pattern name by the numbers of their inputs, which survive a rename.
func numberSides(steps any, inputs []gstorm.Input) {
	list, _ := steps.([]any)
	for _, item := range list {
		step, _ := item.(map[string]any)
		if i := slices.IndexFunc(inputs, func(in gstorm.Input) bool { return in.From == step["from"] }); i >= 0 {
			step["from"] = i
		}
		numberSides(step["any"], inputs)
	}
}

func inputFields(p *plan.Plan, in gstorm.Input) []string {
	return p.Component(in.From).Outputs[in.StreamID()].Fields
}

// names returns the names in an option that takes one or a list.
func names(option any) (list []string) {
	if name, isText := option.(string); isText {
		return []string{name}
	}
	items, _ := option.([]any)
	for _, item := range items {
		list = append(list, fmt.Sprint(item))
	}
	return list
}

var (
	// generatedID matches the ids of flow steps, of queries without INTO, and of what prints or sends their results.
	generatedID = regexp.MustCompile(`\.(count|sum|aggregate|top|join|persistent_aggregate|state_query|map|flat_map|each|project|send|dedupe|once|match)_|\.(filter|peek|return|finals)($|[_.])|^query_\d+($|\.)`)
	// helperSuffix matches what a query or a setting appends to a name, for the bolts that it adds.
	helperSuffix = regexp.MustCompile(`\.(where|join|match|window|having|select|once|outbox|sql|sink)$`)
	// sequence matches what makes an id unique.
	sequence = regexp.MustCompile(`_\d+$`)
)

// nameOf returns the name that the user has given to a component; "": it has none. Ruby numbers the unnamed components of one class by position.
func nameOf(p *plan.Plan, c *plan.Component) string {
	name := nameIn(c.ID)
	first := sequence.ReplaceAllString(name, "")
	if one, two := p.Component(first), p.Component(first+"_2"); one != nil && two != nil && one.Class != "" && one.Class == two.Class {
		return ""
	}
	return name
}

func nameIn(id string) string {
	if generatedID.MatchString(id) {
		return ""
	}
	return helperSuffix.ReplaceAllString(id, "")
}

// keeps reports whether the part is a built-in bolt with state of its own.
func (d *part) keeps() bool {
	return slices.Contains([]string{"count", "once", "dedupe", "window", "join", "match", "materialize"}, d.Kind) && !strings.Contains(d.Shape, "call=true") ||
		d.Kind == "sql" && d.Shape != ""
}

// stateful reports whether the description alone shows that the part has state.
func (d *part) stateful() bool { return d.keeps() || d.Offsets || d.Timers || len(d.States) > 0 }

// String returns the meaning of the part's state for the user.
func (d *part) String() string {
	var words []string
	switch d.Kind {
	case unknownKind:
		return "not described"
	case spoutKind:
		words = []string{"offsets of", cmp.Or(d.Class, "the spout"), secrets.URL(d.Target), d.Shape}
	case sinkKind:
		words = []string{"unwritten tuples of", cmp.Or(d.Class, "the sink"), secrets.URL(d.Target)}
	case codeKind:
		words = []string{cmp.Or(d.Class, "state")}
	case queryKind:
		words = []string{d.Kind}
		if d.Query != nil && d.keeps() {
			words = append(words, d.Query.Plan.Summary())
		}
	default:
		words = []string{d.Kind, d.Shape}
	}
	if len(d.Key) > 0 {
		words = append(words, "by", strings.Join(d.Key, ", "))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}
