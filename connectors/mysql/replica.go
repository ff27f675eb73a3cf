package mysql

import (
	"context"
	"fmt"
	"slices"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
)

// replicaCheckEvery is how often the spout checks that a server without log_slave_updates has not become a replica.
const replicaCheckEvery = 5 * time.Second

// replicates reports whether a server receives and applies the changes of another one.
func replicates(ctx context.Context, db *conn) (bool, error) {
	if db.isMariaDB() { // SHOW SLAVE STATUS needs one more privilege
		all, err := variables(ctx, db, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Slave_running', 'wsrep_connected')")
		return all["slave_running"] == "ON" || all["wsrep_connected"] == "ON", err
	}
	channels, err := db.query(ctx, "SHOW REPLICA STATUS")
	if code(err) == protocol.ER_PARSE_ERROR { // before MySQL 8.0.22
		channels, err = db.query(ctx, "SHOW SLAVE STATUS")
	}
	const receiving, applying = 10, 11
	return slices.ContainsFunc(channels, func(row []string) bool { return row[receiving] == "Yes" && row[applying] == "Yes" }), withGrant(err)
}

// checkReplica returns an error if the server applies changes that it does not log, or MariaDB has done so since the last check.
func (c *changes) checkReplica(ctx context.Context) error {
	c.replicaChecked = time.Now()
	if c.unlogged != "" {
		follows, err := replicates(ctx, c.db)
		if err != nil {
			return err
		}
		if follows {
			return broker.Permanent(fmt.Errorf("the server %s is a replica whose binlog lacks the changes that it replicates: set %s = ON under [mysqld] in its configuration and start it again, or read from the primary", c.db.host, c.unlogged))
		}
	}
	source := *c.sent.Source
	before := source.Replicated
	if !c.db.isMariaDB() || c.unlogged == "" && before.Server == "" {
		return nil
	}
	row, err := c.db.one(ctx, "SELECT @@global.gtid_slave_pos")
	if err != nil {
		return err
	}
	if before.Server == c.server && row[0] != "" && row[0] != before.GTIDs {
		if err := c.gap(nil, c.sent.position, "the server has replicated changes since it ran without log_slave_updates = ON, so they may be missing"); err != nil {
			return err
		}
	}
	source.Replicated = replicated{}
	if c.unlogged != "" {
		source.Replicated = replicated{c.server, row[0]}
	}
	if source.Replicated != before {
		c.moveTo(c.sent.with(source))
	}
	return nil
}

// replicated is what a MariaDB without log_slave_updates had applied as a replica.
type replicated struct {
	Server string `json:"server"`
	GTIDs  string `json:"gtids"`
}
