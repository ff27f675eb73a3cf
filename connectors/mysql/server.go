package mysql

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/broker"
)

// firstEvent is the position behind the magic number of a binlog file.
const firstEvent = 4

// needed are the settings without which the binlog lacks rows, columns or their names.
var needed = [][2]string{{"log_bin", "ON"}, {"binlog_format", "ROW"}, {"binlog_row_image", "FULL"}, {"binlog_row_metadata", "FULL"}, {"binlog_row_value_options", ""}}

// variables returns the rows of a SHOW statement by their names in lower case.
func variables(ctx context.Context, db *conn, show string) (map[string]string, error) {
	rows, err := db.query(ctx, show)
	all := map[string]string{}
	for _, row := range rows {
		all[strings.ToLower(row[0])] = row[1]
	}
	return all, err
}

// checkSettings returns an error with all settings that have to change, and notes what kind of server it is.
func (c *changes) checkSettings(ctx context.Context) error {
	all, err := variables(ctx, c.db, "SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'binlog_%' OR Variable_name IN ('log_bin', 'log_slave_updates', 'log_replica_updates', 'server_id', 'server_uuid', 'lower_case_table_names')")
	if err != nil {
		return err
	}
	if all["binlog_row_metadata"] == "" {
		return broker.Permanent(fmt.Errorf("the server %s has the version %s, whose binlog lacks the names of columns: changes need MySQL 8.0 or MariaDB 10.5", c.db.host, c.db.GetServerVersion()))
	}
	var wrong []string
	for _, setting := range needed {
		if is := all[setting[0]]; is != setting[1] {
			wrong = append(wrong, fmt.Sprintf("%s = %s (it is %s)", setting[0], strings.Replace(cmp.Or(setting[1], "''"), "ON", "binlog", 1), is))
		}
	}
	if wrong != nil {
		return broker.Permanent(fmt.Errorf("the server %s does not log what changes need: set %s under [mysqld] in its configuration, and start it again", c.db.host, strings.Join(wrong, ", ")))
	}
	c.server, c.anyCase = cmp.Or(all["server_uuid"], all["server_id"]), all["lower_case_table_names"] != "0"
	c.unlogged = ""
	for _, name := range []string{"log_slave_updates", "log_replica_updates"} {
		if all[name] == "OFF" {
			c.unlogged = name
		}
	}
	return nil
}

// status returns where the binlog ends, and the lists of databases that it has and leaves out.
func status(ctx context.Context, db *conn) (end position, only, ignored string, err error) {
	row, err := db.one(ctx, "SHOW MASTER STATUS")
	if code(err) == protocol.ER_PARSE_ERROR { // since MySQL 8.4
		row, err = db.one(ctx, "SHOW BINARY LOG STATUS")
	}
	if row == nil {
		return end, "", "", cmp.Or(withGrant(err), fmt.Errorf("the server %s has no binlog", db.host))
	}
	return positionOf(row[0], row[1]), row[2], row[3], nil
}

// isDenied reports whether an error is about a missing right to a table.
func isDenied(err error) bool { return code(err) == protocol.ER_TABLEACCESS_DENIED_ERROR }

// withGrant adds the fix to an error about a missing right to read the binlog.
func withGrant(err error) error {
	if n := code(err); n == protocol.ER_SPECIFIC_ACCESS_DENIED_ERROR || n == protocol.ER_ACCESS_DENIED_ERROR {
		return fmt.Errorf("the binlog can't be read: run GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO the user of the option url: %w", err)
	}
	return err
}

func positionOf(file, at string) position {
	n, _ := strconv.ParseUint(at, 10, 32) // the server has written it
	return position{file, uint32(n)}
}

// visible returns the position up to which MariaDB's transactions are visible, to the open snapshot if there is one. MySQL only tells
// where its binlog ends.
func visible(ctx context.Context, db *conn) (position, error) {
	if !db.isMariaDB() {
		end, _, _, err := status(ctx, db)
		return end, err
	}
	all, err := variables(ctx, db, "SHOW STATUS LIKE 'binlog_snapshot_%'")
	return positionOf(all["binlog_snapshot_file"], all["binlog_snapshot_position"]), err
}

// checkTable returns an error if the binlog does not have the changes of a table in a form that can be read.
func (c *changes) checkTable(ctx context.Context, t *table) error {
	_, only, ignored, err := status(ctx, c.db)
	switch {
	case err != nil:
		return err
	case only != "" && !slices.Contains(strings.Split(only, ","), t.database) || slices.Contains(strings.Split(ignored, ","), t.database):
		return broker.Permanent(fmt.Errorf("the binlog of %s leaves out the database %s: change binlog_do_db or binlog_ignore_db, and start the server again", c.db.host, t.database))
	case t.form != "BASE TABLE":
		return broker.Permanent(fmt.Errorf("option tables: %s is of the type %s, and changes can only be read of ordinary tables", t, t.form))
	}
	if i := slices.IndexFunc(t.columns, func(c *column) bool { return strings.HasSuffix(c.declared, "COMPRESSED*/") }); i >= 0 {
		return broker.Permanent(fmt.Errorf("table %s: the column %s is COMPRESSED, which can't be read from the binlog: compress the table instead", t, t.columns[i].name))
	}
	return nil
}

// warnOfUncheckedRemoval warns once of deletes that a session without foreign_key_checks has made in a table that others reference.
func (c *changes) warnOfUncheckedRemoval(t *table, e *replication.RowsEvent) {
	if len(c.sent.Source.Links) == 0 || !c.referenced[t] || e.Flags&replication.NO_FOREIGN_KEY_CHECKS_F == 0 || e.Type() != replication.EnumRowsEventTypeDelete {
		return
	}
	delete(c.referenced, t)
	c.task.Logger.Warn("rows were deleted without foreign_key_checks, so their children stay. A copy whose foreign keys cascade loses those, and needs --resnapshot", slog.String("table", c.listed[t]))
}
