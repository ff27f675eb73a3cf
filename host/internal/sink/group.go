package sink

import (
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/stored"
)

const (
	// groupTuples is how many tuples a sink gets together at most.
	groupTuples = 10_000
	// groupBytes is the size from which on a group takes no more tuples.
	groupBytes = 4 << 20
)

// Group is tuples that a sink gets together.
type Group struct {
	*stored.List
	Commit gstorm.Commit // its name, once it is stored
}

func (g *Group) full(most int) bool { return g.Len() >= most || g.TextLen() >= groupBytes }

// readGroup reads a stored group.
func readGroup(text json.RawMessage) (*Group, error) {
	list, err := stored.ReadList(text)
	if err != nil {
		return nil, err
	}
	return &Group{List: list}, nil
}
