package highwater

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Witness notices that a table was emptied and filled again with the same keys, which leaves the mark where it is. It stores the file of
// the sequence, which a restart replaces, and a digest of one row that was read. Both have to change: the file alone also does in an upgrade
// of the server, and the row alone in an update.
type Witness struct {
	// Group is as in Mark.
	Group string
	// Table, Key and Sequence are names in SQL. Without a sequence the methods do nothing.
	Table, Key, Sequence string
}

func (w Witness) name() string { return w.Group + " witness" }

// observe returns the file of the sequence, and the digest of the row with a key.
func (w Witness) observe(ctx context.Context, conn *pgconn.PgConn, key string) (file, digest string, err error) {
	found, err := first(ctx, conn, fmt.Sprintf(`SELECT pg_relation_filenode($1::regclass) || ' ' ||
		coalesce((SELECT md5(row_to_json(r.*)::text) FROM %s r WHERE r.%s = $2), 'none')`, w.Table, w.Key), w.Sequence, key)
	file, digest, _ = strings.Cut(found, " ")
	return file, digest, err
}

// Note makes the row with a key the witness.
func (w Witness) Note(ctx context.Context, conn *pgconn.PgConn, key string) error {
	if w.Group == "" || w.Sequence == "" {
		return nil
	}
	file, digest, err := w.observe(ctx, conn, key)
	if err == nil {
		_, err = first(ctx, conn, store, w.name(), file+" "+digest+" "+key)
	}
	return err
}

// IsRefilled reports whether the table has other rows up to an offset than those that were read. That lasts until Note is called.
func (w Witness) IsRefilled(ctx context.Context, conn *pgconn.PgConn, offset string) (bool, error) {
	if w.Group == "" || w.Sequence == "" {
		return false, nil
	}
	stored, err := first(ctx, conn, `SELECT position FROM gstorm_positions WHERE "group" = $1`, w.name())
	const parts = 3
	was := strings.SplitN(stored, " ", parts)
	if len(was) < parts {
		return false, err
	}
	file, digest, err := w.observe(ctx, conn, was[2])
	if err != nil || file == was[0] {
		return false, err
	}
	if digest != was[1] {
		early, err := first(ctx, conn, fmt.Sprintf("SELECT 1 FROM %s WHERE %s <= $1 LIMIT 1", w.Table, w.Key), offset)
		if early != "" || err != nil {
			return err == nil, err
		}
	}
	return false, w.Note(ctx, conn, was[2])
}
