package copies

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// forum has cascades over several levels, within a table, to null, by a column that is no primary key, and by a binary key.
const forum = `CREATE TABLE users (id INT PRIMARY KEY, login VARCHAR(20) UNIQUE);
	CREATE TABLE posts (id BINARY(2) PRIMARY KEY, user_id INT, editor VARCHAR(20),
		FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE ON UPDATE CASCADE, FOREIGN KEY (editor) REFERENCES users (login) ON DELETE SET NULL);
	CREATE TABLE comments (id INT PRIMARY KEY, post_id BINARY(2), reply_to INT, likes INT,
		FOREIGN KEY (post_id) REFERENCES posts (id) ON DELETE CASCADE, FOREIGN KEY (reply_to) REFERENCES comments (id) ON DELETE CASCADE);
	INSERT INTO users SELECT seq, CONCAT('user', seq) FROM seq_1_to_9;
	INSERT INTO posts SELECT UNHEX(CONCAT('ff0', seq)), seq, CONCAT('user', 10 - seq) FROM seq_1_to_9;
	INSERT INTO comments SELECT seq, UNHEX(CONCAT('ff0', seq)), NULL, seq FROM seq_1_to_9;
	INSERT INTO comments VALUES (10, NULL, 1, 10), (11, NULL, 10, 11), (12, NULL, 2, 12), (13, NULL, 12, 13);
	UPDATE comments SET reply_to = 13 WHERE id = 2`

var forumRows = []string{"SELECT CONCAT_WS('|', id, login) FROM users", "SELECT CONCAT_WS('|', user_id, editor) FROM posts", "SELECT CONCAT_WS('|', id, reply_to) FROM comments"}

// untilEqual waits until some queries have the same rows in the source and the target.
func (s *shop) untilEqual(queries ...string) {
	s.t.Helper()
	s.until(func() string {
		for _, query := range queries {
			want := slices.Sorted(slices.Values(s.query(s.source, "%s", query)))
			got, err := s.target.query(query)
			if slices.Sort(got); !slices.Equal(got, want) {
				return fmt.Sprintf("%s has %q, want %q: %v", query, got, want, err)
			}
		}
		return ""
	})
}

func TestCascadesThatTheBinlogLacks(t *testing.T) {
	harness.Slow(t, "half a minute")
	const reloaded = "loaded again"
	source := startServer(t, mysql)
	for name, target := range map[string]*server{mysql: source, postgres: startServer(t, postgres), "sqlite": nil} {
		t.Run("a copy in "+name+" repeats those of deletes", func(t *testing.T) {
			s := newShop(t, source, target)
			s.run(s.source, forum)
			s.copyTables("comments, posts, users", true)
			s.untilEqual(forumRows...)
			s.run(s.source, `BEGIN; INSERT INTO comments VALUES (20, x'ff01', NULL, 0); DELETE FROM users WHERE id <= 2; INSERT INTO users VALUES (1, 'again');
				INSERT INTO posts VALUES (x'ff01', 1, NULL); COMMIT`)
			s.untilEqual(forumRows...)
			s.run(s.source, "ALTER TABLE users ADD nickname TEXT; ALTER TABLE posts ADD title TEXT; UPDATE users SET nickname = 'x'; DELETE FROM users WHERE id = 6")
			s.untilEqual(forumRows...)
			s.copy.kill()
			s.run(s.source, "DELETE FROM users WHERE id = 3; SET foreign_key_checks = 0; DELETE FROM users WHERE id = 4; SET foreign_key_checks = 1")
			s.copy.start(false)
			s.untilEqual(forumRows...)
			if log := s.copy.log(); strings.Contains(log, reloaded) || strings.Count(log, "INDEX") != 4 {
				t.Errorf("want an index for each of the four foreign keys, and no new snapshot:\n%s", log)
			}
			s.run(s.source, "UPDATE users SET id = 50 WHERE id = 5")
			s.untilEqual(forumRows...)
		})
	}
	t.Run("a copy without the parents is loaded again", func(t *testing.T) {
		s := newShop(t, source, source)
		s.run(s.source, forum)
		s.copyTables("comments", true)
		for id := range 4 {
			if id == 2 {
				s.copy.flags = []string{"--accept-loss"}
				s.copy.restart()
			}
			s.run(s.source, fmt.Sprint("DELETE FROM users WHERE id = ", id))
			s.untilEqual(forumRows[2])
		}
	})
	t.Run("a foreign key comes and goes in a backlog", func(t *testing.T) {
		const orders = "SELECT id FROM orders"
		s := newShop(t, source, source)
		s.start(true)
		s.untilEqual(orders)
		s.copy.kill()
		s.run(s.source, `ALTER TABLE orders DROP FOREIGN KEY orders_ibfk_1; ALTER TABLE orders ADD CONSTRAINT brief FOREIGN KEY (customer_id) REFERENCES customers (id) ON DELETE CASCADE;
			DELETE FROM customers WHERE id = 2; ALTER TABLE orders DROP FOREIGN KEY brief`)
		s.copy.start(false)
		s.untilEqual(orders)
		s.run(s.source, "ALTER TABLE orders ADD CONSTRAINT lasting FOREIGN KEY (customer_id) REFERENCES customers (id) ON DELETE CASCADE; INSERT INTO orders (id, customer_id) VALUES (4, 3), (5, NULL)")
		s.untilEqual(orders)
		s.copy.kill()
		s.run(s.source, "DELETE FROM customers WHERE id = 1; ALTER TABLE orders DROP FOREIGN KEY lasting; DELETE FROM customers WHERE id = 3")
		s.copy.start(false)
		s.untilEqual(orders)
	})
	t.Run("a scheduled query is exact when it ends", func(t *testing.T) {
		s := newShop(t, source, source)
		s.run(s.source, forum)
		s.run(s.target, "CREATE TABLE total (id INT PRIMARY KEY, likes BIGINT)")
		s.copy = s.newJob("total.sql", fmt.Sprintf(`CREATE TABLE comments (id BIGINT PRIMARY KEY, likes BIGINT) WITH ('connector' = 'mysql_changes', 'url' = '%s', 'table' = 'comments');
			CREATE TABLE total (id INT PRIMARY KEY, likes BIGINT) WITH ('connector' = 'mysql', 'url' = '%s', 'table' = 'total');
			INSERT INTO total SELECT 1, SUM(likes) FROM comments`, s.source.url, s.target.url))
		s.copy.kill()
		program, err := programtest.Gstorm()
		must(t, err)
		for id := range 3 {
			s.run(s.source, fmt.Sprint("DELETE FROM users WHERE id = ", id))
			out, err := exec.Command(program, "run", s.copy.file, "--state", s.copy.file+".state", "--catch-up").CombinedOutput()
			if got, want := s.query(s.target, "SELECT likes FROM total"), s.query(s.source, "SELECT SUM(likes) FROM comments"); err != nil || !slices.Equal(got, want) {
				t.Fatalf("run %d has left %v, want %v: %v\n%s", id, got, want, err, out)
			}
		}
	})
}
