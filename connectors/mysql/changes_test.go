package mysql

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func encoded(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

// next takes tuples, which must be these as JSON.
func next(t *testing.T, r *connectortest.Running, want ...string) {
	t.Helper()
	for _, one := range want {
		if got := encoded(r.Take().Values); got != one {
			t.Fatalf("the spout emits %s, want %s", got, one)
		}
	}
}

func (s *server) begin(t *testing.T, p connectortest.Positions, options ...any) *connectortest.Running {
	return connectortest.Begin(t, s.spout(t, options...), p, connectortest.Task(t, 0, 1))
}

func accepting(t *testing.T) *gstorm.TaskContext {
	task := connectortest.Task(t, 0, 1)
	task.Config = gstorm.Config{gstorm.AcceptLoss: true}
	return task
}

// The sink also makes a copy from these values that the server finds equal.
func testTypes(t *testing.T, s *server) {
	cases := [][3]string{ // type, SQL, JSON
		{"tinyint", "-128", "-128"}, {"year", "2155", "2155"}, {"year", "0", "0"}, {"tinyint unsigned", "255", "255"}, {"bit(64)", "~0", "18446744073709551615"}, {"bit", "1", "1"},
		{"mediumint", "-8388608", "-8388608"}, {"mediumint unsigned", "16777215", "16777215"}, {"int(8) zerofill", "42", "42"}, {"bool", "TRUE", "1"},
		{"bigint unsigned", "18446744073709551615", "18446744073709551615"}, {"bigint", "-9223372036854775808", "-9223372036854775808"},
		{"decimal(65,30)", "-12345678901234567890123456789012345.000000000000000000000000000001", "-12345678901234567890123456789012345.000000000000000000000000000001"},
		{"decimal(6,2) zerofill", "1.5", "1.50"}, {"decimal(3,3)", "0", "0.000"},
		{"float", "1.2345678", "1.2345678"}, {"float(7,2)", "0.1", "0.1"}, {"float", "3e38", "3e+38"}, {"double", "0.1e0 + 0.2e0", "0.30000000000000004"}, {"double", "1e-300", "1e-300"},
		{"enum('a','ü''b') CHARACTER SET latin1", "'ü''b'", `"ü'b"`}, {"set('a','b','c')", "'c,a'", `"a,c"`}, {"set('a')", "''", `""`},
		{"point", "POINT(1, 2)", `"\\x000000000101000000000000000000f03f0000000000000040"`},
		{"char(5)", "'a  '", `"a"`}, {"char(255)", "'🐄'", `"🐄"`}, {"varchar(9)", `'a\0\n\\ '`, `"a\u0000\n\\ "`}, {"text", "''", `""`}, {"longtext", "'[1]'", `"[1]"`},
		{"varchar(9) CHARACTER SET latin1", "x'80e481'", "\"€ä\u0081\""}, {"text CHARACTER SET cp1251", "'да'", `"да"`}, {"text CHARACTER SET sjis", "'漢a'", `"漢a"`},
		{"char(4) CHARACTER SET utf16", "'🐄 '", `"🐄"`}, {"text CHARACTER SET utf32", "'a'", `"a"`}, {"text CHARACTER SET gbk", "'plain'", `"plain"`}, {"text CHARACTER SET utf8mb3", "'ü'", `"ü"`},
		{"binary(4)", "x'00ff'", `"\\x00ff0000"`}, {"varbinary(4)", "x'6100'", `"\\x6100"`}, {"blob", "''", `"\\x"`},
		{"json", `'{"b": [1.5, null, "ü"],\n "a": 18446744073709551615}'`, `{"a":18446744073709551615,"b":[1.5,null,"ü"]}`}, {"json", `'"text"'`, `"text"`},
		{"date", "'0000-00-00'", `"0000-00-00"`}, {"date", "'2026-00-05'", `"2026-00-05"`}, {"date", "'9999-12-31'", `"9999-12-31"`},
		{"time", "'-838:59:59'", `"-838:59:59"`}, {"time(2)", "'-00:00:00.01'", `"-00:00:00.01"`}, {"time(6)", "'1:02:03'", `"01:02:03.000000"`},
		{"datetime", "0", `"0000-00-00T00:00:00"`}, {"datetime(6)", "'1000-01-01 00:00:00.000001'", `"1000-01-01T00:00:00.000001"`},
		{"timestamp(3) NULL", "'2026-03-02 15:30:00.25'", `"2026-03-02T10:00:00.250+00:00"`}, {"timestamp NULL", "0", `"0000-00-00T00:00:00+00:00"`},
	}
	if s.mariaDB {
		cases = append(cases, [][3]string{
			{"uuid", "'123e4567-e89b-12d3-a456-426655440000'", `"123e4567-e89b-12d3-a456-426655440000"`}, {"uuid", "'01234567-89ab-7def-8123-456789abcdef'", `"01234567-89ab-7def-8123-456789abcdef"`},
			{"inet6", "'2001:db8:0:1:1:1:1:0'", `"2001:db8::1:1:1:1:0"`}, {"inet4", "'192.0.2.0'", `"192.0.2.0"`}, {"text COLLATE utf8mb4_uca1400_ai_ci UNIQUE", "NULL", "null"},
		}...)
	}
	var columns, names, values, exact []string
	for i, c := range cases {
		column := fmt.Sprint("c", i)
		columns, names, values = append(columns, column+" "+c[0]), append(names, column), append(values, c[1])
		exact = append(exact, "HEX(CONCAT("+column+"))")
	}
	insert := func(id int) string {
		return fmt.Sprintf("INSERT INTO types (id, %s) VALUES (%d, %s); INSERT INTO types (id) VALUES (%[2]d + 1);", strings.Join(names, ", "), id, strings.Join(values, ", "))
	}
	s.run(t, "CREATE TABLE types (id int PRIMARY KEY, twice int AS (2 * id), "+strings.Join(columns, ", ")+"); CREATE TABLE types_copy LIKE types;"+insert(1))
	r, bolt := s.begin(t, nil, "tables", "types", "start", "first", "metadata", "operation"), open(t, s.bolt(t, "table", "types_copy", "upsert", "id", "changes", true))
	for id := 1; id <= 4; id++ {
		tuple := r.Take().Values
		got := tuple[0].(map[string]any)
		if len(got) != len(cases)+2 || encoded(got["twice"]) != fmt.Sprint(2*id) {
			t.Errorf("row %d: %v", id, got)
		}
		for i, c := range cases {
			if want := []string{"null", c[2]}[id%2]; encoded(got[names[i]]) != want {
				t.Errorf("row %d, %s: %s, want %s", id, c[0], encoded(got[names[i]]), want)
			}
		}
		if failed := write(t, bolt, gstorm.Fields{"value", "operation"}, tuple); failed != nil {
			t.Error(failed)
		}
		if id == 2 {
			s.run(t, insert(3))
		}
	}
	exact = slices.DeleteFunc(exact, func(sql string) bool { // MariaDB keeps the spaces of JSON
		return sql == fmt.Sprintf("HEX(CONCAT(c%d))", slices.IndexFunc(cases, func(c [3]string) bool { return c[0] == "json" }))
	})
	all := "SELECT " + strings.Join(exact, ", ") + " FROM "
	s.want(t, all+"types_copy ORDER BY id", s.run(t, all+"types ORDER BY id"))
}

// A spout is interrupted again and again, in its snapshot and in transactions, while the table changes. Its keys sort differently from their bytes.
// Each change must fit the rows that it has emitted before, and these and a copy by the sink must end as the table.
func testCopy(t *testing.T, s *server) {
	for _, seed := range []uint64{0, 3} { // the second has the field old, and a truncate
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, table, db := rand.New(rand.NewPCG(seed, 1)), name(t), s.connect(t)
			s.run(t, fmt.Sprintf("CREATE TABLE %s (size enum('s','m','l'), word varchar(9) CHARACTER SET latin1, id int, n int, PRIMARY KEY (size, word, id)); CREATE TABLE %[1]s_copy LIKE %[1]s", table))
			s.run(t, "CREATE TABLE "+table+"_end (word char(3) PRIMARY KEY)") // it is read first, so its row comes from the binlog
			word := func() string { return []string{"a", "B", "c", "Ä1", "é"}[random.IntN(5)] }
			rows := func(n int) string {
				var all []string
				for range n {
					all = append(all, fmt.Sprintf("(%d, '%s', %d, 0)", 1+random.IntN(3), word(), random.IntN(1000)))
				}
				return "INSERT IGNORE INTO " + table + " VALUES " + strings.Join(all, ",")
			}
			change := func() string {
				some := fmt.Sprint(" WHERE id % 40 = ", random.IntN(40))
				return []string{rows(30), "UPDATE " + table + " SET n = n + 1" + some, "DELETE FROM " + table + some,
					fmt.Sprintf("UPDATE IGNORE %s SET size = %d, word = '%s'%s", table, 1+random.IntN(3), word(), some)}[random.IntN(4)]
			}
			s.run(t, rows(2500))
			metadata := []string{"operation", "old"}[:1+seed%2]
			fields := append(gstorm.Fields{"size", "word", "id", "n"}, metadata...)
			bolt := open(t, s.bolt(t, "table", table+"_copy", "upsert", []string{"size", "word", "id"}, "changes", true))
			p, model := connectortest.Positions{}, map[string]any{}
			for round, ended := 0, false; !ended; round++ {
				r := s.begin(t, p, "tables", []string{table + "_end", table}, "start", "first", "fields", []string(fields[:4]), "metadata", metadata)
				var taken [][]any
				for n := 1 + random.IntN(500); n > 0; n-- {
					v := r.Take().Values
					if v[1] == "end" { // it may precede the rest of the snapshot, which the next one follows unless the spout restarts
						if ended = v[4] == "delete"; ended {
							break
						}
						s.run(t, "DELETE FROM "+table+"_end")
						n = math.MaxInt
						continue
					}
					key := fmt.Sprintf("%s\t%s\t%s", v[:3]...)
					before := key
					if old, has := v[len(v)-1].(map[string]any); has {
						if before = fmt.Sprintf("%s\t%s\t%s", old["size"], old["word"], old["id"]); model[before] != old["n"] {
							t.Fatalf("%v does not follow %v", v, model[before])
						}
					}
					if _, has := model[before]; v[4] == "insert" && has || v[4] == "delete" && !has {
						t.Fatalf("%v comes twice or too early", v)
					}
					if delete(model, before); v[4] == "truncate" {
						clear(model)
					} else if v[4] != "delete" {
						model[key] = v[3]
					}
					taken = append(taken, v)
					if n == 100 && round < 8 { // during the snapshot
						if err := db.exec(t.Context(), change()); err != nil {
							t.Fatal(err)
						}
					}
				}
				r.End()
				if failed := write(t, bolt, fields, taken...); failed != nil {
					t.Fatal(failed)
				}
				if round == 2 && seed >= 2 {
					s.run(t, "TRUNCATE "+table+";"+rows(2500))
				}
				if round < 8 {
					s.run(t, strings.Join([]string{change(), "BEGIN", change(), change(), "COMMIT", "BEGIN", change(), "ROLLBACK", "FLUSH BINARY LOGS", rows(500)}, ";"))
				}
				if round == 8 {
					s.run(t, "INSERT INTO "+table+"_end VALUES ('end')")
				}
			}
			var got []string
			for key := range maps.Keys(model) {
				got = append(got, fmt.Sprint(key, "\t", model[key]))
			}
			want := strings.Split(s.run(t, "SELECT * FROM "+table), "\n")
			if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); diff != "" {
				t.Errorf("(-table +emitted):\n%s", diff)
			}
			s.want(t, "SELECT * FROM "+table+"_copy ORDER BY size, word, id", s.run(t, "SELECT * FROM "+table+" ORDER BY size, word, id"))
		})
	}
}

