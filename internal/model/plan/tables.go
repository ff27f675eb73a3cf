package plan

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Reloads reports whether the component delivers a whole lookup table at every start. It is a spout of finite files or of a database's table that only feeds such
// tables, or a bolt without state between them. Its stored offsets and carried tuples are ignored, and its consumers replace their tables.
func (c *Component) Reloads() bool { return c.reloads }

// LookupTables returns the IDs of the spouts that feed the tables of a built-in bolt sql or join, sorted. Versioned tables are included.
func (p *Plan) LookupTables(bolt string) []string {
	return p.tableFeeders(bolt, func(c *Component, _ string) bool { return c.Kind == gstorm.SpoutKind })
}

// AwaitedTables returns those of LookupTables whose first rows the bolt's lookups wait for.
func (p *Plan) AwaitedTables(bolt string) []string {
	c := p.Component(bolt)
	isOriginalOrCopy := c.Hidden == nil || c.Hidden.Role == Copy
	if hasIdleSpouts := p.Rebuild != nil && p.Rebuild.Compares; hasIdleSpouts && isOriginalOrCopy { // these have lost their traits
		return p.visible.AwaitedTables(c.Visible().ID)
	}
	return p.tableFeeders(bolt, (*Component).awaitedAs)
}

// FeedsTable reports whether the tuples of a component lead to a table of a bolt.
func (p *Plan) FeedsTable(id, bolt string) bool {
	return len(p.tableFeeders(bolt, func(c *Component, _ string) bool { return c.ID == id })) > 0
}

// TableInputs describes each input of a bolt.
func (p *Plan) TableInputs(bolt *Component) []eventtime.TableInput {
	inputs := make([]eventtime.TableInput, len(bolt.Inputs))
	for i, in := range bolt.Inputs {
		role := p.role(bolt, i)
		hasOwnTimes := func(c *Component) bool {
			makesTimes := c.ToldTime() && !c.isOneOf("sql") // a query only has those of its spouts
			return makesTimes || c.Kind == gstorm.SpoutKind && (c.HasEventTime() || !c.awaitedAs(role))
		}
		if role != eventtime.Stream {
			inputs[i] = eventtime.TableInput{Reloads: p.Component(in.From).reloads, Untimed: !slices.ContainsFunc(p.feeders(in.From), hasOwnTimes)}
			inputs[i].Lags = p.IsLive() && slices.ContainsFunc(p.feeders(in.From), (*Component).scans)
		}
	}
	return inputs
}

// CapturesIntoState reports whether a spout takes a snapshot of tables that bolts keep in their state, and whether only such bolts get it.
func (p *Plan) CapturesIntoState(spout *Component) (some, only bool) {
	options := spout.Implementation.Options
	if !captures(&spout.Implementation) || options["start"] != "first" {
		return false, false
	}
	only = true
	p.eachSubscription(spout, func(to *Component, input int) {
		keeps := p.role(to, input) != eventtime.Stream || to.isOneOf("sql") && to.ToldTime() && options["primary_key"] != nil
		some, only = some || keeps, only && keeps
	})
	some = some || slices.ContainsFunc(p.Components, func(c Component) bool { return p.FeedsTable(spout.ID, c.ID) })
	return some, some && only
}

// CapturedTables returns the option tables of a change spout.
func (c *Component) CapturedTables() []string { return Names(c.Implementation.Options["tables"]) }

// awaitedAs reports whether the component is a spout that the lookups of an input with a role wait for. Versions need only their watermarks,
// except those of a snapshot, which come in the order of their keys. Other spouts than these may never pause.
func (c *Component) awaitedAs(role string) bool {
	switch {
	case c.Kind != gstorm.SpoutKind:
		return false
	case role == eventtime.Versions:
		return captures(&c.Implementation)
	}
	readsStream := c.Has(trait.LoadsStream) && c.Implementation.Options["stream"] != nil
	return c.Config[gstorm.TimeStatic] == true || c.readsFiles() || readsStream || c.Has(trait.Loads)
}

// Has reports whether the component is a built-in one with a trait.
func (c *Component) Has(t trait.Trait) bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && trait.Of(string(c.Kind), c.Implementation.Name).Has(t)
}

func (c *Component) isOneOf(builtins ...string) bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && slices.Contains(builtins, c.Implementation.Name)
}

func (c *Component) readsFiles() bool {
	return c.Has(trait.Files) && c.Implementation.Options["path"] != "-"
}

// EndsWithFiles reports whether the component is a built-in spout of files that it does not follow.
func (c *Component) EndsWithFiles() bool {
	return c.readsFiles() && fmt.Sprint(c.Implementation.Options["follow"]) != "true" // SQL has it in quotes
}

// Ends reports whether the component is a built-in spout that finishes after its files, or after the current rows of a database's table.
func (c *Component) Ends() bool {
	return c.EndsWithFiles() || c.scans() && c.Implementation.Options[history.ReloadEveryOption] == nil
}

