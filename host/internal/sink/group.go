package sink

import (
	"encoding/json"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

const (
	// groupTuples is how many tuples a sink gets together at most.
	groupTuples = 10_000
	// largeGroupTuples is that number for a largeGroupWriter.
	largeGroupTuples = 50_000
	// codeTuples is that number for a sink that is the user's code behind the bolt outbox. It may write row by row, and its call has a time limit.
	codeTuples = 1000
	// groupBytes is the size from which on a group takes no more tuples.
	groupBytes = 4 << 20
)

// largeGroupWriter is a gstorm.Writer that may have a high cost for each group.
type largeGroupWriter interface {
	// TakesLargeGroups reports whether it wants up to largeGroupTuples together. It is called before Open.
	TakesLargeGroups() bool
}

// Group is tuples that a sink gets together.
type Group struct {
	*stored.List
	Commit  gstorm.Commit // its name, once it is stored
	Spent   bool          // set before Outbox.Written if nobody has kept anything of its tuples
	retried int           // bytes of its tuples that an earlier group has left unwritten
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

// sealedValue is a state.Waiting that is not encoded yet.
type sealedValue struct {
	key           string
	next          uint64
	recorded      uint64
	since         uint64
	target        string
	snapshots     string
	firstWritten  map[string]string
	groups        []*Group
	open, deleted bool
}

// text returns the stored form; nil if it is deleted. It has megabytes, so they are written once.
func (v *sealedValue) text() json.RawMessage {
	if v.deleted {
		return nil
	}
	const sourcesText = 1 << 10 // usually enough for the sources of a group
	tuples, size := 0, 100
	for _, g := range v.groups {
		tuples, size = tuples+g.Len(), size+g.TextLen()+sourcesText
	}
	text := fmt.Appendf(box.Room(size), `{"next":%d,"tuples":%d,`, v.next, tuples)
	if v.open {
		text = append(text, `"open":true,`...)
	}
	if v.recorded > 0 {
		text = fmt.Appendf(text, `"recorded":%d,"target":%q,"since":%d,`, v.recorded, v.target, v.since)
	}
	if v.snapshots != "" {
		text = append(jsontext.AppendString(append(text, `"snapshots":`...), v.snapshots), ',')
	}
	if v.firstWritten != nil {
		times, _ := json.Marshal(v.firstWritten) // it has only strings
		text = fmt.Appendf(text, `"first_written":%s,`, times)
	}
	text = append(text, `"groups":[`...)
	for i, g := range v.groups {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(g.AppendText(append(text, '[')), ']')
	}
	return append(text, "]}"...)
}
