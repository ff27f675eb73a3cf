package evolve

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/state"
)

// convertLetter has a dead letter follow its component. No edit deletes one.
func (p *Plan) convertLetter(c *state.Change, put func(next *state.Change, used bool)) (err error) {
	next := *c
	next.Value, err = deadletters.Rename(c.Value, func(former string) string {
		if id, stays := p.ids[former]; stays {
			return id
		}
		if slices.Contains(slices.Collect(maps.Values(p.ids)), former) { // another component has moved to its id
			return former + "~removed"
		}
		return former
	})
	if err == nil {
		put(&next, true)
	}
	return err
}
