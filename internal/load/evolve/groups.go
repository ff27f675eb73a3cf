package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// needsGroup reports whether the offsets in a checkpoint are not enough for a spout to resume under another group.
func (d *part) needsGroup() bool { return trait.OfSpout(d.Class).Has(trait.NeedsGroup) }

// movesWithSlot reports whether a spout has another default group only because of its new ID, and resumes at the replication slot that its offset
// names. That of 0.4 names none.
func (d *deciding) movesWithSlot(o, n *part) bool {
	job, isDefault := strings.CutSuffix(n.Group, "-"+n.ID)
	if !isDefault || n.of.Implementation.Options["group"] != nil || o.Group != job+"-"+o.ID {
		return false
	}
	for _, text := range cmp.Or(d.inv.components[o.ID], &holdings{}).cut {
		var offset struct{ Holder struct{ Slot string } }
		if json.Unmarshal(text, &offset) == nil && offset.Holder.Slot != "" {
			return true
		}
	}
	return false
}

// Regrouped returns a refusal for each spout whose rename would change its default group, so that it would read its source again or miss a part
// of it. checkpoints says that the running version has some, which hold the offsets of most spouts.
func Regrouped(running, next *plan.Plan, checkpoints bool) (refusals []string) {
	before, after := describe(running), describe(next)
	for _, o := range before {
		if o.Group == "" || find(after, o.ID) != nil || checkpoints && o.Offsets || !o.Offsets && !o.needsGroup() {
			continue
		}
		for _, n := range after {
			if n.Class == o.Class && n.Target == o.Target && find(before, n.ID) == nil && n.Group != o.Group && n.of.Implementation.Options["group"] == nil {
				refusals = append(refusals, fmt.Sprintf("spout %s is called %s now, so its server would not know its offsets: set its option group to %s to resume, or to another name to start again",
					o.ID, n.ID, o.Group))
			}
		}
	}
	return refusals
}
