package tableschema

import (
	"strings"
	"testing"
)

// tableOf returns a table with the key id, and a column c of a type.
func tableOf(dialect Dialect, declared string) *Table {
	declared, notNull := strings.CutSuffix(declared, " not null")
	return &Table{Dialect: dialect, Key: []string{"id"}, Columns: []Column{{Name: "id", Type: "bigint", NotNull: true}, {Name: "c", Type: declared, NotNull: notNull}}}
}

func TestAColumnFollowsItsType(t *testing.T) {
	for _, c := range []struct {
		source, target      Dialect
		before, now, inCopy string
		want                string // the end of the only statement; "": there is none
		rounds              bool
	}{
		{PostgreSQL, PostgreSQL, "integer", "bigint", "integer", `TYPE bigint`, false},
		{PostgreSQL, PostgreSQL, "bigint", "integer", "bigint", "", false},
		{PostgreSQL, PostgreSQL, "integer", "bigint", "text", "", false},
		{PostgreSQL, PostgreSQL, "numeric(12,2)", "integer", "numeric(12,2)", "", false},
		{PostgreSQL, PostgreSQL, "numeric(10,2)", "bigint", "numeric(10,2)", "TYPE numeric(21,2)", false},
		{PostgreSQL, PostgreSQL, "numeric(10,2)", "numeric(10,4)", "numeric(10,2)", `TYPE numeric(12,4)`, true},
		{PostgreSQL, PostgreSQL, "numeric(10,4)", "numeric(10,4)", "numeric(10,2)", `TYPE numeric(12,4)`, false}, // the user has chosen to round
		{PostgreSQL, PostgreSQL, "timestamp(0) without time zone", "timestamp(6) without time zone", "timestamp(0) without time zone", "TYPE timestamp(6) without time zone", true},
		{PostgreSQL, PostgreSQL, "date", "timestamp without time zone", "date", `USING "c"::timestamp without time zone`, true},
		{PostgreSQL, PostgreSQL, "timestamp with time zone", "date", "timestamp with time zone", `USING "c"::date`, false},
		{PostgreSQL, PostgreSQL, "integer[]", "bigint[]", "integer[]", "TYPE bigint[]", false},
		{PostgreSQL, PostgreSQL, "text", "jsonb", "text", `USING "c"::jsonb`, false},
		{PostgreSQL, PostgreSQL, "inet", "inet", "inet not null", "DROP NOT NULL", false},
		{PostgreSQL, MySQL, "character varying(10)", "text", "varchar(10)", "`c` longtext NULL", false},
		{PostgreSQL, MySQL, "numeric", "numeric", "decimal(65,30)", "", false},
		{PostgreSQL, MySQL, "boolean", "boolean", "tinyint(1)", "", false},
		{MySQL, MySQL, "int not null", "int unsigned not null", "int(11) not null", "`c` bigint NOT NULL", false},
		{MySQL, MySQL, "enum('a','b')", "enum('b','it''s')", "enum('a','b')", "enum('a','b','it''s') NULL", false},
		{MySQL, PostgreSQL, "int", "bigint unsigned", "integer", `USING "c"::numeric(20,0)`, false},
		{MySQL, PostgreSQL, "enum('a')", "enum('a','b')", "text", "", false},
		{MySQL, SQLite, "int", "text", "", "", false},
	} {
		steps := Copy{Table: *tableOf(c.target, c.inCopy), Quoted: "t"}.Follow(tableOf(c.source, c.before), tableOf(c.source, c.now))
		isRight := len(steps) == 1 && c.want != "" && strings.HasSuffix(steps[0].SQL, c.want) && steps[0].Rounds == c.rounds
		if !isRight && (len(steps) > 0 || c.want != "") {
			t.Errorf("%+v: the steps are %+v", c, steps)
		}
	}
}

func TestACreatedTableNeedsNoFurtherStep(t *testing.T) {
	declarations := map[Dialect][]string{
		PostgreSQL: {"smallint", "numeric", "numeric(5,-2)", "real", "text", "character(3)", "bytea", "uuid", "json", "interval", "time without time zone", "timestamp(3) with time zone", "text[]"},
		MySQL:      {"tinyint(1)", "int unsigned", "bigint unsigned", "decimal(9,2)", "text", "varbinary(5)", "bit(3)", "year", "set('a')", "timestamp(3)", "point"},
	}
	for source, types := range declarations {
		for _, target := range []Dialect{PostgreSQL, MySQL, SQLite} {
			for _, declared := range types {
				table := tableOf(source, declared)
				created := Copy{Table: *tableOf(target, target.typeFor(table.Columns[1], source, false)), Quoted: "t"}
				if steps := created.Follow(table, table); len(steps) > 0 {
					t.Errorf("%s of %s in %s: %+v", declared, source, target, steps)
				}
			}
		}
	}
}

func TestANameStaysTextInAStatement(t *testing.T) {
	source := tableOf(PostgreSQL, "text")
	source.Columns[1].Name = "a\"`; DROP TABLE t"
	for dialect, want := range map[Dialect]string{PostgreSQL: "\"a\"\"`; DROP TABLE t\" text", MySQL: "`a\"``; DROP TABLE t` longtext"} {
		if steps := (Copy{Table: Table{Dialect: dialect}, Quoted: "t"}).Follow(nil, source); !strings.Contains(steps[0].SQL, want) {
			t.Errorf("the statement is %s", steps[0].SQL)
		}
	}
}

func TestANewColumnWithTheNameOfADroppedOneGetsItsOwnType(t *testing.T) {
	first, again := tableOf(PostgreSQL, "text"), tableOf(PostgreSQL, "integer")
	without := *first
	without.Columns = first.Columns[:1]
	previous := without.After(first).After(without.After(first))
	steps := Copy{Table: *first, Quoted: "t"}.Follow(previous, again.After(previous))
	if len(steps) != 1 || !strings.Contains(steps[0].SQL, "TYPE integer") {
		t.Errorf("the steps are %+v", steps)
	}
}

func TestAColumnThatIsRenamedOntoADroppedOneGetsItsOwnType(t *testing.T) {
	id, text, number := Column{Name: "id", Type: "bigint"}, Column{Name: "b", Type: "text"}, Column{Name: "b_new", Type: "integer"}
	with := func(columns ...Column) Table {
		return Table{Dialect: PostgreSQL, Columns: columns, Key: []string{"id"}}
	}
	both := with(id, text, number)
	previous := with(id, number).After(&both)
	renamed := with(id, Column{Name: "b", Type: "integer", Former: []string{"b_new"}}).After(previous)
	steps := Copy{Table: both, Quoted: "t"}.Follow(previous, renamed)
	if len(steps) != 1 || !strings.Contains(steps[0].SQL, `"b" TYPE integer`) {
		t.Errorf("the steps are %+v", steps)
	}
	again := with(id, renamed.Columns[1], Column{Name: "b_new", Type: "date"}).After(renamed)
	steps = Copy{Table: with(id, renamed.Columns[1], number), Quoted: "t"}.Follow(renamed, again)
	if len(steps) != 1 || !strings.Contains(steps[0].SQL, `"b_new" TYPE date`) {
		t.Errorf("with the temporary name again, the steps are %+v", steps)
	}
}
