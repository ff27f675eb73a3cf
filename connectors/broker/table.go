package broker

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// ColumnOptions returns the options of all bolts that write rows to a table of a database.
func ColumnOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "write only these fields"},
		{Name: "upsert", Type: catalog.Texts, Doc: "columns that identify a row, and have a unique index together: an existing row is updated instead of a new one inserted"},
		{Name: "changes", Type: catalog.Truth, Default: false, Doc: "with `upsert`, or `{table}` in `table`: the tuples are [changes](docs/guides/change-data-capture.md) of `postgres_changes`, `mysql_changes`, Debezium or a query. Updates, deletes and truncates are applied by the fields `operation`, `old` and `unchanged`, which are not columns"},
	}
}

// CheckColumns returns the mistakes in the values of ColumnOptions. inputs are those of catalog.Definition.Make.
func CheckColumns(v catalog.Values, inputs []gstorm.Fields) error {
	fields, upsert := v.Texts("fields"), v.Texts("upsert")
	var wrong error
	if v.Bool("changes") {
		if !v.Has("upsert") {
			wrong = errors.New("option changes needs the option upsert, with the columns of the primary key")
		} else if slices.ContainsFunc(inputs, func(f gstorm.Fields) bool { return f != nil && !f.Contains("operation") }) {
			wrong = errors.New("option changes needs the field operation: give the spout metadata: [operation, old, unchanged]")
		}
		inputs = slices.DeleteFunc(slices.Clone(inputs), func(f gstorm.Fields) bool { return inValue(f, upsert) })
	}
	err := errors.Join(wrong, catalog.CheckFields("fields", fields, inputs), catalog.CheckFields("upsert", upsert, inputs))
	if v.Has("fields") && slices.ContainsFunc(upsert, func(column string) bool { return !slices.Contains(fields, column) }) {
		err = errors.Join(err, errors.New("the columns of the option upsert must be among those of the option fields"))
	}
	return err
}

// WarnOfOrder warns a sink that applies changes if it has tasks that it can't use.
func WarnOfOrder(v catalog.Values, task *gstorm.TaskContext) {
	if isFirstOfSeveral := task.Index == 0 && task.Tasks > 1; isFirstOfSeveral && v.Bool("changes") && task.Commits {
		task.Logger.Warn("changes are applied in order only by one task: give the sink a parallelism of 1")
	}
}

// Statements for the table in which a database keeps what writers have written: the number of the last group by the name of its writer, and the
// tuples that were refused by the name of their group. They are executed in the transaction of the rows.
const (
	CreateCommits = "CREATE TABLE IF NOT EXISTS gstorm_commits (name text PRIMARY KEY, number bigint NOT NULL, refused text)"
	// GetCommit returns the number of the last group of the writer $1.
	GetCommit = "SELECT number FROM gstorm_commits WHERE name = $1"
	// AddCommit changes no row if the group $2 of the writer $1 was written before.
	AddCommit = "INSERT INTO gstorm_commits (name, number) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET number = excluded.number WHERE gstorm_commits.number < excluded.number"
	// AddRefused stores what FormatRefused returns for the group $1, whose number is $2.
	AddRefused = "INSERT INTO gstorm_commits (name, number, refused) VALUES ($1, $2, $3)"
	GetRefused = "SELECT refused FROM gstorm_commits WHERE name = $1"
	// SetNote stores the text $2 under the name $1, where GetRefused finds it.
	SetNote = "INSERT INTO gstorm_commits (name, number, refused) VALUES ($1, 0, $2) ON CONFLICT (name) DO UPDATE SET refused = excluded.refused"
	// ForgetRefused removes what was refused of the group $1, see Forgotten.
	ForgetRefused = "DELETE FROM gstorm_commits WHERE name = $1"
)

// mostRepeated is how many of a writer's last groups may come again. After a failure these are the groups of one commit, which are fewer.
const mostRepeated = 1000

// Forgotten returns the name of the group that can't come again when a group is written.
func Forgotten(c gstorm.Commit) string {
	c.Number -= mostRepeated
	return c.String()
}

// FormatRefused returns the errors of refused tuples as a text, which is stored with the name of their group. If the group comes again, Write
// has to return the same ones.
func FormatRefused(failed gstorm.TupleErrors) string {
	texts := make(map[int]string, len(failed))
	for i, err := range failed {
		texts[i] = err.Error()
	}
	text, _ := json.Marshal(texts) // texts have no errors
	return string(text)
}

// ParseRefused returns the errors of a text from FormatRefused. An empty text has none.
func ParseRefused(text string) error {
	if text == "" {
		return nil
	}
	texts := map[int]string{}
	if err := json.Unmarshal([]byte(text), &texts); err != nil {
		return fmt.Errorf("the refused tuples of a batch that was written before are unknown: %w", err)
	}
	failed := gstorm.TupleErrors{}
	for i, text := range texts {
		failed[i] = errors.New(text)
		if text == sinkorder.ErrWaits.Error() {
			failed[i] = sinkorder.ErrWaits
		}
	}
	return Refused(failed)
}

// Quote returns names for SQL, with a separator between them.
func Quote(separator string, names ...string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return strings.Join(quoted, separator)
}

// OnConflict returns the end of an INSERT of columns that changes the row with the same values in the columns of key, if there is one.
func OnConflict(columns, key []string) string {
	var changes []string
	for _, column := range columns {
		if !slices.Contains(key, column) {
			name := Quote("", column)
			changes = append(changes, name+" = excluded."+name)
		}
	}
	action := "NOTHING"
	if len(changes) > 0 {
		action = "UPDATE SET " + strings.Join(changes, ", ")
	}
	return " ON CONFLICT (" + Quote(", ", key...) + ") DO " + action
}
