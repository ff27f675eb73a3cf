package plan

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// writesAtomically reports whether a component is a sink that applies each batch in one transaction of a database.
func (c *Component) writesAtomically() bool { return c.Kind == gstorm.BoltKind && c.Has(trait.Columns) }

// TakesTransactions reports whether a bolt gets whole transactions of a captured database; see package transaction.
func (p *Plan) TakesTransactions(c *Component) bool {
	return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return p.PassesTransactions(p.Component(in.From), c) })
}

// PassesTransactions reports whether a component sends whole transactions to one of its consumers. from may be nil.
// The buffers and gates of a rebuild stay until the run ends, so they pass on what their edge does.
func (p *Plan) PassesTransactions(from, to *Component) bool {
	if from != nil && from.forwardsLiveTuples() {
		from = from.Visible()
	}
	if to.forwardsLiveTuples() {
		to = p.Component(to.Consumers[to.Inputs[0].StreamID()][0].Component)
	}
	isQuery := to.IsStatefulQuery() && !to.Lockstep()
	switch {
	case from == nil, !isQuery && !to.writesAtomically():
		return false
	case from.Has(trait.Captures):
		return true
	case from.IsSharedView(), from.IsStatefulQuery() && !isQuery:
		return p.TakesTransactions(from)
	}
	return false
}

func (c *Component) forwardsLiveTuples() bool {
	return c.Hidden != nil && (c.Hidden.Role == Buffer || c.Hidden.Role == Gate)
}

// FeedsOnlyAtomicSinks reports whether all consumers of a component apply its changes to a table by key, a batch in one transaction.
// For a stage of a query that calls a function, it looks at the consumers of the last stage.
func (p *Plan) FeedsOnlyAtomicSinks(c *Component) bool {
	p = p.Visible()
	c = p.Component(c.Visible().ID)
	return !slices.ContainsFunc(c.Consumers[gstorm.DefaultStream], func(consumer Consumer) bool {
		to := p.Component(consumer.Component)
		if to.IsSQLFunction() || c.IsSQLFunction() {
			return !p.FeedsOnlyAtomicSinks(to)
		}
		options := to.Implementation.Options
		return !to.writesAtomically() || options["changes"] != true || options["upsert"] == nil
	})
}

// CombinedCaptures returns the IDs of the change spouts that a query reads directly, except those that it only looks up.
func (p *Plan) CombinedCaptures(query *Component) (spouts []string) {
	for i, in := range query.Inputs {
		if p.Component(in.From).Has(trait.Captures) && p.role(query, i) == eventtime.Stream && !slices.Contains(spouts, in.From) {
			spouts = append(spouts, in.From)
		}
	}
	return spouts
}

// FeedsOnlyTables reports whether each change of a query's result is replaced by later ones, so that nobody acts on it.
func (p *Plan) FeedsOnlyTables(query *Component) bool {
	nets, _, _ := query.Config.Bool(gstorm.NetChanges) // it was validated
	return nets || query.IsSharedView() || p.FeedsOnlyAtomicSinks(query)
}

// ShowsEachCommit reports whether a spout passes transactions to a query whose single changes somebody sees.
func (p *Plan) ShowsEachCommit(spout *Component) bool {
	p = p.Visible()
	spout = p.Component(spout.Visible().ID)
	return slices.ContainsFunc(spout.Consumers[gstorm.DefaultStream], func(consumer Consumer) bool {
		to := p.Component(consumer.Component)
		nets, _, _ := to.Config.Bool(gstorm.NetChanges) // it was validated
		return to.IsStatefulQuery() && p.PassesTransactions(spout, to) && !nets && !p.FeedsOnlyAtomicSinks(to)
	})
}
