package sqlite

import (
	"context"
	"encoding/json"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
)

// columnsQuery returns the columns of the table ?1, each with the number of indexes that begin with it.
const columnsQuery = `SELECT json_group_array(json_object('Name', c.name, 'Indexes', (c.pk = 1) +
		(SELECT count(*) FROM pragma_index_list(?1) l, pragma_index_info(l.name) i WHERE i.seqno = 0 AND i.name = c.name AND NOT l.partial)))
	FROM pragma_table_xinfo(?1) c`

// ReadCopy implements sinkcore.Migrator.
func (w *writer) ReadCopy(ctx context.Context, name string) (tableschema.Copy, error) {
	target := tableschema.Copy{Table: tableschema.Table{Dialect: tableschema.SQLite}, Quoted: broker.Quote("", name)}
	var text []byte
	if err := w.tx.QueryRowContext(ctx, columnsQuery, name).Scan(&text); err != nil {
		return target, explain(err)
	}
	var columns []struct {
		Name    string
		Indexes int
	}
	err := json.Unmarshal(text, &columns)
	for _, c := range columns {
		target.Columns = append(target.Columns, tableschema.Column{Name: c.Name, IsIndexed: c.Indexes > 0})
	}
	return target, err
}

// Migrate implements sinkcore.Migrator.
func (w *writer) Migrate(ctx context.Context, statement string) error {
	_, err := w.db.ExecContext(ctx, statement)
	return explain(err)
}
