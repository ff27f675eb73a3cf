package topologies

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/storm"
	"github.com/gstorm/gstorm/monitor/operations"
)

func (g *group) killCommand() *cli.Command {
	kill := command.New(cli.Command{
		Name: "kill", Usage: "end a topology", ArgsUsage: "NAME",
		Description: `The spouts stop, pending tuples are handled, and the bolts end in the order of the flow. The topology ends as soon as nothing is
left to do. After the time of -w its workers are told to stop, which can take another 30 seconds unless -w is 0. Tuples that are still
pending then are dropped. With checkpoints they stay in the savepoint, and their spout may have got their acks. The command waits for the end.

The last checkpoint is kept as a savepoint, for the time of the agents' setting keep-savepoints. To resume from it later, use --suspend:
otherwise open windows are emitted at the end, with the tuples that they have by then.`,
		Flags: command.ClusterFlags(
			command.WaitFlag("before they are dropped"), &cli.BoolFlag{Name: "no-wait", Usage: "do not wait for the end", DisableDefaultText: true},
			&cli.BoolFlag{Name: "suspend", Usage: "keep open windows, timers and pending tuples in the savepoint, as an upgrade does", DisableDefaultText: true},
			&cli.StringFlag{Name: "storm", Usage: "end a topology of Apache Storm, whose Nimbus is at `HOST:PORT`, and do not wait"},
		),
		Action: command.Asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			how, err := command.Change(c)
			if err != nil {
				return err
			}
			name := c.Args().First()
			before, err := listed(c.Context, ask, name)
			if err != nil {
				return err
			}
			how.Suspend = c.Bool("suspend")
			if err := ask.Operate(c.Context, &operations.Kill, name, nil, how, nil); err != nil {
				return err
			}
			if c.Bool("no-wait") {
				_, _ = fmt.Fprintf(g.env.Stdout, "%s is being killed\n", name)
				if before.Stateful {
					g.env.Note(fmt.Sprintf("gstorm: when it has ended, gstorm savepoint list %s shows the savepoint with its state", name))
				}
				return nil
			}
			if err := command.Poll(c.Context, func() (bool, error) { return gone(c.Context, ask, name) }); err != nil {
				return err
			}
			_, _ = fmt.Fprintf(g.env.Stdout, "%s has ended\n", name)
			after, err := ask.Topology(c.Context, before.ID)
			if err == nil && after.End != nil && after.End.Trees != nil && after.End.Trees.Loss != "" { // the kill has succeeded in any case
				g.env.Note("gstorm: warning: " + after.End.Trees.Loss)
			}
			return g.tellKilled(c.Context, ask, &before)
		}),
	})
	ofCluster := kill.Action
	kill.Action = func(c *cli.Context) error {
		if c.IsSet("storm") {
			return storm.Kill(c, g.env)
		}
		return ofCluster(c)
	}
	return kill
}

// gone reports whether the cluster no longer lists the topology.
func gone(ctx context.Context, ask *api.Client, name string) (bool, error) {
	t, err := listed(ctx, ask, name)
	return err == nil && t.ID == "", err
}

// listed returns the topology with a name or an id as the cluster lists it, or the zero value.
func listed(ctx context.Context, ask *api.Client, name string) (api.Topology, error) {
	list, err := ask.Topologies(ctx)
	for _, t := range list {
		if t.Name == name || t.ID == name {
			return t, nil
		}
	}
	return api.Topology{}, err
}

func (g *group) activateCommand() *cli.Command {
	return g.simple("activate", "resume the spouts of a topology", "%s is active\n", &operations.Activate)
}

func (g *group) deactivateCommand() *cli.Command {
	return g.simple("deactivate", "pause the spouts of a topology; pending tuples are still handled", "%s is inactive\n", &operations.Deactivate)
}

// simple returns a subcommand that sends one command without options for a topology.
func (g *group) simple(name, usage, done string, o *operations.Operation) *cli.Command {
	return command.New(cli.Command{
		Name: name, Usage: usage, ArgsUsage: "NAME", Flags: command.ClusterFlags(),
		Action: command.Asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			if err := ask.Operate(c.Context, o, c.Args().First(), nil, api.Change{Wait: -1, By: command.Who()}, nil); err != nil {
				return err
			}
			_, _ = fmt.Fprintf(g.env.Stdout, done, c.Args().First())
			return nil
		}),
	})
}

func (g *group) rebalanceCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "rebalance", Usage: "change how many workers and tasks a topology has", ArgsUsage: "NAME",
		Description: `With -n, tasks move to other workers while the topology keeps running. A topology with checkpoints stops
gracefully instead, within 30 seconds, and resumes on its new workers.

With -e, which is repeatable, components get more or fewer tasks, also more than they were submitted with. For that the topology
pauses until its pending tuples are handled, at most for the time of -w, and continues with the new tasks.

   gstorm rebalance word_count -n 4
   gstorm rebalance word_count -e split=8 -e count=4 -w 10`,
		Flags: command.ClusterFlags(
			&cli.IntFlag{Name: "workers", Aliases: []string{"n"}, Usage: "change the number of workers to `N`"},
			&cli.StringSliceFlag{Name: "executors", Aliases: []string{"e"}, Usage: "change a component's number of tasks: `COMPONENT=N`"},
			command.WaitFlag("before the change"),
		),
		Action: command.Asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			how, err := command.Change(c)
			if err != nil {
				return err
			}
			how.Workers = c.Int("workers")
			for _, text := range c.StringSlice("executors") {
				id, number, _ := strings.Cut(text, "=")
				n, err := strconv.Atoi(number)
				if err != nil || id == "" {
					return command.Usagef(c, "-e is %q, expected COMPONENT=N", text)
				}
				if how.Parallelism == nil {
					how.Parallelism = map[string]int{}
				}
				how.Parallelism[id] = n
			}
			if how.Workers == 0 && how.Parallelism == nil {
				return command.Usagef(c, "expected a number of workers (-n N), or of tasks of a component (-e COMPONENT=N)")
			}
			name := c.Args().First()
			if err := ask.Operate(c.Context, &operations.Rebalance, name, nil, how, nil); err != nil {
				return err
			}
			if how.Workers > 0 {
				if err := g.awaitWorkers(c.Context, ask, name, how.Workers); err != nil {
					return err
				}
			}
			return g.awaitRunning(c.Context, ask, name, time.Minute)
		}),
	})
}
