package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/monitor/operations"
)

func waitFlag(what string) cli.Flag {
	return &cli.Float64Flag{Name: "wait", Aliases: []string{"w"}, Usage: "wait at most `SECS` seconds for pending tuples " + what, DefaultText: "topology.message.timeout.secs"}
}

// change reads the flags that say how a topology is changed.
func change(c *cli.Context) (api.Change, error) {
	if !c.IsSet("wait") {
		return api.Change{Wait: -1, By: who()}, nil
	}
	if c.Float64("wait") < 0 {
		return api.Change{}, usagef(c, "--wait is %v, it can't be below 0", c.Float64("wait"))
	}
	return api.Change{Wait: c.Float64("wait"), By: who()}, nil
}

func (p *program) killCommand() *cli.Command {
	kill := p.command(cli.Command{
		Name: "kill", Usage: "end a topology", ArgsUsage: "NAME",
		Description: `The spouts stop, pending tuples are handled, and the bolts end in the order of the flow. The topology ends as soon as nothing is
left to do, at the latest after the time of -w; tuples that are still pending then are dropped. The command waits for the end.`,
		Flags: clusterFlags(
			waitFlag("before they are dropped"), &cli.BoolFlag{Name: "no-wait", Usage: "do not wait for the end", DisableDefaultText: true},
			&cli.StringFlag{Name: "storm", Usage: "end a topology of Apache Storm, whose Nimbus is at `HOST:PORT`, and do not wait"},
		),
		Action: p.asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			how, err := change(c)
			if err != nil {
				return err
			}
			name := c.Args().First()
			if err := ask.Operate(c.Context, &operations.Kill, name, nil, how, nil); err != nil {
				return err
			}
			if c.Bool("no-wait") {
				_, _ = fmt.Fprintf(p.stdout, "%s is being killed\n", name)
				return nil
			}
			if err := poll(c.Context, func() (bool, error) { return p.gone(c.Context, ask, name) }); err != nil {
				return err
			}
			_, _ = fmt.Fprintf(p.stdout, "%s has ended\n", name)
			return nil
		}),
	})
	ofCluster := kill.Action
	kill.Action = func(c *cli.Context) error {
		if c.IsSet("storm") {
			return p.killOnStorm(c)
		}
		return ofCluster(c)
	}
	return kill
}

// gone reports whether the cluster no longer lists the topology.
func (p *program) gone(ctx context.Context, ask *api.Client, name string) (bool, error) {
	list, err := ask.Topologies(ctx)
	if err != nil {
		return false, err
	}
	for _, t := range list {
		if t.Name == name {
			return false, nil
		}
	}
	return true, nil
}

func (p *program) activateCommand() *cli.Command {
	return p.simple("activate", "resume the spouts of a topology", "%s is active\n", &operations.Activate)
}

func (p *program) deactivateCommand() *cli.Command {
	return p.simple("deactivate", "pause the spouts of a topology; pending tuples are still handled", "%s is inactive\n", &operations.Deactivate)
}

// simple returns a subcommand that sends one command without options for a topology.
func (p *program) simple(name, usage, done string, o *operations.Operation) *cli.Command {
	return p.command(cli.Command{
		Name: name, Usage: usage, ArgsUsage: "NAME", Flags: clusterFlags(),
		Action: p.asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			if err := ask.Operate(c.Context, o, c.Args().First(), nil, api.Change{Wait: -1, By: who()}, nil); err != nil {
				return err
			}
			_, _ = fmt.Fprintf(p.stdout, done, c.Args().First())
			return nil
		}),
	})
}

func (p *program) rebalanceCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "rebalance", Usage: "change how many workers and tasks a topology has", ArgsUsage: "NAME",
		Description: `With -n, tasks move to other workers while the topology keeps running. With -e, which is repeatable, components get more or
fewer tasks, also more than they were submitted with. For that the topology pauses until its pending tuples are handled, at most
for the time of -w, and continues with the new tasks.

   gstorm rebalance word_count -n 4
   gstorm rebalance word_count -e split=8 -e count=4 -w 10`,
		Flags: clusterFlags(
			&cli.IntFlag{Name: "workers", Aliases: []string{"n"}, Usage: "change the number of workers to `N`"},
			&cli.StringSliceFlag{Name: "executors", Aliases: []string{"e"}, Usage: "change a component's number of tasks: `COMPONENT=N`"},
			waitFlag("before the change"),
		),
		Action: p.asked([]string{"NAME"}, func(c *cli.Context, ask *api.Client) error {
			how, err := change(c)
			if err != nil {
				return err
			}
			how.Workers = c.Int("workers")
			for _, text := range c.StringSlice("executors") {
				id, number, _ := strings.Cut(text, "=")
				n, err := strconv.Atoi(number)
				if err != nil || id == "" {
					return usagef(c, "-e is %q, expected COMPONENT=N", text)
				}
				if how.Parallelism == nil {
					how.Parallelism = map[string]int{}
				}
				how.Parallelism[id] = n
			}
			if how.Workers == 0 && how.Parallelism == nil {
				return usagef(c, "expected a number of workers (-n N), or of tasks of a component (-e COMPONENT=N)")
			}
			name := c.Args().First()
			if err := ask.Operate(c.Context, &operations.Rebalance, name, nil, how, nil); err != nil {
				return err
			}
			if how.Workers > 0 {
				if err := p.awaitWorkers(c.Context, ask, name, how.Workers); err != nil {
					return err
				}
			}
			return p.awaitRunning(c.Context, ask, name, time.Minute)
		}),
	})
}

