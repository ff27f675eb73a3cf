package mysql

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/connectors/mysql/internal/cascade"
)

// position is a place in the binlog between two transactions.
type position struct {
	File string `json:"file"`
	At   uint32 `json:"at"`
}

// String implements fmt.Stringer.
func (p position) String() string { return fmt.Sprintf("%s:%d", p.File, p.At) }

// compare orders positions. The number at the end of a file's name can get more digits.
func (p position) compare(other position) int {
	return cmp.Or(cmp.Compare(len(p.File), len(other.File)), cmp.Compare(p.File, other.File), cmp.Compare(p.At, other.At))
}

// offset is the place of a change, of a row of the snapshot, or of a mark. It is stored as JSON, and not changed once a message has it.
type offset struct {
	Format   format       `json:"format"`
	position              // where its transaction begins; for the snapshot, up to where that has seen the binlog
	Server   string       `json:"server"`             // whose binlog it is
	Created  uint32       `json:"created,omitempty"`  // when the file was begun, which tells it from a later one of the same name; 0: unknown
	Number   int64        `json:"number,omitempty"`   // grows with the changes of the transaction; 0: before the first
	Half     bool         `json:"half,omitempty"`     // it is the delete before an update of the key, which has the same number
	Snapshot []segment    `json:"snapshot,omitempty"` // so far
	Row      rowID        `json:"row,omitzero"`       // the last changed row of the transaction so far
	History  *history     `json:"history,omitempty"`  // nil: not read yet
	Source   *sourceState `json:"source,omitempty"`
	table    string
	copied   bool // it is of the snapshot
}

// format is the number of an offset's format. Format 0 has no number, and lacks Row, History and Source, which it adopts from the server.
// Format 1 lacks sourceState.Reloads, Links, Stale and Namings.
type format struct{}

const currentFormat = "2"

// MarshalJSON implements json.Marshaler.
func (format) MarshalJSON() ([]byte, error) { return []byte(currentFormat), nil }

// UnmarshalJSON implements json.Unmarshaler.
func (*format) UnmarshalJSON(number []byte) error {
	if string(number) != currentFormat && string(number) != "1" {
		return fmt.Errorf("its format %s needs a newer version of gstorm", number)
	}
	return nil
}

// rowID identifies a change within its transaction on all servers.
type rowID struct {
	Table  string `json:"table"`
	Number int64  `json:"number"` // among the table's changes, from 1
}

// sourceState is the part of an offset that rarely changes. Offsets share it, so it is copied for a change. Tables have their databases.
type sourceState struct {
	Columns    map[string]columnTypes         `json:"columns"`              // by table
	Requests   []string                       `json:"requests,omitempty"`   // the IDs of --resnapshot that have taken effect
	Resnapshot []string                       `json:"resnapshot,omitempty"` // the tables that have a snapshot whatever the option start says
	Truncate   []string                       `json:"truncate,omitempty"`   // those whose truncate is still to be emitted, parents first
	Replicated replicated                     `json:"replicated,omitzero"`
	Scope      capture.Scope                  `json:"scope,omitzero"`
	Reloads    capture.Reloads                `json:"reloads,omitempty"`
	Links      cascade.Links                  `json:"links,omitempty"`   // the foreign keys whose actions can reach the tables
	Stale      []string                       `json:"stale,omitempty"`   // the tables that await a repair, because such an action may have changed them
	Namings    map[string]tableschema.Namings `json:"namings,omitempty"` // by table, those that the definition before its snapshot has to tell
}

// with returns the offset with another state.
func (o *offset) with(source sourceState) offset {
	at := *o
	at.Source = &source
	return at
}

// withColumns returns the offset with other types of a table.
func (o *offset) withColumns(t *table, types columnTypes) offset {
	source := *o.Source
	source.Columns = maps.Clone(source.Columns)
	source.Columns[t.String()] = types
	return o.with(source)
}

