package topologies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
)

func (g *group) upgradeCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "upgrade", Usage: "replace a running topology by a new version", ArgsUsage: "NAME FILE|DIR [-- ARGUMENTS]",
		Description: `Checks the new version before anything changes. Then pending tuples are handled, at most for the time of -w, and the
new version starts. If it does not run within the time of --check, or if one of its components or workers crashes within the time of --trial
after that, or a component only fails in that time, the previous version is started again, and the command fails.

The last checkpoint of the previous version is kept as a savepoint. After a failure that version continues with the current state
if it can read that, and otherwise returns to the savepoint.

State follows its meaning, not the ids of components. A version that would misread it, or count input again, is refused while the
old one runs, and the error has the flag that resolves it.

With --dry-run nothing is sent and nothing changes. It prints what gstorm submit --dry-run does, and what would happen to each state.`,
		Flags: append(command.ClusterFlags(command.WaitFlag("before the change"),
			&cli.DurationFlag{Name: "check", Value: time.Minute, Usage: "roll back if the components of the new version have not started, and its sinks checked their targets, within `TIME`, which begins again while a migration of state makes progress"},
			&cli.DurationFlag{Name: "trial", Value: 10 * time.Second, Usage: "roll back if a component or worker of the new version crashes, or a component only fails, within `TIME` after its start"},
			&cli.StringFlag{Name: "env", Aliases: []string{"e"}, Value: "cluster", Usage: "tell the file that it will run in `ENV`"},
			&cli.PathFlag{Name: "root", Usage: "send the files of `DIR`", DefaultText: "the file's directory"},
			source.AcceptLossFlag(),
			source.ResnapshotFlag(),
			dryRunFlag(),
		), slices.DeleteFunc(append(source.Flags(), source.StateFlags()...), func(f cli.Flag) bool { return f.Names()[0] == "env" || f.Names()[0] == "name" })...),
		Action: g.upgrade,
	})
}

// upgrade is `gstorm upgrade`.
func (g *group) upgrade(c *cli.Context) error {
	if c.NArg() != 2 {
		return command.Usagef(c, "expected NAME and FILE, got %d arguments", c.NArg())
	}
	ask, err := command.Client(c)
	if err != nil {
		return err
	}
	how, err := command.Change(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	s, err := g.loader.Flagged(c, c.Args().Get(1))
	if err != nil {
		return err
	}
	s.Request.Name = name
	k, err := g.loader.Pack(c, s, source.Agents)
	if err != nil {
		return err
	}
	defer k.Close()
	if c.Bool("dry-run") {
		return g.tryOut(c, ask, k, true)
	}
	if err := g.checkState(c.Context, ask, k); err != nil {
		return err
	}
	if err := g.deliver(c.Context, ask, k); err != nil {
		return err
	}
	how.Source = &k.Source
	if err := ask.Do(c.Context, name, "upgrade", how); err != nil {
		return err
	}
	failed := g.awaitReady(c.Context, ask, name, c.Duration("check"), died)
	if failed == nil {
		failed = g.watchTrial(c.Context, ask, name, c.Duration("trial"))
	}
	if failed == nil {
		g.tellChanged(c.Context, ask, name)
		return nil
	}
	_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: %v\ngstorm: rolling back to the previous version\n", failed)
	if err := ask.Do(c.Context, name, "rollback", api.Change{TakeBack: true, By: command.Who()}); err != nil {
		return errors.Join(failed, err)
	}
	return errors.Join(fmt.Errorf("%s was not upgraded: %w", name, failed), g.awaitChanged(c.Context, ask, name, c.Duration("check")))
}

// awaitChanged waits until a topology runs after a rollback, and says what has become of its state.
func (g *group) awaitChanged(ctx context.Context, ask *api.Client, name string, limit time.Duration) error {
	err := g.awaitRunning(ctx, ask, name, limit)
	g.tellChanged(ctx, ask, name)
	return err
}

// watchTrial watches a topology that has just started for the time of trial. It returns an error if a part of the
// topology dies, or has only failed by then.
func (g *group) watchTrial(ctx context.Context, ask *api.Client, name string, trial time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, trial, errTooLong)
	defer cancel()
	var broken string
	err := command.Poll(ctx, func() (bool, error) {
		s, err := ask.Topology(ctx, name)
		if err != nil {
			return false, err
		}
		if s.End != nil { // its counts include those of earlier versions
			return true, ended(&s.Topology)
		}
		broken, _ = s.Stats.Broken()
		return false, died(&s)
	})
	if !errors.Is(context.Cause(ctx), errTooLong) {
		return err
	}
	if broken != "" {
		return fmt.Errorf("%s: %s (--trial 0 upgrades regardless)", name, broken)
	}
	return nil
}

// died returns an error for the first worker or component that has died since the workers started, or nil.
func died(s *api.TopologyStatus) error {
	for i := range s.Nodes {
		if w := &s.Nodes[i]; w.Problem != "" {
			return fmt.Errorf("%s: worker %d at %s has ended: %s", s.Name, w.ID, w.NodeName, w.Problem)
		}
	}
	for i := range s.Stats.Components {
		if c := &s.Stats.Components[i]; c.Restarts > 0 {
			why := ""
			for _, e := range s.Stats.Errors {
				if e.Component == c.ID {
					why = ": " + e.Message
				}
			}
			return fmt.Errorf("%s: component %q has crashed%s", s.Name, c.ID, why)
		}
	}
	return nil
}

func (g *group) rollbackCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "rollback", Usage: "run a previous version of a topology", ArgsUsage: "NAME",
		Description: `Without --to this is the version before the last upgrade; a second rollback returns to the upgraded version. With --to it is any
version that gstorm history NAME lists, even if the topology was killed meanwhile.

Pending tuples are handled, at most for the time of -w, and the other version starts. The command waits until it runs.

The other version continues with the current state. With --with-state it returns to its own last checkpoint instead, which was kept
as a savepoint: spouts replay their input since then, and sinks write its results again. The current state becomes a savepoint, too.

   gstorm rollback word_count --to 3
   gstorm rollback word_count --with-state`,
		Flags: command.ClusterFlags(
			&cli.IntFlag{Name: "to", Usage: "run version `N` again", DefaultText: "the version before the last upgrade"},
			&cli.BoolFlag{Name: "with-state", Usage: "also return to the state and offsets that the version had at its end", DisableDefaultText: true},
			command.WaitFlag("before the change"),
		),
		Action: command.Asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			how, err := command.Change(c)
			if err != nil {
				return err
			}
			name := c.Args().First()
			if how.To = c.Int("to"); c.IsSet("to") {
				if how.To < 1 {
					return command.Usagef(c, "--to is %d, expected the number of a version: gstorm history %s lists them", how.To, name)
				}
				if _, err := ask.Versions(c.Context, name); err != nil { // fails also if the agents are too old for versions
					return err
				}
			}
			if how.WithState = c.Bool("with-state"); !how.WithState && how.To > 0 {
				g.warnOfEmptyStart(c.Context, ask, name)
			}
			if err := ask.Do(c.Context, name, "rollback", how); err != nil {
				return err
			}
			return g.awaitChanged(c.Context, ask, name, startTimeout)
		}),
	})
}