// awaitWorkers waits until a topology has the wanted number of workers. If it can't have as many, awaitWorkers prints
// how many are possible, and why.
func (p *program) awaitWorkers(ctx context.Context, ask *api.Client, name string, wanted int) error {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errTooLong)
	defer cancel()
	err := poll(ctx, func() (bool, error) {
		s, err := ask.Topology(ctx, name)
		if err != nil || s.End != nil {
			return true, err
		}
		possible := min(wanted, s.Tasks) // a worker has at least one task
		short := slices.IndexFunc(s.Problems, func(problem string) bool { return strings.Contains(problem, fmt.Sprintf(" of %d workers: ", possible)) })
		if s.Workers != possible && short < 0 {
			return false, nil
		}
		if s.Workers < wanted {
			why := fmt.Sprintf("it has %d tasks, and a worker has at least one; -e COMPONENT=N gives a component more", s.Tasks)
			if short >= 0 {
				why = s.Problems[short]
			}
			_, _ = fmt.Fprintf(p.stderr, "gstorm: %s can have %d workers, not %d: %s\n", name, s.Workers, wanted, terminal.Escape(why))
		}
		return true, nil
	})
	if errors.Is(err, errTooLong) {
		return nil // awaitRunning reports the state
	}
	return err
}

// awaitRunning waits until a topology runs, and prints its state and problems meanwhile. It returns an error after
// limit, or at once if a node can't prepare the worker without help.
func (p *program) awaitRunning(ctx context.Context, ask *api.Client, name string, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTooLong)
	defer cancel()
	state, problems := "", []string(nil)
	var told time.Time
	err := poll(ctx, func() (bool, error) {
		s, err := ask.Topology(ctx, name)
		if err != nil {
			return false, err
		}
		if s.End != nil {
			return true, ended(&s.Topology)
		}
		if s.State != state {
			state = s.State
			if !isCount(state) || time.Since(told) >= countEvery {
				told = time.Now()
				_, _ = fmt.Fprintf(p.stderr, "gstorm: %s: %s\n", name, state)
			}
		}
		if stuck := slices.IndexFunc(s.Nodes, func(w api.Worker) bool { return w.Stuck }); stuck >= 0 {
			w := &s.Nodes[stuck]
			return true, fmt.Errorf("%s does not run: node %s can't prepare for it: %s; the node tries again until gstorm kill %s", name, w.NodeName, w.Problem, name)
		}
		if is := obstacles(&s); !slices.Equal(is, problems) {
			for _, problem := range is {
				if !slices.Contains(problems, problem) {
					_, _ = fmt.Fprintf(p.stderr, "gstorm: %s: %s\n", name, terminal.Escape(problem))
				}
			}
			problems = is
		}
		return s.State == "running" || s.State == "inactive", nil
	})
	if errors.Is(err, errTooLong) || errors.Is(err, errTimeout) {
		return &lateError{fmt.Sprintf("%s does not run after %v: %s; see gstorm status %s", name, limit, strings.Join(append([]string{state}, problems...), "; "), name), err}
	}
	return err
}

// obstacles returns what a topology waits for: its problems, and what nodes do before its workers start.
func obstacles(s *api.TopologyStatus) []string {
	list := slices.Clone(s.Problems)
	for i := range s.Nodes {
		w := &s.Nodes[i]
		if doing := w.NodeName + " " + w.Doing; w.Doing != "" && !w.Running && !slices.Contains(list, doing) {
			list = append(list, doing)
		}
	}
	return list
}

// lateError reports that a topology has not reached a state in time. Its cause is errTooLong or errTimeout.
type lateError struct {
	message string
	cause   error
}

func (e *lateError) Error() string { return e.message }
func (e *lateError) Unwrap() error { return e.cause }

// countEvery is how often waiting commands print the number of ready tasks.
const countEvery = 10 * time.Second

// isCount reports whether a topology's state is the number of ready tasks, which changes often.
func isCount(state string) bool { return strings.HasSuffix(state, " tasks are ready") }

var errTooLong = errors.New("it takes too long")

func (p *program) drainCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "drain", Usage: "move all workers off a node, before maintenance", ArgsUsage: "NODE",
		Description: `The node's workers move to other nodes, and it gets no new ones until --undo. NODE is its name or id, as gstorm members
shows it. The command waits until no worker runs there.`,
		Flags: clusterFlags(
			&cli.BoolFlag{Name: "undo", Usage: "let the node take workers again", DisableDefaultText: true},
			&cli.BoolFlag{Name: "forget", Usage: "then remove the node from the cluster, if it is down and will not come back", DisableDefaultText: true},
		),
		Action: p.asked([]string{"NODE"}, p.drain),
	})
}

func (p *program) drain(c *cli.Context, ask *api.Client) error {
	node := c.Args().First()
	if err := ask.DrainNode(c.Context, node, !c.Bool("undo")); err != nil {
		return err
	}
	if c.Bool("undo") {
		_, _ = fmt.Fprintf(p.stdout, "%s takes workers again\n", node)
		return nil
	}
	if err := p.awaitDrained(c.Context, ask, node); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(p.stdout, "%s has no workers any more\n", node)
	if !c.Bool("forget") {
		return nil
	}
	if err := ask.RemoveNode(c.Context, node); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(p.stdout, "%s was removed from the cluster\n", node)
	return nil
}

// awaitDrained waits until a node has no workers. Meanwhile it prints how many are left, and the problems that keep
// topologies from moving.
func (p *program) awaitDrained(ctx context.Context, ask *api.Client, node string) error {
	printed := ""
	return poll(ctx, func() (bool, error) {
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
			_, _ = fmt.Fprint(p.stderr, terminal.Escape(text))
		}
		return false, nil
	})
}
