package fsm

import (
	"strings"

	"github.com/gstorm/gstorm/internal/service/standing"
)

// ChangeQueries changes the standing queries of a topology. The added ones get the command's index in the log as their number.
type ChangeQueries struct {
	Name string `json:"name"`
	standing.Change
}

func (c *ChangeQueries) name() string { return "change_queries" }

func (c *ChangeQueries) apply(s *State) error {
	t, err := s.alive(c.Name)
	if err != nil {
		return err
	}
	numbered := standing.Change{Drop: c.Drop}
	for _, q := range c.Add {
		q.Number = s.Revision
		numbered.Add = append(numbered.Add, q)
	}
	t = t.change()
	t.Queries = numbered.Apply(t.Queries)
	s.put(t)
	return nil
}

// requeried says what has changed.
func requeried(c *ChangeQueries) string {
	var parts []string
	if len(c.Add) > 0 {
		names := make([]string, len(c.Add))
		for i, q := range c.Add {
			names[i] = q.Name
		}
		parts = append(parts, "added or changed: "+listed(names))
	}
	if len(c.Drop) > 0 {
		parts = append(parts, "dropped: "+listed(c.Drop))
	}
	return strings.Join(parts, "; ")
}
