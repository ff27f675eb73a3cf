package connectortest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// MySQL starts a MariaDB server that will listen at an address, with a binlog of rows. It has the database app, and the user app with the
// password Secret, who may do everything. If GSTORM_TEST_MYSQL is a directory with MySQL's programs, that is started instead. client is
// the server's own program for SQL.
func MySQL(t *testing.T, address string) (s Server, client string) {
	t.Helper()
	programs, client, other := []string{"mariadbd", "/usr/sbin/mariadbd"}, "mariadb", os.Getenv("GSTORM_TEST_MYSQL")
	if other != "" {
		programs, client = []string{filepath.Join(other, "mysqld")}, filepath.Join(other, "mysql")
	}
	return Start(t, address, "nobody", programs, func(s Server, port string) (arguments, environment []string) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			t.Fatal(err)
		}
		first := filepath.Join(s.Folder, "first.sql")
		sql := "SET sql_log_bin = 0;\nCREATE DATABASE IF NOT EXISTS app CHARACTER SET utf8mb4;\nCREATE USER IF NOT EXISTS app IDENTIFIED BY '" + Secret + "';\nGRANT ALL ON *.* TO app WITH GRANT OPTION;\n"
		if err := os.WriteFile(first, []byte(sql), 0o644); err != nil {
			t.Fatal(err)
		}
		common := []string{"--no-defaults", "--datadir=" + filepath.Join(s.Folder, "data"), "--tmpdir=" + s.Folder, "--skip-name-resolve", "--innodb-buffer-pool-size=64M"}
		install := append([]string{find([]string{"mariadb-install-db"})}, append(common, "--skip-test-db")...)
		if other != "" {
			install = append(programs, append(common, "--initialize-insecure")...)
			common = append(common, "--mysqlx=OFF")
		}
		Run(t, "nobody", s.Folder, func(c *exec.Cmd) { c.Path, c.Args = install[0], install }, nil)
		// A killed server loses nothing that it has written, also without fsync. Its time zone and mode are not those that a connector needs.
		return append(common, "--bind-address="+host, "--port="+port, "--socket="+filepath.Join(s.Folder, "socket"), "--init-file="+first,
			"--log-bin=binlog", "--server-id=1", "--binlog-format=ROW", "--binlog-row-metadata=FULL", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=2",
			"--max-connections=500", "--default-time-zone=+05:30", "--sql-mode="), nil
	}), client
}
