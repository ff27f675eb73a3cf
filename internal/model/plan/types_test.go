package plan_test

import (
	"errors"
	"testing"

	"github.com/gstorm/gstorm"
)

// A sink finds the row of an update by the key in the field old, so both need the same form.
func TestOldKeyOfAChangeHasTheFormOfTheKey(t *testing.T) {
	for key, options := range map[string]map[string]any{
		`"2026-03-01T08:00:00Z"`:      {"changes": true, "upsert": "at"},
		`"2026-03-01T10:00:00+02:00"`: {"changes": true},
	} {
		b := gstorm.NewBuilder("copy")
		b.ShellSpout("changes", "changes").Output("default", "at", "n", "operation", "old").Types("default", gstorm.Types{"at": "TIMESTAMP", "n": "BIGINT"})
		b.BuiltinBolt("sink", "sqlite", options).From("changes", "", gstorm.Global)
		source := &gstorm.Source{Component: "changes", Stream: "default", Fields: gstorm.Fields{"at", "n", "operation", "old"}}
		tuple := &gstorm.Tuple{Source: source, JSON: []byte(`["2026-03-01 10:00+02:00",1,"update",{"at":"2026-03-01 10:00+02:00"}]`)}
		err := build(t, b, nil).Component("sink").Converter(source).Tuple(tuple)
		want := `[` + key + `,1,"update",{"at":` + key + `}]`
		if err != nil || string(tuple.JSON) != want {
			t.Errorf("with %v the sink gets %s, want %s: %v", options, tuple.JSON, want, err)
		}
	}
}

// A column of dates takes the day that a time shows, and equal instants still meet in one task.
func TestADatabaseGetsTheOffsetOfItsKey(t *testing.T) {
	const local, utc = `["2026-03-02T00:00:00+01:00"]`, `["2026-03-01T23:00:00Z"]`
	for sink, want := range map[string]string{"postgres": local, "mysql": local, "sqlite": utc} {
		b := gstorm.NewBuilder("days")
		b.ShellSpout("days", "days").Output("default", "at").Types("default", gstorm.Types{"at": "TIMESTAMP"})
		b.BuiltinBolt("sink", sink, map[string]any{"upsert": "at"}).From("days", "", gstorm.Global)
		source, c := &gstorm.Source{Component: "days", Stream: "default", Fields: gstorm.Fields{"at"}}, build(t, b, nil).Component("sink")
		written, routed := &gstorm.Tuple{Source: source, JSON: []byte(local)}, &gstorm.Tuple{Source: source, JSON: []byte(local)}
		if err := errors.Join(c.Converter(source).Tuple(written), c.KeyConverter(source).Tuple(routed)); err != nil || string(written.JSON) != want || string(routed.JSON) != utc {
			t.Errorf("%s gets %s, routed by %s: %v", sink, written.JSON, routed.JSON, err)
		}
	}
}
