package mysql

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func resnapshot(t *testing.T, table string) *gstorm.TaskContext {
	task := connectortest.Task(t, 0, 1)
	task.Config = gstorm.Config{gstorm.Resnapshot: []any{table}}
	return task
}

func testStops(t *testing.T, s *server) {
	const partitioned = "ALTER TABLE $ PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (2), PARTITION high VALUES LESS THAN (99));"
	for i, c := range [][2]string{
		{"swapped", "CREATE TABLE $_new LIKE $; RENAME TABLE $ TO $_old, $_new TO $"},
		{"swapped", "CREATE TABLE $_new LIKE $; ALTER TABLE $ RENAME TO $_old; ALTER TABLE $_new RENAME $"},
		{"dropped", "DROP TABLE IF EXISTS $; CREATE TABLE $ (id int PRIMARY KEY)"},
		{"partition low", partitioned + "ALTER TABLE $ DROP PARTITION low"},
		{"partition low", partitioned + "ALTER TABLE $ TRUNCATE PARTITION low"},
		{"exchanged", "CREATE TABLE $_new LIKE $;" + partitioned + "ALTER TABLE $ EXCHANGE PARTITION low WITH TABLE $_new"},
		{"exchanged", "CREATE TABLE $_all LIKE $; ALTER TABLE $_all PARTITION BY HASH (id); ALTER TABLE $_all EXCHANGE PARTITION p0 WITH TABLE $"},
		{"added with a value", "ALTER TABLE $ ADD INDEX (note), ADD (a int, b int DEFAULT 1)"},
		{"added with a value", "ALTER TABLE $ ADD COLUMN a int NOT NULL"},
		{"added with a value", "ALTER TABLE $ ADD a int NULL, ALTER a SET DEFAULT 5"},
		{"added with a value", "SET explicit_defaults_for_timestamp = 0; ALTER TABLE $ ADD a timestamp"},
		{"key has changed", "ALTER TABLE $ DROP PRIMARY KEY, ADD PRIMARY KEY (id, note), ALTER note SET DEFAULT ''"},
		{"key has changed", "DROP INDEX `PRIMARY` ON $"},
		{"generated", "ALTER TABLE $ ADD a int GENERATED ALWAYS AS (id + 1)"},
		{"renamed to remark", "ALTER TABLE $ RENAME COLUMN note TO remark"},
		{"added again", "ALTER TABLE $ DROP note; ALTER TABLE $ ADD note varchar(9)"},
		{"to decimal(9,1)", "SET sql_mode = STRICT_TRANS_TABLES; ALTER TABLE $ MODIFY price decimal(9, 1)"},
		{"to varchar(2)", "ALTER TABLE $ CHANGE note note varchar(2)"},
	} {
		t.Run(fmt.Sprint(i, " ", c[0]), func(t *testing.T) {
			table, p := name(t), connectortest.Positions{}
			run := func(sql string) { s.run(t, strings.ReplaceAll(sql, "$", table)) }
			run("CREATE TABLE $ (id int PRIMARY KEY, note varchar(9), price decimal(9,2)); INSERT INTO $ VALUES (1, 'first', 1.25)")
			options := []any{"tables", table, "start", "first", "metadata", "operation"}
			r := s.begin(t, p, options...)
			r.Take()
			run("UPDATE $ SET note = 'later'")
			r.Take() // the snapshot has ended
			r.End()
			run(c[1] + "; INSERT INTO $ (id) VALUES (7)")
			r = s.begin(t, p, options...)
			r.Fails(c[0], "--resnapshot "+table, "--accept-loss")
			if emitted := r.Emitted(); len(emitted) > 0 {
				t.Errorf("%v is emitted before the stop", emitted)
			}
			r = connectortest.Begin(t, s.spout(t, options...), p, accepting(t))
			if got := encoded(r.Take().Values); !strings.Contains(got, `"id":7`) {
				t.Errorf("with --accept-loss the spout emits %s, want the new row", got)
			}
		})
	}
}

