// Package develop has the commands that create, run, check and test a topology on this machine.
package develop

import (
	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
)

// group is what the commands of this package use.
type group struct {
	env    *command.Env
	loader *source.Loader
	report func(error)
}

// Commands returns the commands in the order of the help. report prints the error of a run after which --watch continues.
func Commands(loader *source.Loader, report func(error)) []*cli.Command {
	g := &group{loader.Env, loader, report}
	return []*cli.Command{
		g.newCommand(), g.runCommand(), g.validateCommand(), g.verifyCommand(), g.describeCommand(), g.graphCommand(), g.componentCommand(), g.completeCommand(),
		g.conformCommand(), g.builtinsCommand(), g.libraryCommand(), g.guardCommand(), g.harnessCommand(),
	}
}
