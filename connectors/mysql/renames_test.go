package mysql

import (
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/internal/tableschema"
)

func TestFormerNamesFollowAColumnThroughItsRenames(t *testing.T) {
	for _, c := range []struct{ clauses, column, want string }{
		{"RENAME COLUMN a TO b; CHANGE B c int", "c", "B a"},
		{"RENAME COLUMN a TO b; RENAME COLUMN b TO a", "a", "b"},
		{"RENAME COLUMN a TO b; RENAME COLUMN b TO c; ADD b int", "b", ""},
		{"RENAME COLUMN a TO b; ADD IF NOT EXISTS b int", "b", "a"},
		{"MODIFY a bigint; CHANGE a A int; DROP b", "a", ""},
	} {
		var n tableschema.Namings
		for clause := range strings.SplitSeq(c.clauses, ";") {
			n = effectOf("db", "ALTER TABLE t "+clause).namingsAfter(n)
		}
		if got := strings.Join(n.FormerNames(c.column), " "); got != c.want {
			t.Errorf("after %s, %s had the names %q, want %q", c.clauses, c.column, got, c.want)
		}
	}
}

func TestARenameOfTablesHasItsMovesInOrder(t *testing.T) {
	a, b, old := tableName{"db", "a"}, tableName{"other", "to"}, tableName{"db", "old"}
	got := effectOf("db", "RENAME TABLE IF EXISTS a WAIT 5 TO `old`, other.`to` TO a").moves
	if want := []move{{a, old}, {b, a}}; !slices.Equal(got, want) {
		t.Errorf("the moves are %v, want %v", got, want)
	}
}
