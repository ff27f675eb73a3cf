package highwater

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// Drift notices two changes of a table after which a poll would give wrong rows without an error: a column that was read is gone, or the
// sequence hands out keys below the offset, because a row with a higher key was inserted by hand. It stores what it has seen last.
type Drift struct {
	// Group is as in Mark. Without one, it only compares within a run.
	Group string
	// Table and Sequence are names in SQL; Sequence is "" if there is none.
	Table, Sequence string
	// Fields are the columns that are read.
	Fields []string

	last   seen
	loaded bool
}

// seen is the stored value of a Drift.
type seen struct {
	Columns []string `json:"columns"`
	// Sequence is its last value, if that was below the offset.
	Sequence *int64 `json:"sequence,omitempty"`
}

// Trails reports whether the sequence was below the offset at the last check, so that new rows need not raise the highest key.
func (d *Drift) Trails() bool { return d.last.Sequence != nil }

// Check returns a clause for a change since the last call, also of an earlier run; "": there is none. A change is reported again until
// it is accepted.
func (d *Drift) Check(ctx context.Context, conn *pgconn.PgConn, offset string, accepts bool) (change string, err error) {
	if err := d.load(ctx, conn); err != nil {
		return "", err
	}
	now, all, err := d.observe(ctx, conn, offset)
	if err != nil {
		return "", err
	}
	isGone := func(column string) bool { return slices.Contains(d.Fields, column) && !slices.Contains(all, column) }
	hasMoved := d.Trails() && now.Sequence != nil && *now.Sequence > *d.last.Sequence
	if i := slices.IndexFunc(d.last.Columns, isGone); i >= 0 {
		change = "its column " + d.last.Columns[i] + " was renamed or dropped, so that field would be null: edit the job for it"
	} else if hasMoved {
		change = "its sequence gives new rows lower keys than that, as after a row with a high key was inserted by hand: these rows are never read. Remove that row or raise the sequence, and start with --reset-state SPOUT and --rebuild NAME for each query after it"
	}
	if change != "" && !accepts {
		return change, nil
	}
	return change, d.store(ctx, conn, now)
}

// observe returns what is seen now, and all columns of the table.
func (d *Drift) observe(ctx context.Context, conn *pgconn.PgConn, offset string) (now seen, all []string, err error) {
	text, err := first(ctx, conn, `SELECT json_agg(attname ORDER BY attnum) FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped`, d.Table)
	if err == nil {
		err = json.Unmarshal([]byte(text), &all)
	}
	now.Columns = slices.DeleteFunc(slices.Clone(all), func(column string) bool { return !slices.Contains(d.Fields, column) })
	reached, invalid := strconv.ParseInt(offset, 10, 64)
	if err != nil || invalid != nil || d.Sequence == "" {
		return now, all, err
	}
	// The view has null for a sequence that is unused, or that the user may not read.
	text, err = first(ctx, conn, `SELECT coalesce(last_value, start_value - 1) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		JOIN pg_sequences ON schemaname = nspname AND sequencename = relname WHERE c.oid = $1::regclass AND has_sequence_privilege(c.oid, 'SELECT, USAGE')`, d.Sequence)
	if value, unknown := strconv.ParseInt(text, 10, 64); unknown == nil && value < reached {
		now.Sequence = &value
	}
	return now, all, err
}

func (d *Drift) name() string { return d.Group + " has seen" }

func (d *Drift) load(ctx context.Context, conn *pgconn.PgConn) error {
	if d.loaded || d.Group == "" {
		return nil
	}
	text, err := first(ctx, conn, `SELECT position FROM gstorm_positions WHERE "group" = $1`, d.name())
	d.loaded = err == nil
	_ = json.Unmarshal([]byte(text), &d.last) // without a value there is nothing to compare with
	return err
}

func (d *Drift) store(ctx context.Context, conn *pgconn.PgConn, now seen) error {
	before, _ := json.Marshal(d.last) // strings and numbers have no errors
	text, _ := json.Marshal(now)
	if d.Group != "" && string(text) != string(before) {
		if _, err := first(ctx, conn, store, d.name(), string(text)); err != nil {
			return err
		}
	}
	d.last = now
	return nil
}
