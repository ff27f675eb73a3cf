package connectortest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// postgresPrograms is where Debian has the programs of PostgreSQL, which are not on the PATH.
const postgresPrograms = "/usr/lib/postgresql/*/bin/"

// Postgres starts a PostgreSQL server that will listen at an address, and at a socket in its folder. It has the database postgres, and the
// user app with the password Secret, who may do everything.
func Postgres(t *testing.T, address string) Server {
	t.Helper()
	return Start(t, address, "postgres", []string{"postgres", postgresPrograms + "postgres"}, func(s Server, port string) (arguments, environment []string) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			t.Fatal(err)
		}
		password := filepath.Join(s.Folder, "password")
		if err := os.WriteFile(password, []byte(Secret+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		data := filepath.Join(s.Folder, "data")
		Run(t, "postgres", s.Folder, func(c *exec.Cmd) {
			c.Path = find([]string{"initdb", postgresPrograms + "initdb"})
			c.Args = []string{"initdb", "-D", data, "-U", "app", "-A", "scram-sha-256", "--pwfile", password, "-E", "UTF8", "--locale", "C", "--no-sync"}
		}, nil)
		access := filepath.Join(s.Folder, "access")
		if err := os.WriteFile(access, []byte("local all all scram-sha-256\nhost all all all scram-sha-256\nhost replication all all scram-sha-256\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return []string{"-D", data, "-p", port, "-h", host, "-k", s.Folder, "-F", "-c", "wal_level=logical", "-c", "max_replication_slots=40", "-c", "hba_file=" + access}, nil
	})
}