func testAltered(t *testing.T, s *server) {
	s.run(t, `CREATE TABLE shapes (id int PRIMARY KEY, a text); CREATE TABLE added (id int PRIMARY KEY); INSERT INTO added VALUES (7);
		CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (9), PARTITION high VALUES LESS THAN MAXVALUE)`)
	p, metadata := connectortest.Positions{}, []string{"operation", "table", "old", "truncated_partition"}
	r := connectortest.Begin(t, s.spout(t, "tables", []string{"shapes", "parts"}, "metadata", metadata, "start", "first"), p, accepting(t))
	s.run(t, "INSERT INTO parts VALUES (1)")
	next(t, r, `[{"id":1},"insert","parts",null,null]`)
	s.run(t, `INSERT INTO shapes VALUES (1, 'x'); ALTER TABLE shapes ADD b enum('y') FIRST, DROP a; UPDATE shapes SET b = 'y'; ALTER TABLE shapes CHANGE b c varchar(3);
		DELETE FROM shapes; TRUNCATE added; INSERT INTO added VALUES (8); USE mysql; /* why */ truncate table app.`+"`shapes`"+`; USE app; ALTER TABLE parts TRUNCATE PARTITION low;
		CREATE TABLE shapes_new (id int PRIMARY KEY, d int); RENAME TABLE shapes TO shapes_old, shapes_new TO shapes; DROP TABLE shapes_old; INSERT INTO shapes VALUES (2, 3)`)
	next(t, r, `[{"a":"x","id":1},"insert","shapes",null,null]`, `[{"b":"y","id":1},"update","shapes",{"b":null,"id":1},null]`, `[{"c":"y","id":1},"delete","shapes",{"c":"y","id":1},null]`,
		`[{},"truncate","shapes",null,null]`, `[{},"truncate","parts",{"partition":"low"},"low"]`, `[{"d":3,"id":2},"insert","shapes",null,null]`)
	r.End()
	s.run(t, "INSERT INTO added VALUES (9); INSERT INTO parts VALUES (2); INSERT INTO shapes VALUES (3, 4)")
	r = s.begin(t, p, "tables", []string{"shapes", "added"}, "metadata", "operation", "start", "first", "fields", "id")
	next(t, r, `[3,"insert"]`, `[8,"insert"]`, `[9,"insert"]`)
	if s.mariaDB { // a table that can't be read does not matter to the others
		s.run(t, "CREATE TABLE packed (a text COMPRESSED, b varchar(9) COMPRESSED, c enum('x')); INSERT INTO packed VALUES ('a', 'b', 'x')")
		connectortest.SpoutFails(t, s.spout(t, "tables", "packed"), "COMPRESSED")
	}
	s.run(t, "DROP TABLE added")
	r.Fails("app.added was dropped")
}