func testHarmless(t *testing.T, s *server) {
	s.run(t, `CREATE TABLE calm (id int PRIMARY KEY, note char(5), price decimal(5,2), mood enum('it''s','up'), doc json, at datetime, ok bool, gone int)
		PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (9)); INSERT INTO calm (id, note) VALUES (1, 'a')`)
	all := s.begin(t, connectortest.Positions{}, "tables", "calm", "start", "first")
	some := s.begin(t, connectortest.Positions{}, "tables", "calm", "start", "first", "fields", "NOTE")
	all.Take()
	some.Want("a")
	s.run(t, `ALTER TABLE calm ADD a int DEFAULT NULL COMMENT 'NOT NULL', ADD INDEX (note), ADD CONSTRAINT known CHECK (id IS NOT NULL), ALTER price SET DEFAULT 1, DROP gone, ADD seen timestamp NULL;
		ALTER TABLE calm MODIFY id bigint NOT NULL, MODIFY note varchar(20) DEFAULT 'x', MODIFY price numeric(9,3), CHANGE mood mood enum('down', 'it''s', 'up'),
			MODIFY doc json COMMENT 'a', MODIFY at datetime(3), MODIFY ok boolean, MODIFY a integer;
		ALTER TABLE calm ADD PARTITION (PARTITION high VALUES LESS THAN (99)); OPTIMIZE TABLE calm; ALTER TABLE calm DROP INDEX note, ENGINE = InnoDB;
		CREATE TEMPORARY TABLE calm (id int); DROP TABLE calm;
		SET sql_mode = STRICT_TRANS_TABLES; ALTER TABLE calm MODIFY note varchar(3) NOT NULL; INSERT INTO calm (id, note) VALUES (2, 'b')`)
	all.Take()
	s.run(t, "ALTER TABLE calm ADD b int DEFAULT 1, RENAME COLUMN price TO cost; INSERT INTO calm (id, note) VALUES (3, 'c'); ALTER TABLE calm DROP note")
	some.Want("b", "c")
	some.Fails("note", "dropped")
	connectortest.SpoutFails(t, s.spout(t, "tables", "calm", "fields", "note"), `no column "note"`)
}

// The spout is restarted after each tuple, with the flag and without it.
func testResnapshot(t *testing.T, s *server) {
	for _, begin := range []string{"first", "new"} {
		t.Run(begin, func(t *testing.T) {
			database, p := name(t), connectortest.Positions{}
			s.run(t, "CREATE DATABASE "+database+"; USE "+database+`; CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES a (id));
				CREATE TABLE c (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES b (id))`)
			insert := func(id int) {
				s.run(t, fmt.Sprintf("USE %s; INSERT INTO a VALUES (%d); INSERT INTO b VALUES (%[2]d); INSERT INTO c VALUES (%[2]d)", database, id))
			}
			options := []any{"tables", []string{database + ".c", database + ".b", database + ".a"}, "start", begin, "fields", "id", "metadata", []string{"table", "operation"}}
			r := s.begin(t, p, options...)
			if begin == "new" {
				r.Connected()
			}
			insert(1)
			next(t, r, `[1,"a","insert"]`, `[1,"b","insert"]`, `[1,"c","insert"]`)
			r.End()
			insert(2)
			for i, want := range []string{`[null,"c","truncate"]`, `[null,"b","truncate"]`, `[2,"a","insert"]`, `[1,"b","insert"]`, `[3,"a","insert"]`,
				`[2,"b","insert"]`, `[3,"b","insert"]`, `[1,"c","insert"]`, `[2,"c","insert"]`, `[3,"c","insert"]`, `[4,"a","insert"]`} {
				task := connectortest.Task(t, 0, 1)
				if i%2 == 0 {
					task = resnapshot(t, database+".b")
				}
				if id := map[int]int{4: 3, 10: 4}[i]; id != 0 {
					insert(id)
				}
				r = connectortest.Begin(t, s.spout(t, options...), p, task)
				next(t, r, want)
				r.End()
			}
		})
	}
}

