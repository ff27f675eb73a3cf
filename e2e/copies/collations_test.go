package copies

import (
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

func TestACopyComparesTextsLikeItsSource(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, mysql)
	s := newShop(t, server, server)
	s.run(s.source, `CREATE TABLE places (id INT PRIMARY KEY, code VARCHAR(9) COLLATE latin1_general_cs, street VARCHAR(9)) COLLATE utf8mb4_unicode_ci;
		INSERT INTO places VALUES (1, 'x', 'Straße'), (2, 'X', 'Strasse')`)
	s.copyTables("places", true)
	s.untilEqual("SELECT COUNT(DISTINCT code) FROM places", "SELECT COUNT(DISTINCT street) FROM places")
	s.run(s.source, "ALTER TABLE places ADD token VARCHAR(9) COLLATE utf8mb4_bin, ADD road TEXT; UPDATE places SET token = code, road = street")
	s.untilEqual("SELECT COUNT(DISTINCT token) FROM places", "SELECT COUNT(DISTINCT road) FROM places")
}