// withNamings returns the offset with other namings of a table.
func (o *offset) withNamings(t *table, n tableschema.Namings) offset {
	source := *o.Source
	source.Namings = map[string]tableschema.Namings{}
	maps.Copy(source.Namings, o.Source.Namings)
	if source.Namings[t.String()] = n; len(n) == 0 {
		delete(source.Namings, t.String())
	}
	return o.with(source)
}

// String implements fmt.Stringer.
func (o *offset) String() string {
	if o.copied && len(o.Snapshot) > 0 {
		return fmt.Sprintf("table %s, row %v of the snapshot", o.table, o.Snapshot[len(o.Snapshot)-1].Last)
	}
	return fmt.Sprintf("table %s, the transaction at %s", o.table, o.position)
}

// after reports whether a change, or its second half, is behind another place.
func (o *offset) after(other *offset) bool {
	order := cmp.Or(o.compare(other.position), cmp.Compare(o.Number, other.Number))
	return order > 0 || order == 0 && other.Half
}

const createPositions = "CREATE TABLE IF NOT EXISTS gstorm_positions (`group` varbinary(767) PRIMARY KEY, position longblob NOT NULL) ENGINE = InnoDB"

// groupOffset keeps the offset of a run without checkpoints in the table gstorm_positions.
type groupOffset struct {
	values  catalog.Values
	group   string
	db      *conn
	stored  *offset
	written string // what the row has; "": unknown, because of an error or a restart of the server

	mu       sync.Mutex // guards all below
	open     broker.Sequence[*offset]
	conflict bool // another run has changed the row
}

// readOffset returns the stored offset of a group; nil: there is none.
func readOffset(ctx context.Context, db *conn, group string) (o *offset, err error) {
	row, err := db.one(ctx, "SELECT position FROM gstorm_positions WHERE `group` = "+quoteText(group))
	if row == nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(row[0]), &o); err != nil {
		return nil, broker.Permanent(fmt.Errorf("the offset of the group %q in gstorm_positions is invalid: delete it, or set the option group: %w", group, err))
	}
	return o, nil
}

// receive notes a place. One without a tuple is handled at once. g may be nil.
func (g *groupOffset) receive(at *offset, handled bool) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open.Receive(at); handled {
		g.open.Handle(at)
	}
}

// settle stores up to where all is handled.
func (g *groupOffset) settle(ctx context.Context, handled []fmt.Stringer) error {
	g.mu.Lock()
	for _, at := range handled {
		g.open.Handle(at.(*offset))
	}
	reached, ok := g.open.Reached()
	g.mu.Unlock()
	if !ok || reached == g.stored {
		return nil
	}
	err := g.store(ctx, reached)
	if err != nil {
		g.db.close()
		g.db, g.written = nil, ""
	}
	return err
}

func (g *groupOffset) store(ctx context.Context, at *offset) (err error) {
	if g.db == nil {
		if g.db, err = connect(ctx, g.values); err != nil {
			return err
		}
	}
	before, err := g.db.one(ctx, "SELECT position FROM gstorm_positions WHERE `group` = "+quoteText(g.group))
	if err != nil {
		return err
	}
	if g.written != "" && before != nil && before[0] != g.written {
		g.mu.Lock()
		g.conflict = true
		g.mu.Unlock()
	}
	text, _ := json.Marshal(at) // it has only texts and numbers
	if err = g.db.exec(ctx, fmt.Sprintf("REPLACE INTO gstorm_positions VALUES (%s, %s)", quoteText(g.group), quoteText(string(text)))); err == nil {
		g.stored, g.written = at, string(text)
	}
	return err
}

// check returns an error if another run uses the group. g may be nil.
func (g *groupOffset) check() error {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.conflict {
		return broker.Permanent(fmt.Errorf("another run changes the offset of the group %q, so changes are read twice: stop one, or give each its own option group", g.group))
	}
	return nil
}
