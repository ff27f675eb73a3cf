package gstorm_test

import (
	"context"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
)

func TestMistakesInVersions(t *testing.T) {
	n := gstorm.State[int]{Name: "n"}
	keep := func(old int) (int, error) { return old, nil }
	for want, declared := range map[string]gstorm.AnyState{
		`the version of the state "n" has to be an integer of at least 1, it is 0`: gstorm.Versioned(n, 0),
		`the state "n" has version 2 and a migration from version 2`:               gstorm.Versioned(n, 2, gstorm.MigrateFrom(2, keep)),
		`there are two migrations from version 1`:                                  gstorm.Versioned(n, 2, gstorm.MigrateFrom(1, keep), gstorm.MigrateFrom(1, keep)),
		`the migration from version 1 can't work: it has no function`:              gstorm.Versioned(n, 2, gstorm.MigrateFrom[int, int](1, nil)),
		`the field cents of struct { cents int } is not exported`: gstorm.Versioned(n, 2, gstorm.MigrateFrom(1, func(old struct{ cents int }) (int, error) {
			return old.cents, nil
		})),
	} {
		b := gstorm.NewBuilder("t")
		b.BuiltinSpout("posts", "lines", nil).Output("default", "line")
		b.BoltFunc("count", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }).State(declared).From("posts", "", gstorm.Global)
		if problems := b.Topology().Validate(nil).Error(); !strings.Contains(problems, want) {
			t.Errorf("%s\nlacks %q", problems, want)
		}
	}
}