// started runs a spout that begins at the end of the binlog, so that its offset is stored.
func (s *server) started(t *testing.T, p connectortest.Positions, table string) {
	r := s.begin(t, p, "tables", table, "fields", "text")
	r.Connected()
	s.run(t, "INSERT INTO "+table+" (text) VALUES ('first')")
	r.Want("first")
	r.End()
}

func testUnreadable(t *testing.T, s *server) {
	for want, sql := range map[string]string{
		"as a statement": "SET binlog_format = STATEMENT; UPDATE %s SET text = 'lost'; SET binlog_format = ROW",
		"lacks values":   "SET binlog_row_image = MINIMAL; UPDATE %s SET text = 'lost'; SET binlog_row_image = FULL",
		"XA":             "XA START 'x'; UPDATE %s SET text = 'lost'; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x'",
	} {
		t.Run(want, func(t *testing.T) {
			table, p := name(t), connectortest.Positions{}
			s.run(t, "CREATE TABLE "+table+" (id serial PRIMARY KEY, text text)")
			s.started(t, p, table)
			s.run(t, fmt.Sprintf(sql+"; INSERT INTO %[1]s (text) VALUES ('next')", table))
			s.begin(t, p, "tables", table).Fails(want, table, s.Address, "binlog.0", "--accept-loss")
			connectortest.SpoutGap(t, func() gstorm.Spout { return s.spout(t, "tables", table, "fields", "text") }, p, want, "next")
		})
	}
}

