package slots

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/postgres/internal/walstream"
)

// A server has few slots, so the spouts of a job that read one database share one, and its publication. The slot is named after the
// first of them, and the offsets of the others name it. So a spout keeps its slot when siblings are added or removed.

// LacksIdentity is SQL for the condition that the row c of pg_class is a table without a replica identity.
const LacksIdentity = `c.relkind = 'r' AND c.relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indimmediate
	AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'd' THEN i.indisprimary END)`

// WithChildren begins a query in which tree has the table $1, if there is one, its partitions and the tables that inherit from it.
const WithChildren = `WITH RECURSIVE tree(oid) AS (SELECT to_regclass($1)::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = tree.oid) `

// Reader is a spout that needs a slot. Its exported fields do not change once its siblings know it.
type Reader struct {
	Name       string // of the slot that it has by itself
	FormerName string // that it had if its option group is the one that a rename of the spout asks for; otherwise ""
	// JobPrefix begins the names of all spouts of its job, if the reader may have had another ID when it stored its offset; otherwise it is "".
	JobPrefix string
	HasGroup  bool      // the user has chosen Name
	Tables    []string  // as in the option tables
	Stored    *Evidence // nil: it has no offset

	assigning sync.Mutex // that of the first sibling guards share of all
	share     *Share
}

// StoredSlot returns the slot at which the reader's offset resumes; "": there is no offset, it names no slot, or the reader has another name now.
func (r *Reader) StoredSlot() string {
	if r.Stored == nil {
		return ""
	}
	name := r.Stored.ownName()
	hasMoved := r.JobPrefix != "" && strings.HasPrefix(name, r.JobPrefix)
	if isOwn := name == r.Name || name == r.FormerName || hasMoved; name == "" || !isOwn {
		return ""
	}
	return r.Stored.Slot
}

// Slot is what the readers of one slot have in common.
type Slot struct {
	Name string
	// Claiming is held for the methods of Claim that must not run concurrently.
	Claiming sync.Mutex
	Claim    Claim
	// MadeFor is the OID of the publication for which this run has made the slot; 0: it has not. Claiming guards it.
	MadeFor uint32

	readers []*Reader
}

// Share is a reader's part of a Slot.
type Share struct {
	*Slot
	Cursor *walstream.Cursor

	reader *Reader
}

// Assign returns the share of a reader. siblings include it, and are the same for each of them. The first call decides for all, by asking
// the server over conn. replicate opens a connection for replication.
func (r *Reader) Assign(ctx context.Context, conn *pgconn.PgConn, siblings []*Reader, replicate func(context.Context) (*pgconn.PgConn, error)) (*Share, error) {
	siblings[0].assigning.Lock()
	defer siblings[0].assigning.Unlock()
	if r.share != nil {
		return r.share, nil
	}
	names, err := chooseSlots(ctx, conn, siblings)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		slot := &Slot{Name: name}
		for i, reader := range siblings {
			if names[i] == name {
				slot.add(reader)
			}
		}
		for i, cursor := range walstream.New(name, len(slot.readers), replicate) {
			slot.readers[i].share = &Share{Slot: slot, Cursor: cursor, reader: slot.readers[i]}
		}
	}
	return r.share, nil
}

// add adds a reader. The claim gets the best evidence, which is an offset that names the slot.
func (s *Slot) add(r *Reader) {
	s.readers = append(s.readers, r)
	hasBetterClaim := r.Stored != nil && (s.Claim.stored == nil || r.Stored.Slot == s.Name)
	if hasBetterClaim {
		s.Claim.stored = r.Stored
	}
}

// chooseSlots returns the name of each reader's slot. Only a new reader without a name of the user's takes that of another.
func chooseSlots(ctx context.Context, conn *pgconn.PgConn, readers []*Reader) ([]string, error) {
	names := make([]string, len(readers))
	common := ""
	var joining []int
	for i, r := range readers {
		name, isNew, err := r.ownSlot(ctx, conn)
		if err != nil {
			return nil, err
		}
		if names[i] = name; r.HasGroup || len(readers) == 1 {
			continue
		}
		mayShare, err := r.mayShare(ctx, conn, name)
		switch {
		case err != nil:
			return nil, err
		case mayShare && isNew:
			joining = append(joining, i)
		case mayShare && common == "":
			common = name
		}
	}
	for _, i := range joining {
		if common == "" {
			common = names[i]
		}
		names[i] = common
	}
	return names, nil
}

// ownSlot returns the slot of a reader that joins no other. isNew says that neither an offset nor the server knows it.
func (r *Reader) ownSlot(ctx context.Context, conn *pgconn.PgConn) (name string, isNew bool, err error) {
	if name := r.StoredSlot(); name != "" {
		return name, false, nil
	}
	row, err := one(ctx, conn, `SELECT name FROM (SELECT slot_name FROM pg_replication_slots UNION SELECT pubname FROM pg_publication) known(name)
		WHERE name IN ($1, $2) ORDER BY name <> $1`, r.Name, r.FormerName)
	if isFormer := row != nil && r.FormerName != "" && string(row[0]) == r.FormerName; isFormer {
		return r.FormerName, false, nil
	}
	return r.Name, row == nil && r.Stored == nil, err
}

// mayShare reports whether the publication of a reader is or will be gstorm's own, and has all operations.
func (r *Reader) mayShare(ctx context.Context, conn *pgconn.PgConn, slot string) (bool, error) {
	unfit, err := one(ctx, conn, `SELECT 1 FROM pg_publication p WHERE pubname = $1 AND (pubupdate AND `+IsOwnPublication+`) IS NOT TRUE`, slot)
	for _, table := range r.Tables {
		if unfit == nil && err == nil {
			unfit, err = one(ctx, conn, WithChildren+`SELECT 1 FROM tree JOIN pg_class c USING (oid) WHERE `+LacksIdentity, quoteTable(table))
		}
	}
	return unfit == nil, err
}

// IsShared reports whether other spouts read the slot too.
func (s *Share) IsShared() bool { return len(s.readers) > 1 }

// IsNewcomer reports whether the reader has no offset, and a sibling has one. The slot may then have changes from before the reader's time.
func (s *Share) IsNewcomer() bool { return s.reader.Stored == nil && s.Claim.stored != nil }

// Holder returns what the reader's offsets must have. It follows Claim.Check.
func (s *Share) Holder() Holder {
	holder := s.Claim.holder
	if holder.Slot != "" && holder.Slot != s.reader.Name {
		holder.Instead = s.reader.Name
	}
	return holder
}

// AllTables returns the tables of all readers, as their options name them.
func (s *Share) AllTables() (tables []string) {
	for _, r := range s.readers {
		for _, table := range r.Tables {
			if !slices.Contains(tables, table) {
				tables = append(tables, table)
			}
		}
	}
	return tables
}

// PublishedForOthers returns the quoted names of the tables that the publication has for the other readers.
func (s *Share) PublishedForOthers(ctx context.Context, conn *pgconn.PgConn) (names []string, err error) {
	for _, r := range s.readers {
		if r == s.reader {
			continue
		}
		for _, table := range r.Tables {
			rows, err := query(ctx, conn, WithChildren+`SELECT format('%I.%I', nspname, relname) FROM tree JOIN pg_class c USING (oid)
				JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_publication_rel ON prrelid = c.oid JOIN pg_publication p ON p.oid = prpubid
				WHERE pubname = $2`, quoteTable(table), s.Name)
			if err != nil {
				return nil, err
			}
			for _, row := range rows {
				names = append(names, string(row[0]))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), nil
}

func quoteTable(name string) string { return broker.Quote(".", strings.Split(name, ".")...) }
