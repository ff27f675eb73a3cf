// Package deploy has the commands that install a cluster on machines, or write manifests for one.
package deploy

import (
	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/internal/cli/command"
)

// group is what the commands of this package use.
type group struct {
	env *command.Env
}

// Commands returns the commands in the order of the help.
func Commands(env *command.Env) []*cli.Command {
	g := &group{env}
	return []*cli.Command{
		g.deployCommand(),
	}
}