// scans reports whether the component is a built-in spout that reads the current rows of a database's table, or of an export in a bucket.
func (c *Component) scans() bool {
	if c.Has(trait.Objects) {
		return c.ReloadsByDifference()
	}
	return c.Has(trait.Scans) || c.Has(trait.ScansIfOnce) && fmt.Sprint(c.Implementation.Options["once"]) == "true"
}

// ReloadsByDifference reports whether the component is a history.Reloader.
func (c *Component) ReloadsByDifference() bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && c.Implementation.Options[history.ReloadKeyOption] != nil
}

// ReadsLogOfChanges reports whether the component is a spout whose later files replace the rows of earlier ones.
func (c *Component) ReadsLogOfChanges() bool {
	return c.Kind == gstorm.SpoutKind && Names(c.Implementation.Options[history.LogKeyOption]) != nil
}

// IsLive reports whether a spout may run on after the files and tables of the topology were read.
func (p *Plan) IsLive() bool {
	return slices.ContainsFunc(p.Components, func(c Component) bool {
		hasOwnInput := c.Kind == gstorm.SpoutKind && !c.Has(trait.DeadLetters) && !c.isOneOf("empty")
		return hasOwnInput && !c.Ends()
	})
}

// HasEventTime reports whether the component is a spout whose tuples have their time in a field.
func (c *Component) HasEventTime() bool {
	field, _ := c.Config[gstorm.TimeField].(string)
	if c.Kind != gstorm.SpoutKind || field == "" || c.Config[gstorm.TimeStatic] == true {
		return false
	}
	reader, err := eventtime.NewReader(field, "", "")
	for _, stream := range c.Outputs {
		if err == nil && reader.In(stream.Fields) {
			return true
		}
	}
	return false
}

// role returns how a bolt uses an input, as gstorm.Lookups has it.
func (p *Plan) role(bolt *Component, input int) string {
	if roles := Names(bolt.Config[gstorm.Lookups]); bolt.isOneOf("sql") && input < len(roles) {
		return roles[input]
	}
	options := bolt.Implementation.Options
	sides := Names(options["sides"])
	if !bolt.isOneOf("join") || input >= len(sides) || !slices.Contains(Names(options["table"]), sides[input]) {
		return eventtime.Stream
	}
	feeders := p.feeders(bolt.Inputs[input].From)
	switch {
	case slices.ContainsFunc(feeders, (*Component).HasEventTime):
		return eventtime.Versions
	case slices.ContainsFunc(feeders, func(c *Component) bool { return c.Kind == gstorm.SpoutKind && c.Config[gstorm.TimeStatic] != true }):
		return eventtime.Table
	}
	return eventtime.Replaceable
}

// feeders returns a component and all that are upstream of it.
func (p *Plan) feeders(id string) []*Component {
	found := []*Component{p.Component(id)}
	for i := 0; i < len(found); i++ {
		for _, in := range found[i].Inputs {
			if from := p.Component(in.From); !slices.Contains(found, from) {
				found = append(found, from)
			}
		}
	}
	return found
}

// tableFeeders returns the sorted IDs of the chosen components upstream of a bolt's tables.
func (p *Plan) tableFeeders(id string, chosen func(c *Component, role string) bool) (ids []string) {
	bolt := p.Component(id)
	for i, in := range bolt.Inputs {
		role := p.role(bolt, i)
		if role == eventtime.Stream {
			continue
		}
		for _, c := range p.feeders(in.From) {
			if chosen(c, role) {
				ids = append(ids, c.ID)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// eachSubscription visits the inputs that get a stream of a component.
func (p *Plan) eachSubscription(from *Component, visit func(to *Component, input int)) {
	for _, consumers := range from.Consumers {
		for _, consumer := range consumers {
			to := p.Component(consumer.Component)
			for i, in := range to.Inputs {
				if in.From == from.ID {
					visit(to, i)
				}
			}
		}
	}
}

// findReloads marks the largest set of components that get all their input from each other, and only feed each other and replaceable tables.
func (p *Plan) findReloads() {
	for i := range p.Components {
		c := &p.Components[i]
		readsWhole := c.Ends() && !c.ReloadsByDifference()
		c.reloads = len(c.Consumers) > 0 && (readsWhole || c.isStateless() && !c.FeedsBack())
	}
	for changed := true; changed; {
		changed = false
		for i := range p.Components {
			c := &p.Components[i]
			if !c.reloads {
				continue
			}
			c.reloads = !slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return !p.Component(in.From).reloads })
			p.eachSubscription(c, func(to *Component, input int) {
				c.reloads = c.reloads && (to.reloads || p.role(to, input) == eventtime.Replaceable)
			})
			changed = changed || !c.reloads
		}
	}
}

// isStateless reports whether the component is a bolt that can get its input again. One in Go may be a gstorm.Keeper without declaring it.
func (c *Component) isStateless() bool {
	if c.Kind != gstorm.BoltKind || c.ToldTime() || c.KeepsState() || c.Config[gstorm.Writes] == true {
		return false
	}
	kind := c.Implementation.Type
	return c.Has(trait.Pure) || kind != gstorm.BuiltinImplementation && kind != gstorm.NativeImplementation
}
