package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgtype"
)

// Drift is a difference between two shapes of a table that changes its content without changes in the log. The functions of this file return
// its cause as a clause for capture.Stop, or "" if there is none.

// identityDrift compares which table has the name, and whether its changes are published.
func identityDrift(was, now *shape) string {
	switch {
	case now.OID != was.OID:
		return "another table has its name now, as after a migration by copy and rename or the restore of a dump"
	case now.Entry != was.Entry && was.Entry != 0:
		return "the table was removed from the publication, or its entry there was replaced"
	}
	for _, child := range now.Unpublished {
		if !slices.Contains(was.Unpublished, child) {
			return fmt.Sprintf("the table %s inherits from it, and is not in the publication", child)
		}
	}
	for _, action := range was.Actions {
		if !slices.Contains(now.Actions, action) {
			return "the publication no longer has the operation " + action
		}
	}
	return ""
}

func lostPartition(name string) string {
	return fmt.Sprintf("the partition %s had rows, and was detached or dropped", name)
}

// partDrift compares the partitions. onlyAdds is true if the table has only gained rows.
func (c *changes) partDrift(ctx context.Context, was, now *shape) (cause string, onlyAdds bool, err error) {
	for _, old := range was.Parts {
		if old.Filled && old.Gone == 0 && !old.continues(now.part(old.OID)) {
			return lostPartition(old.Name), false, nil
		}
	}
	for _, p := range now.Parts {
		if unlogged, err := c.lostLog(ctx, was, now, p); unlogged || err != nil {
			return fmt.Sprintf("%s has been UNLOGGED, so the log lacks its changes", p.Name), false, err
		}
		if p.continues(was.part(p.OID)) {
			continue
		}
		brought, err := now.broughtRows(ctx, c.db, p, c.refreshesFreely(now))
		if err != nil {
			return "", false, err
		}
		if brought {
			cause = fmt.Sprintf("the partition %s was attached with rows", p.Name)
		}
	}
	return cause, cause != "", nil
}

// lostLog reports whether a part of now has been unlogged for a time since was.
func (c *changes) lostLog(ctx context.Context, was, now *shape, p part) (bool, error) {
	old := cmp.Or(was.part(p.OID), &part{File: p.OID}) // a table's first file has its OID
	if old.Unlogged != p.Unlogged {
		return true, nil
	}
	altered := slices.ContainsFunc(now.Columns, func(a attribute) bool { // columnDrift judges such a rewrite
		before := was.column(a.Name)
		return before == nil || before.Altered != a.Altered
	})
	mayHaveDroppedIt := now.lostColumnOf(was) || now.lostColumnBetween(was.Numbered, now.Numbered+1) // the column whose change has rewritten the table
	if old.File == p.File || altered || mayHaveDroppedIt {
		return false, nil
	}
	return now.wasUnlogged(ctx, c.db, p)
}

// continues reports whether a part is in another shape too, and was not detached between the two.
func (p part) continues(other *part) bool {
	return other != nil && other.Gone == 0 && other.Attached == p.Attached
}

// emits reports whether tuples have a column.
func (c *changes) emits(column string) bool {
	fields := c.values.Texts("fields")
	return len(fields) == 0 || slices.Contains(fields, column)
}

