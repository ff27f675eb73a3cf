package mysql

import (
	"regexp"
	"slices"
	"strings"
)

// verb says what a statement does.
type verb int

const (
	nothing  verb = iota
	empties       // it removes the rows of tables, or of partitions
	replaces      // the name stands for other rows afterwards
	alters        // it changes columns or keys
	writes        // it changes rows, and the binlog does not say which
	beginsXA
	rollsBack
)

// effect is what a statement in the binlog does to rows.
type effect struct {
	verb      verb
	tables    []tableName // one without a name stands for all of its database
	partition string      // "": the whole table
	how       string      // what has happened to a table that is replaced
	moves     []move      // the renames of tables, in order
	columns   []columnChange
	lenient   bool // values that do not fit are adjusted, whatever sql_mode says
	rekeys    bool // it drops the primary key
	cascades  bool // it adds a foreign key that changes rows
}

// move gives a table another name.
type move struct{ from, to tableName }

// renaming returns the effect of a statement with some moves.
func renaming(moves ...move) effect {
	e := effect{verb: replaces, how: renamed, moves: moves}
	for _, m := range moves {
		for _, name := range []tableName{m.from, m.to} {
			if !slices.Contains(e.tables, name) {
				e.tables = append(e.tables, name)
			}
		}
	}
	return e
}

// Some values of effect.how.
const (
	renamed    = "was renamed or swapped with another table"
	wasDropped = "was dropped"
)

// token matches a comment, the start or end of one that is executed, a quoted name or text, a word, or another character.
var token = regexp.MustCompile("(?s)/\\*M?!\\d*|\\*/|/\\*.*?\\*/|(?:--\\s|#)[^\n]*|`(?:[^`]|``)*`|\"(?:[^\"\\\\]|\\\\.|\"\")*\"|'(?:[^'\\\\]|\\\\.)*'|[\\w$\\x{80}-\\x{10FFFF}]+|\\S")

// words are the tokens of a statement that are not read yet.
type words []string

// wordsOf returns the tokens of SQL without its comments.
func wordsOf(sql string) words {
	return slices.DeleteFunc(token.FindAllString(sql, -1), func(t string) bool {
		return t == "*/" || t[0] == '#' || strings.HasPrefix(t, "/*") || strings.HasPrefix(t, "--")
	})
}

// skip reads keywords if all of them come next.
func (w *words) skip(keywords ...string) bool {
	if len(*w) < len(keywords) || !slices.EqualFunc((*w)[:len(keywords)], keywords, strings.EqualFold) {
		return false
	}
	*w = (*w)[len(keywords):]
	return true
}

// seek reads up to and including keywords; nothing if they do not come.
func (w *words) seek(keywords ...string) bool {
	for rest := *w; len(rest) > 0; rest = rest[1:] {
		if rest.skip(keywords...) {
			*w = rest
			return true
		}
	}
	return false
}

func (w *words) name() string {
	if len(*w) == 0 {
		return "?"
	}
	name := (*w)[0]
	*w = (*w)[1:]
	if mark := name[:1]; len(name) > 2 && (mark == "`" || mark == `"`) {
		return strings.ReplaceAll(name[1:len(name)-1], mark+mark, mark)
	}
	return name
}

func (w *words) table(database string) tableName {
	w.skip("IF", "EXISTS")
	name := w.name()
	if w.skip(".") {
		return tableName{name, w.name()}
	}
	return tableName{database, name}
}

// tables reads the rest as names of tables. Keywords among them do no harm.
func (w *words) tables(database string) (all []tableName) {
	for len(*w) > 0 {
		if name := w.table(database); !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

// moves reads the rest of a RENAME TABLE.
func (w *words) moves(database string) (all []move) {
	for _, item := range w.list() {
		from := item.table(database)
		item.seek("TO") // MariaDB allows WAIT before it
		all = append(all, move{from, item.table(database)})
	}
	return all
}

// effectOf returns the effect of a statement whose session used a database.
func effectOf(database, sql string) effect {
	if sql == "BEGIN" || sql == "COMMIT" {
		return effect{}
	}
	w := wordsOf(sql)
	if w.skip("SET", "STATEMENT") {
		w.seek("FOR")
	}
	switch {
	case w.skip("XA", "START"):
		return effect{verb: beginsXA}
	case w.skip("ROLLBACK"):
		return effect{verb: rollsBack}
	case w.skip("TRUNCATE", "TABLE"), w.skip("TRUNCATE"):
		return effect{verb: empties, tables: []tableName{w.table(database)}}
	case w.skip("CREATE", "OR", "REPLACE", "TABLE"):
		return effect{verb: replaces, tables: []tableName{w.table(database)}, how: "was replaced"}
	case w.skip("DROP", "TABLE"):
		return effect{verb: replaces, tables: w.tables(database), how: wasDropped}
	case w.skip("DROP", "DATABASE"), w.skip("DROP", "SCHEMA"), w.skip("CREATE", "OR", "REPLACE", "DATABASE"), w.skip("CREATE", "OR", "REPLACE", "SCHEMA"):
		return effect{verb: replaces, tables: []tableName{{database: w.table("").name}}, how: "was dropped with its database"}
	case w.skip("DROP", "INDEX"):
		w.skip("IF", "EXISTS")
		if strings.EqualFold(w.name(), primary) && w.seek("ON") {
			return effect{verb: alters, tables: []tableName{w.table(database)}, rekeys: true}
		}
	case w.skip("RENAME", "TABLE"), w.skip("RENAME", "TABLES"):
		return renaming(w.moves(database)...)
	case w.skip("ALTER", "TABLE"), w.skip("ALTER", "ONLINE", "TABLE"):
		return w.alteration(database, false)
	case w.skip("ALTER", "IGNORE", "TABLE"), w.skip("ALTER", "ONLINE", "IGNORE", "TABLE"):
		return w.alteration(database, true)
	case w.skip("INSERT"), w.skip("REPLACE"):
		for w.skip("LOW_PRIORITY") || w.skip("HIGH_PRIORITY") || w.skip("DELAYED") || w.skip("IGNORE") || w.skip("INTO") {
			continue
		}
		return effect{verb: writes, tables: []tableName{w.table(database)}}
	case w.skip("UPDATE"), w.skip("DELETE"), w.skip("WITH"):
		if end := slices.IndexFunc(w, func(t string) bool { return strings.EqualFold(t, "SET") || strings.EqualFold(t, "WHERE") }); end >= 0 {
			w = w[:end]
		}
		return effect{verb: writes, tables: w.tables(database)}
	}
	return effect{}
}