func testSameGroup(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE shared (id serial PRIMARY KEY, text text)")
	stored := func() string { return s.run(t, "SELECT position FROM gstorm_positions WHERE `group` = '"+name(t)+"'") }
	spout := s.spout(t, "tables", "shared", "fields", "text")
	r := connectortest.Begin(t, spout, nil, connectortest.Task(t, 0, 1))
	r.Await(spout.(interface{ Loaded() bool }).Loaded)
	r.Await(func() bool {
		return s.run(t, "SHOW TABLES LIKE 'gstorm_positions'") != "" && strings.Contains(stored(), "created")
	})
	s.started(t, nil, "shared")
	s.started(t, nil, "shared") // it is further now
	r.Want("first")
	r.Fails("another run", "group")
}

// purge removes all files but a new one. MariaDB keeps those that it still needs for recovery, or sends to a connection that has ended.
func (s *server) purge(t *testing.T) {
	s.run(t, "FLUSH BINARY LOGS")
	for files := s.run(t, "SHOW BINARY LOGS"); strings.Contains(files, "\n"); {
		files = s.run(t, "PURGE BINARY LOGS TO '"+strings.Fields(files[strings.LastIndex(files, "\n"):])[0]+"'; SHOW BINARY LOGS")
	}
}

func testPurged(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE purged (id serial PRIMARY KEY, text text)")
	send := func(text string) { s.run(t, "INSERT INTO purged (text) VALUES ('"+text+"')") }
	options := []any{"tables", "purged", "fields", "text"}
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s.started(t, p, "purged")
		send("lost")
		s.purge(t)
		send("left")
		s.begin(t, p, options...).Fails(s.Address, "binlog.0", "purged", "--accept-loss")
		r := connectortest.Begin(t, s.spout(t, options...), p, accepting(t))
		r.Want("left")
		s.purge(t) // what a running spout has read is no gap
		send("later")
		r.Want("later")
		r.End()
		send("next")
		r = s.begin(t, p, options...)
		r.Want("next")
	})
	p := connectortest.Positions{}
	if s.mariaDB { // its GTIDs show that the purged file has no unread transaction
		idle := connectortest.Positions{}
		r := s.begin(t, idle, options...)
		r.Connected()
		r.End()
		s.purge(t)
		send("first in its file")
		r = s.begin(t, idle, options...)
		r.Want("first in its file")
		r.End()
	}
	s.started(t, p, "purged")
	reset := "RESET BINARY LOGS AND GTIDS"
	if s.mariaDB {
		reset = "RESET MASTER"
	}
	s.run(t, reset)
	send("anew")
	connectortest.SpoutGap(t, func() gstorm.Spout { return s.spout(t, options...) }, p, "was reset", "anew")
}