func testWideRows(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE wide (id int PRIMARY KEY, text longtext); INSERT INTO wide VALUES (1, ''), (2, REPEAT('a', 3e6)), (3, REPEAT('b', 3e6)), (4, ''), (5, '')")
	next(t, s.begin(t, nil, "tables", "wide", "start", "first", "fields", "id"), `[1]`, `[2]`, `[3]`, `[4]`, `[5]`)
}

func testDeclaredKey(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE members (id int PRIMARY KEY, mail varchar(9), age int); INSERT INTO members VALUES (1, 'a', 1)")
	r := s.begin(t, nil, "tables", "members", "start", "first", "fields", "mail", "primary_key", "mail", "metadata", "operation")
	next(t, r, `["a","insert"]`)
	s.run(t, "UPDATE members SET age = 2; UPDATE members SET mail = 'b'")
	next(t, r, `["a","update"]`, `["a","delete"]`, `["b","update"]`)
}

// A truncate empties the copy of all tables of its name.
func testNamesakes(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE twin (id int PRIMARY KEY); CREATE DATABASE shard; CREATE TABLE shard.twin LIKE twin; INSERT INTO twin VALUES (1); INSERT INTO shard.twin VALUES (2)")
	p, options := connectortest.Positions{}, []any{"tables", []string{"twin", "shard.twin"}, "start", "first", "fields", "id", "metadata", "operation"}
	r := s.begin(t, p, options...)
	next(t, r, `[1,"insert"]`, `[2,"insert"]`)
	r.End()
	s.run(t, "TRUNCATE shard.twin; INSERT INTO shard.twin VALUES (3)")
	s.begin(t, p, options...).Fails("same name")
	r = connectortest.Begin(t, s.spout(t, options...), p, resnapshot(t, "shard.twin"))
	next(t, r, `[null,"truncate"]`, `[null,"truncate"]`, `[1,"insert"]`, `[3,"insert"]`)
}

func testDescribedWhileAltered(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE "+name(t)+" (id int PRIMARY KEY, note text); CREATE TABLE "+name(t)+"_other (id int PRIMARY KEY)")
	open := func() *conn {
		db, err := connect(t.Context(), catalog.Values(s.options()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(db.close)
		return db
	}
	reader, migrator := open(), open()
	if err := reader.exec(t.Context(), "BEGIN", "SELECT * FROM "+name(t)+"_other"); err != nil { // as a snapshot does
		t.Fatal(err)
	}
	migrated := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 150 && err == nil; i++ {
			err = migrator.exec(t.Context(), "ALTER TABLE "+name(t)+" FORCE, ALGORITHM = COPY")
		}
		migrated <- err
	}()
	for len(migrated) == 0 {
		found, err := describe(t.Context(), reader, reader.nameOf(name(t)))
		if errors.Is(err, errBeingAltered) {
			continue
		}
		if err != nil || len(found.columns) != 2 || len(found.unique[primary]) != 1 {
			t.Fatalf("describe returns %+v and the error %v", found, err)
		}
	}
	if err := <-migrated; err != nil {
		t.Fatal(err)
	}
}

func TestForeignKeysThatChangeRows(t *testing.T) {
	const created = "CREATE TABLE `a(b` (\n `id` int COMMENT 'FOREIGN KEY (x) REFERENCES y (z) ON DELETE CASCADE',\n `at` timestamp ON UPDATE current_timestamp(),\n" +
		" CONSTRAINT `plain` FOREIGN KEY (`id`) REFERENCES `other` (`id`) ON DELETE NO ACTION,\n" +
		" CONSTRAINT `both` FOREIGN KEY (`x`, `y``z`) REFERENCES `far`.`away` (`p`, `q`) ON DELETE SET NULL ON UPDATE CASCADE\n) ENGINE=InnoDB"
	const want = "[{{ [x y`z]  [p q] SET NULL CASCADE} {far away}}]"
	if got := fmt.Sprint(foreignKeysOf("near", created)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
