// This program builds the flow of plan.json; see tables_test.go.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

var plan struct {
	Steps   []string
	Tasks   int
	Changes bool
	Name    string
}

var fields = []string{"id", "g", "v"}

// value returns a field, and number the same with 0 for null.
func value(t *gstorm.Tuple, field string) any {
	v, _ := t.Value(field)
	return v
}

func number(t *gstorm.Tuple, field string) int64 {
	n, _ := t.Int(field)
	return int64(n)
}

func add(builder *gstorm.Builder, step string, rows, b *gstorm.Flow) *gstorm.Flow {
	switch step {
	case "filter":
		return rows.Filter(func(t *gstorm.Tuple) (bool, error) { return number(t, "v")%3 != 0, nil })
	case "map":
		return rows.Each(func(t *gstorm.Tuple) (gstorm.Values, error) {
			if value(t, "v") == nil {
				return gstorm.Values{nil}, nil
			}
			return gstorm.Values{2*number(t, "v") + 1}, nil
		}, "w").Map(func(t *gstorm.Tuple) (gstorm.Values, error) {
			return gstorm.Values{value(t, "id"), value(t, "g"), value(t, "w")}, nil
		}, fields...)
	case "flat_map":
		return rows.FlatMap(func(t *gstorm.Tuple, emit func(...any)) error {
			for i := range number(t, "v") % 3 {
				emit(value(t, "id"), value(t, "g"), number(t, "v")+i)
			}
			return nil
		}, fields...)
	case "peek":
		return rows.Peek(func(*gstorm.Tuple) error { _, err := fmt.Println("called"); return err })
	case "merge":
		return rows.Merge(b)
	case "aggregate":
		return rows.GroupBy("g").Aggregate("id", "min(id)", "v", "sum(v)").Parallelism(plan.Tasks)
	case "top":
		return rows.GroupBy("g").Top(2, "id").Project(fields...)
	case "sql":
		return builder.SQLFlow("SELECT id, g, v + 1 AS v FROM r", map[string]*gstorm.Flow{"r": rows})
	}
	other := b.Map(func(t *gstorm.Tuple) (gstorm.Values, error) { return t.Decode() }, "key", "group", "value")
	both := rows.Join(other, gstorm.Joining{On: []string{"g"}, Right: []string{"key"}, Left: step == "left", Outer: step == "outer"})
	return both.Map(func(t *gstorm.Tuple) (gstorm.Values, error) {
		return gstorm.Values{value(t, "id"), value(t, "group"), number(t, "v") + number(t, "value")}, nil
	}, fields...)
}

func main() {
	folder := os.Args[1]
	text, err := os.ReadFile(filepath.Join(folder, "plan.json"))
	if err != nil || json.Unmarshal(text, &plan) != nil {
		panic("there is no plan")
	}
	builder := gstorm.NewBuilder("job")
	source := func(id string) *gstorm.Flow {
		types := gstorm.Types{"id": "BIGINT", "g": "BIGINT", "v": "BIGINT"}
		return builder.BuiltinSpout(id, "json_lines", map[string]any{"path": filepath.Join(folder, id+".json"), "envelope": "debezium", "fields": fields, "types": types}).Table("id")
	}
	rows, b := source("a"), source("b")
	for _, step := range plan.Steps {
		rows = add(builder, step, rows, b)
	}
	options := map[string]any{"path": filepath.Join(folder, "out.json")}
	if plan.Changes {
		rows = rows.Changes(true)
	} else {
		rows, options["replace"] = rows.GroupBy("g").Aggregate("id", "count(*)", "v", "sum(v)"), true
	}
	if plan.Name != "" {
		rows.Name(plan.Name)
	}
	rows.To(builder.BuiltinBolt("file", "file", options))
	plugin.Main(builder.Topology())
}
