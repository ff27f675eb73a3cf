package plan

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// FiniteVersions reports for each input of a bolt whether it has the versions of a temporal join, and these come from files that end.
func (p *Plan) FiniteVersions(bolt *Component) []bool {
	p, bolt = p.Visible(), p.Visible().Component(bolt.Visible().ID) // a rebuild gives it other inputs
	isEndlessOrUntimed := func(c *Component) bool {
		return c.Kind == gstorm.SpoutKind && (!c.EndsWithFiles() || !c.HasEventTime())
	}
	finite := make([]bool, len(bolt.Inputs))
	for i, in := range bolt.Inputs {
		finite[i] = p.role(bolt, i) == eventtime.Versions && !slices.ContainsFunc(p.feeders(in.From), isEndlessOrUntimed)
	}
	return finite
}

// FeedsVersions reports whether the plan has a spout of files with an ID whose rows become the versions of a temporal join, directly or
// through steps without state.
func (p *Plan) FeedsVersions(id string) bool {
	asVersions, _ := p.timedUses(id)
	return asVersions
}

// OnlyFeedsVersions reports whether FeedsVersions holds, and no other input depends on the watermark of that spout.
func (p *Plan) OnlyFeedsVersions(id string) bool {
	asVersions, otherwise := p.timedUses(id)
	return asVersions && !otherwise
}

// HasOnlyVersions reports whether FeedsVersions holds, and the rows of that spout reach nothing else. Reading them again then repeats no result.
func (p *Plan) HasOnlyVersions(id string) bool {
	return p.FeedsVersions(id) && p.onlyReachesVersions(p.Component(id))
}

func (p *Plan) onlyReachesVersions(from *Component) bool {
	hasConsumers, only := false, true
	p.eachSubscription(from, func(to *Component, input int) {
		isVersions := p.role(to, input) == eventtime.Versions
		hasConsumers, only = true, only && (isVersions || to.PassesRows() && p.onlyReachesVersions(to))
	})
	return hasConsumers && only
}

// timedUses reports how the bolts that depend on the watermark of a spout of files use its rows. Both results are false for another ID.
func (p *Plan) timedUses(spout string) (asVersions, otherwise bool) {
	var follow func(from *Component)
	follow = func(from *Component) {
		p.eachSubscription(from, func(to *Component, input int) {
			switch {
			case p.role(to, input) == eventtime.Versions:
				asVersions = true
			case to.PassesRows():
				follow(to)
			case to.ToldTime() || p.LeadsToTimed(to.ID):
				otherwise = true
			}
		})
	}
	if c := p.Component(spout); c != nil && c.readsFiles() {
		follow(c)
	}
	return asVersions, otherwise
}

// PassesRows reports whether the component is a bolt that handles each tuple by itself, as far as it declares.
func (c *Component) PassesRows() bool {
	return c.Kind == gstorm.BoltKind && !c.ToldTime() && !c.KeepsState() && !c.FeedsBack()
}

// IsVersionsInput reports whether the consumer of an edge uses its tuples only as the versions of a temporal join.
func (p *Plan) IsVersionsInput(e Edge) bool {
	bolt, isUsed := p.Component(e.To), false
	for i, in := range bolt.Inputs {
		if in.From != e.From || in.StreamID() != e.Stream {
			continue
		}
		if p.role(bolt, i) != eventtime.Versions {
			return false
		}
		isUsed = true
	}
	return isUsed
}

// EmitsRowsOfFiles reports whether a component is a spout of files, or only follows such spouts through steps without state.
func (p *Plan) EmitsRowsOfFiles(id string) bool {
	return !slices.ContainsFunc(p.feeders(id), func(c *Component) bool { return !c.readsFiles() && !c.PassesRows() })
}
