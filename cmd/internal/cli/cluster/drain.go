package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
)

func (g *group) drainCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "drain", Usage: "move all workers and state off a node, before maintenance", ArgsUsage: "NODE",
		Description: `The node's workers and its replicas of state move to other nodes, and it gets no new ones until --undo. NODE is its name
or id, as gstorm members shows it. The command waits until no worker runs there and other nodes have the state. It fails if a state
would be on no other node, and warns if it would be on only one.

A topology with checkpoints stops gracefully, and resumes on its new workers. If its tasks have no other place, it keeps running
on the node, and the command fails.`,
		Flags: command.ClusterFlags(
			&cli.BoolFlag{Name: "undo", Usage: "let the node take workers and state again", DisableDefaultText: true},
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
	left, err := g.awaitDrained(c.Context, ask, node)
	if err != nil {
		return err
	}
	if len(left.Staying) > 0 {
		stays := fmt.Errorf("%s still runs %s, whose tasks have no other place: add a node, and they move; gstorm status says what they need",
			node, strings.Join(slices.Compact(left.Staying), ", "))
		return errors.Join(stays, g.checkStates(node, left.States))
	}
	_, _ = fmt.Fprintf(g.env.Stdout, "%s has no workers any more\n", node)
	if err := g.checkStates(node, left.States); err != nil {
		return err
	}
	if !c.Bool("forget") {
		return nil
	}
	if err := ask.RemoveNode(c.Context, node); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(g.env.Stdout, "%s was removed from the cluster\n", node)
	return nil
}

// awaitDrained waits until a node has no workers that can move, and none of its replicas is moving. It returns what still depends on the node.
// Meanwhile it prints what is left, and the problems that keep it from moving.
func (g *group) awaitDrained(ctx context.Context, ask *api.Client, node string) (left api.Handover, err error) {
	printed := map[string]bool{}
	err = command.Poll(ctx, func() (bool, error) {
		h, err := handover(ctx, ask, node)
		if err != nil {
			return false, err
		}
		left = h
		lines, err := pending(ctx, ask, node, &h)
		for _, line := range lines {
			if !printed[line] {
				printed[line] = true
				_, _ = fmt.Fprintln(g.env.Stderr, "gstorm: "+terminal.Escape(line))
			}
		}
		return len(lines) == 0 && err == nil, err
	})
	return left, err
}

// handover returns what still depends on a node. A leader that is older than handovers only knows its workers.
func handover(ctx context.Context, ask *api.Client, node string) (api.Handover, error) {
	h, err := ask.Handover(ctx, node)
	if e, ok := errors.AsType[*api.Error](err); !ok || e.Kind != api.NotFound {
		return h, err
	}
	m, err := ask.Members(ctx)
	for _, member := range m.Members {
		if member.ID == node || member.Name == node {
			h.Workers += max(member.Workers, member.Running)
		}
	}
	return h, err
}

// pending returns a line for each thing that a drain waits for, and for each problem that delays it.
func pending(ctx context.Context, ask *api.Client, node string, h *api.Handover) (lines []string, err error) {
	for _, s := range h.States {
		switch {
		case s.Moving && s.Problem != "":
			lines = append(lines, fmt.Sprintf("%s: the state of %s could not be copied, trying again: %s", node, s.Name, s.Problem))
		case s.Moving:
			lines = append(lines, fmt.Sprintf("%s: the state of %s is being copied to another node", node, s.Name))
		}
	}
	if h.Workers == len(h.Staying) {
		return lines, nil
	}
	lines = append(lines, fmt.Sprintf("%s: %d workers are left", node, h.Workers))
	list, err := ask.Topologies(ctx)
	for _, t := range list {
		for _, problem := range t.Problems {
			lines = append(lines, t.Name+": "+problem)
		}
	}
	return lines, err
}

// checkStates warns of the states that have one replica without a drained node. It returns an error if any has none.
func (g *group) checkStates(node string, left []api.HeldState) error {
	var stranded []string
	for _, s := range left {
		if s.Others == 0 {
			stranded = append(stranded, s.Name+": "+s.Problem)
			continue
		}
		_, _ = fmt.Fprintln(g.env.Stderr, terminal.Escape(fmt.Sprintf("gstorm: warning: without %s, the state of %s has only one replica: %s", node, s.Name, s.Problem)))
	}
	if len(stranded) > 0 {
		return fmt.Errorf("%s has state that could not be moved to another node: keep its data directory\n%s", node, strings.Join(stranded, "\n"))
	}
	return nil
}