func TestEffects(t *testing.T) {
	orders := []tableName{{"shop", "orders"}}
	for sql, want := range map[string]effect{
		"truncate orders": {verb: empties, tables: orders},
		"-- why\nTRUNCATE /* it's */ `a``b` . \"ü\"":                       {verb: empties, tables: []tableName{{"a`b", "ü"}}},
		"/*!40000 TRUNCATE TABLE orders */":                                {verb: empties, tables: orders},
		"SET STATEMENT max_statement_time=60 FOR TRUNCATE orders":          {verb: empties, tables: orders},
		"DROP TABLE IF EXISTS `orders` /* generated by server */":          {verb: replaces, how: "was dropped", tables: orders},
		"DROP DATABASE IF EXISTS shop":                                     {verb: replaces, how: "was dropped with its database", tables: []tableName{{"shop", ""}}},
		"ALTER TABLE orders DROP PARTITION p1, p2":                         {verb: empties, tables: orders, partition: "p1, p2"},
		"INSERT IGNORE INTO orders SELECT * FROM others":                   {verb: writes, tables: orders},
		"UPDATE orders SET others = 1":                                     {verb: writes, tables: orders},
		"DROP /*!40005 TEMPORARY */ TABLE IF EXISTS orders":                {},
		"ALTER TABLE orders RENAME INDEX a TO b, COMMENT 'DROP PARTITION'": {},
		"CREATE TABLE others LIKE orders":                                  {},
		"":                                                                 {},
	} {
		if diff := cmp.Diff(want, effectOf("shop", sql), cmp.AllowUnexported(effect{}, tableName{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", sql, diff)
		}
	}
}