// columnDrift compares the emitted columns.
func (c *changes) columnDrift(ctx context.Context, was, now *shape) (string, error) {
	rewritten := slices.ContainsFunc(now.Parts, func(p part) bool {
		old := was.part(p.OID)
		return old != nil && old.File != p.File
	})
	for _, a := range now.Columns {
		i := slices.IndexFunc(was.Columns, func(old attribute) bool { return old.Number == a.Number })
		if i >= 0 && was.Columns[i].Name != a.Name && !a.Generated && (c.emits(a.Name) || c.emits(was.Columns[i].Name)) {
			return fmt.Sprintf("the column %s was renamed to %s", was.Columns[i].Name, a.Name), nil
		}
		if !c.emits(a.Name) || a.Generated {
			continue
		}
		// what has happened counts only if the table has rows that it has changed.
		old, what, rows := was.column(a.Name), "", quoteAll(a.Name)+" IS DISTINCT FROM NULL"
		switch {
		case old == nil && a.Default:
			what = "was added with a default"
		case old == nil && now.lostColumnBetween(was.Numbered, a.Number):
			what, rows = "may have been dropped and added again", "true"
		case old == nil && rewritten:
			what, rows = "was added with a default", rows+" AND "+writtenBy(a.Altered)
		case old == nil && c.refreshesFreely(now) && now.lostColumnOf(was):
			what, rows = "may have replaced one that had its name for a while", "true"
		case old == nil:
		case old.Number != a.Number:
			what, rows = "was dropped and added again", "true"
		case old.Generated:
			what = "is no longer generated"
		case !widens(*old, a):
			what, rows = "was converted to another type", "true"
		case slices.ContainsFunc(old.Labels, func(label string) bool { return !slices.Contains(a.Labels, label) }) && old.Type == a.Type:
			what = "has an enum whose value was renamed"
		case rewritten && old.Altered != a.Altered && (c.refreshesFreely(now) || !retypedBy(was, now, a.Altered)): // a widening can have a USING
			what, rows = "was rewritten by ALTER TABLE", fmt.Sprintf("xmin = '%d'::xid", a.Altered)
		}
		if what == "" {
			continue
		}
		if changed, err := now.hasRows(ctx, c.db, now.OID, rows); changed || err != nil {
			return fmt.Sprintf("the column %s %s", a.Name, what), err
		}
	}
	return "", nil
}

// refreshesFreely reports whether drift of a table needs no person. A mere suspicion then counts as drift too.
func (c *changes) refreshesFreely(table *shape) bool {
	return c.policy().Automatic && len(table.Key) > 0
}

// lostColumnOf reports whether a column of an earlier shape was dropped since.
func (s *shape) lostColumnOf(was *shape) bool {
	return slices.ContainsFunc(was.Columns, func(old attribute) bool {
		return !old.Dropped && !slices.ContainsFunc(s.Columns, func(a attribute) bool { return a.Number == old.Number })
	})
}

// lostColumnBetween reports whether a column whose number is between two others was dropped.
func (s *shape) lostColumnBetween(low, high int) bool {
	missing := high - low - 1
	for _, a := range s.Columns {
		if low < a.Number && a.Number < high {
			missing--
		}
	}
	return missing > 0
}

// retypedBy reports whether a transaction has added a column or changed the type of one, which explains a rewrite.
func retypedBy(was, now *shape, xid uint32) bool {
	return slices.ContainsFunc(now.Columns, func(a attribute) bool {
		old := was.column(a.Name)
		return a.Altered == xid && (old == nil || old.Type != a.Type || old.Modifier != a.Modifier)
	})
}

// widens reports whether each value of a column is emitted as before after a change of its type. The server refuses integers and strings
// that do not fit.
func widens(old, a attribute) bool {
	both := func(types ...uint32) bool { return slices.Contains(types, old.Type) && slices.Contains(types, a.Type) }
	switch {
	case old.Type == a.Type && old.Modifier == a.Modifier:
		return true
	case both(pgtype.NumericOID):
		return a.Modifier < 0 || old.Modifier >= 0 && scale(a.Modifier) >= scale(old.Modifier)
	case both(pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.NumericOID):
		return old.Type != pgtype.NumericOID && (a.Modifier < 0 || scale(a.Modifier) >= 0)
	case both(pgtype.TextOID, pgtype.VarcharOID), both(pgtype.TextArrayOID, pgtype.VarcharArrayOID), both(pgtype.Int2ArrayOID, pgtype.Int4ArrayOID, pgtype.Int8ArrayOID):
		return true
	case old.Labels != nil:
		return a.Type == pgtype.TextOID || a.Type == pgtype.VarcharOID
	case old.Type == a.Type && both(pgtype.TimestampOID, pgtype.TimestamptzOID, pgtype.TimeOID, pgtype.TimetzOID) && a.Modifier == mostDigits:
		return true
	}
	return old.Type == a.Type && a.Type != pgtype.BPCharOID && (a.Modifier < 0 || old.Modifier >= 0 && a.Modifier > old.Modifier)
}

// mostDigits is the default precision of the seconds of a time.
const mostDigits = 6

// scale returns the scale in the modifier of a numeric: 11 bits with a sign, after an offset of 4.
func scale(modifier int32) int32 { return (modifier - 4) << 21 >> 21 }
