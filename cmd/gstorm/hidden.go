package main

import (
	"os"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/worker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// workerName is the hidden subcommand that an agent starts for each worker of its node.
const workerName = "__worker"

func (p *program) workerCommand() *cli.Command {
	return p.command(cli.Command{
		Name: workerName, Hidden: true, Usage: "internal: runs tasks of a topology for an agent", ArgsUsage: "FOLDER",
		Action: func(c *cli.Context) error {
			return worker.Run(c.Context, c.Args().First(), p.loader())
		},
	})
}

// guardCommand is the hidden subcommand that gstorm starts as a second process. It kills the components' processes if
// gstorm is killed.
func (p *program) guardCommand() *cli.Command {
	return p.command(cli.Command{
		Name: launch.GuardCommand, Hidden: true, Usage: "internal: kills the components' processes if gstorm is killed",
		Action: func(*cli.Context) error { return child.RunGuard(os.Stdin, p.stderr) },
	})
}
