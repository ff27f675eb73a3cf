package local

import (
	"context"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/typing"
	"github.com/gstorm/gstorm/stream/sql"
)

// Describe returns a copy of a topology in which all components have their output streams. Built-in components and
// components of files declare these themselves, not in the program. Describe opens the files of components that
// declare no output, but runs no task. The error is a gstorm.Problems if a file or a built-in component is invalid.
// The rest of the topology is not checked.
func Describe(ctx context.Context, t *gstorm.Topology, o Options) (*gstorm.Topology, error) {
	described := *t
	described.Components = slices.Clone(t.Components)
	asked := *t
	asked.Components = slices.DeleteFunc(slices.Clone(t.Components), func(c gstorm.Component) bool {
		return c.Implementation.Type != gstorm.FileImplementation || len(c.Outputs) > 0
	})
	session, err := adapters.OpenBuilt(ctx, &asked, o.complete().request(), launch.Adapters())
	if err != nil {
		return nil, err
	}
	if err := session.Close(); err != nil {
		return nil, err
	}
	for _, c := range asked.Components {
		*described.Component(c.ID) = c
	}
	problems := sql.Settle(&described, o.builtins().Outline)
	problems = append(problems, described.SettleBuiltins(o.builtins().Outline)...)
	problems = append(problems, typing.Settle(&described, o.builtins().Outline)...)
	problems = append(problems, tables.Settle(&described, o.builtins().Outline)...)
	if len(problems.Errors()) > 0 {
		return nil, problems
	}
	return &described, nil
}
