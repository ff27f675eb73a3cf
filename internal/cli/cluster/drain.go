package cluster

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/cli/command"
	"github.com/gstorm/gstorm/internal/cli/terminal"
)

func (g *group) drainCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "drain", Usage: "move all workers off a node, before maintenance", ArgsUsage: "NODE",
		Description: `The node's workers move to other nodes, and it gets no new ones until --undo. NODE is its name or id, as gstorm members
shows it. The command waits until no worker runs there.`,
		Flags: command.ClusterFlags(
			&cli.BoolFlag{Name: "undo", Usage: "let the node take workers again", DisableDefaultText: true},
			&cli.BoolFlag{Name: "forget", Usage: "then remove the node from the cluster, if it is down and will not come back", DisableDefaultText: true},
		),
		Action: command.Asked([]string{"NODE"}, g.drain),
	})
}

func (g *group) drain(c *cli.Context, ask *api.Client) error {
	node := c.Args().First()
	if err := ask.DrainNode(c.Context, node, !c.Bool("undo")); err != nil {
		return err
	}
	if c.Bool("undo") {
		_, _ = fmt.Fprintf(g.env.Stdout, "%s takes workers again\n", node)
		return nil
	}
	if err := g.awaitDrained(c.Context, ask, node); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(g.env.Stdout, "%s has no workers any more\n", node)
	if !c.Bool("forget") {
		return nil
	}
	if err := ask.RemoveNode(c.Context, node); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(g.env.Stdout, "%s was removed from the cluster\n", node)
	return nil
}

// awaitDrained waits until a node has no workers. Meanwhile it prints how many are left, and the problems that keep
// topologies from moving.
func (g *group) awaitDrained(ctx context.Context, ask *api.Client, node string) error {
	printed := ""
	return command.Poll(ctx, func() (bool, error) {
		m, err := ask.Members(ctx)
		if err != nil {
			return false, err
		}
		left := 0
		for _, member := range m.Members {
			if member.ID == node || member.Name == node {
				left += max(member.Workers, member.Running)
			}
		}
		if left == 0 {
			return true, nil
		}
		list, err := ask.Topologies(ctx)
		if err != nil {
			return false, err
		}
		text := fmt.Sprintf("gstorm: %s: %d workers are left\n", node, left)
		for _, t := range list {
			for _, problem := range t.Problems {
				text += fmt.Sprintf("gstorm: %s: %s\n", t.Name, problem)
			}
		}
		if text != printed {
			printed = text
			_, _ = fmt.Fprint(g.env.Stderr, terminal.Escape(text))
		}
		return false, nil
	})
}
