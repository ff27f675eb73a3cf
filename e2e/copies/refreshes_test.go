package copies

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// stoppedQuery returns a shop whose query has copied the ids of a table visits on PostgreSQL, and has stopped.
func stoppedQuery(t *testing.T, schema string) *shop {
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.run(s.source, schema+"; INSERT INTO visits VALUES (1)")
	s.run(s.target, "CREATE TABLE visits (id INT PRIMARY KEY)")
	s.copy = s.newJob("visits.sql", fmt.Sprintf(`
		CREATE TABLE visits (id BIGINT PRIMARY KEY) WITH ('connector' = 'postgres_changes', 'url' = '%s', 'table' = 'visits');
		CREATE TABLE copied (id BIGINT PRIMARY KEY) WITH ('connector' = 'postgres', 'url' = '%s', 'table' = 'visits');
		INSERT INTO copied SELECT id FROM visits`, s.source.url, s.target.url))
	s.untilEqual("SELECT id FROM visits")
	must(t, s.copy.cmd.Process.Signal(os.Interrupt))
	<-s.copy.ended
	return s
}

const partitionedVisits = "CREATE TABLE visits (id INT PRIMARY KEY, unread INT) PARTITION BY RANGE (id); CREATE TABLE early PARTITION OF visits FOR VALUES FROM (0) TO (10)"

const attachLate = "CREATE TABLE late (LIKE visits INCLUDING ALL); INSERT INTO late VALUES (11); ALTER TABLE visits ATTACH PARTITION late FOR VALUES FROM (10) TO (20)"

func TestARewriteThatTheSpoutWaitsForHidesNoAttachedRows(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := stoppedQuery(t, partitionedVisits)
	s.run(s.source, attachLate+"; BEGIN; ALTER TABLE visits ALTER unread TYPE BIGINT")
	s.copy.start(false)
	harness.WaitFor(t, func() bool { return s.query(s.target, "SELECT 1 FROM pg_locks WHERE NOT granted") != nil })
	s.run(s.source, "COMMIT")
	s.untilEqual("SELECT id FROM visits")
}

// A refresh deletes nothing, so it does not make up for a partition whose first row the spout has not read yet.
func TestARefreshHidesNoDetachedRows(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := stoppedQuery(t, partitionedVisits+"; CREATE TABLE empty PARTITION OF visits FOR VALUES FROM (20) TO (30)")
	s.run(s.source, "INSERT INTO visits VALUES (21); ALTER TABLE visits DETACH PARTITION empty; "+attachLate)
	s.copy.start(false)
	harness.WaitFor(t, func() bool { return s.copy.stopped() || s.query(s.target, "SELECT 1 FROM visits WHERE id = 11") != nil })
	if log := s.copy.log(); !strings.Contains(log, "the partition empty had rows") {
		t.Fatal(log)
	}
	s.copy.mayStop["visits"] = true
	s.copy.restart("visits")
	s.untilEqual("SELECT id FROM visits")
}

func TestATruncateThatASnapshotReplacesDoesNotFollowIt(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := stoppedQuery(t, "CREATE TABLE visits (id INT PRIMARY KEY)")
	s.run(s.source, `TRUNCATE visits; CREATE TABLE migrated (LIKE visits INCLUDING ALL); INSERT INTO migrated VALUES (2);
		ALTER TABLE visits RENAME TO retired; ALTER TABLE migrated RENAME TO visits`)
	s.copy.start(false)
	s.untilEqual("SELECT id FROM visits")
	s.run(s.source, "INSERT INTO visits VALUES (3)")
	s.untilEqual("SELECT id FROM visits")
}
