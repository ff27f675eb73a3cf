package main

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/monitor/operations"
)

// lastFlag limits the number of failures or dead letters in a list.
func lastFlag() cli.Flag {
	return &cli.IntFlag{Name: "last", Value: 20, Usage: "show the newest `N`, up to 1000"}
}

func (p *program) failedCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "failed", Usage: "list the failed messages of a topology, with their causes", ArgsUsage: "NAME",
		Description: `Lists spouts' messages whose tuple trees have failed or timed out since the topology started, the newest first: how often each has
failed, the component that failed it, the file and line if they are known, and the values. The values are shown if the spout's task had
another failure within the minute before, or if gstorm.retry.max is set. Each task of a spout keeps the last 1,000 failed messages.

   gstorm failed word_count
   gstorm failed word_count --run         for the gstorm run --ui on this machine`,
		Flags: clusterFlags(
			runFlag(), lastFlag(), jsonFlag(),
		),
		Action: p.asked([]string{"NAME"}, p.failed),
	})
}

// failed is `gstorm failed`.
func (p *program) failed(c *cli.Context, ask *api.Client) error {
	var all stats.Failures
	if err := ask.Operate(c.Context, &operations.Failures, c.Args().First(), url.Values{"last": {strconv.Itoa(c.Int("last"))}}, nil, &all); err != nil {
		return withHint(c, err)
	}
	if c.Bool("json") {
		return p.printJSON(all)
	}
	if all.Total == 0 {
		_, err := fmt.Fprintln(p.stderr, "no message has failed")
		return err
	}
	rows := [][]string{{"last", "spout", "times", "where", "why", "message", "values"}}
	for i := range all.Failures {
		f := &all.Failures[i]
		times := strconv.FormatUint(f.Times, 10)
		if f.Dead {
			times += ", dead"
		}
		rows = append(rows, []string{
			age(f.Last) + " ago", taskOf(f.Component, f.Task, f.Stream), times, whereOf(&f.Cause), f.Cause.Reason, f.Message, valuesOf(f.Values, f.More),
		})
	}
	if err := p.printTable(rows); err != nil {
		return err
	}
	_, err := fmt.Fprintf(p.stderr, "showing %d of the last %d failed messages; %d failures in total\n", len(all.Failures), all.Kept, all.Total)
	return err
}

// taskOf names a task, and the stream if it is not the default one.
func taskOf(component string, task int, stream string) string {
	name := fmt.Sprintf("%s/%d", component, task)
	if stream != "" && stream != gstorm.DefaultStream {
		name += " " + stream
	}
	return name
}

// whereOf returns the task that failed a message, with file and line if they are known.
func whereOf(c *stats.FailureCause) string {
	if c.Component == "" {
		return "-"
	}
	where := fmt.Sprintf("%s/%d", c.Component, c.Task)
	if c.File != "" {
		where += fmt.Sprintf(" %s:%d", c.File, c.Line)
	}
	return where
}

// valuesOf formats values on one line. more is the number of values that were left out.
func valuesOf(values []stats.TapValue, more int) string {
	var parts []string
	for _, v := range values {
		text := v.Field + "=" + v.JSON
		if v.Bytes > 0 {
			text += fmt.Sprintf("… (%d bytes)", v.Bytes)
		}
		parts = append(parts, text)
	}
	if more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return cmp.Or(strings.Join(parts, "  "), "-")
}

func (p *program) deadLettersCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "dead-letters", Usage: "list, replay or drop tuples that have failed too often", ArgsUsage: "NAME [list | replay ID... | drop ID...]",
		Description: `A dead letter is a tuple of a spout that has failed gstorm.retry.max times in a row, or that has failed after its spout had ended. Results
of windows that fail so often are dead letters, too.
Dead letters are stored on the machine where the spout ran, also after the topology was killed, until they are replayed or dropped. A
replayed tuple is emitted once more, as soon as its spout runs and is active. When it was acked, the dead letter is removed.

   gstorm dead-letters word_count
   gstorm dead-letters word_count replay 0f2ab97c41de
   gstorm dead-letters word_count drop --all

With --run the command uses the dead letters of gstorm run on this machine. The topology does not have to run: its next run replays them.`,
		Flags: clusterFlags(
			&cli.StringFlag{Name: "run", Usage: "use the dead letters of gstorm run on this machine, or of the gstorm run --ui at `HOST:PORT`", DefaultText: "those of a cluster"},
			&cli.BoolFlag{Name: "all", Usage: "replay or drop all dead letters", DisableDefaultText: true},
			lastFlag(), jsonFlag(),
		),
		Action: p.deadLetters,
	})
}

// deadLetters is `gstorm dead-letters`.
func (p *program) deadLetters(c *cli.Context) error {
	if c.NArg() == 0 {
		return usagef(c, "NAME is missing")
	}
	if last := c.Int("last"); last < 1 || last > 1000 {
		return usagef(c, "--last is %d, expected 1 to 1000", last)
	}
	name, what := c.Args().First(), cmp.Or(c.Args().Get(1), "list")
	choice := stats.LetterChoice{All: c.Bool("all")}
	if c.NArg() > 2 {
		choice.IDs = c.Args().Slice()[2:]
	}
	switch what {
	case "list":
		if c.NArg() > 2 || choice.All {
			return usagef(c, "list takes no IDs and no --all")
		}
	case "replay", "drop":
		if choice.All == (len(choice.IDs) > 0) {
			return usagef(c, "expected the IDs of the dead letters to %s, or --all", what)
		}
	default:
		return usagef(c, "there is no action %q, but list, replay and drop", what)
	}
	desk, err := p.letterDesk(c)
	if err != nil {
		return err
	}
	if what == "list" {
		all, err := desk.show(name, c.Int("last"))
		if err != nil {
			return withHint(c, err)
		}
		return p.printLetters(c, &all)
	}
	done, err := desk.work(name, what, choice)
	switch {
	case err != nil:
		return withHint(c, err)
	case done == 0 && !choice.All:
		return fmt.Errorf("there is no dead letter %q", choice.IDs[0])
	}
	said := map[string]string{"replay": "to be replayed", "drop": "dropped"}[what]
	_, err = fmt.Fprintf(p.stdout, "%d dead letters %s\n", done, said)
	return err
}

// letterDesk gives access to dead letters: of a cluster, of a run with a web page, or in files of this machine.
type letterDesk struct {
	show func(name string, last int) (stats.DeadLetters, error)
	work func(name, what string, choice stats.LetterChoice) (int, error)
}

func (p *program) letterDesk(c *cli.Context) (*letterDesk, error) {
	if c.IsSet("run") && c.String("run") == pageAddress {
		return &letterDesk{showOwnLetters, workOwnLetters}, nil
	}
	ask, err := p.runOrCluster(c)
	if err != nil {
		return nil, err
	}
	return &letterDesk{
		func(name string, last int) (all stats.DeadLetters, err error) {
			err = ask.Operate(c.Context, &operations.DeadLetters, name, url.Values{"last": {strconv.Itoa(last)}}, nil, &all)
			return all, err
		},
		func(name, what string, choice stats.LetterChoice) (int, error) {
			o := &operations.DropLetters
			if what == "replay" {
				o = &operations.ReplayLetters
			}
			var done operations.DoneLetters
			err := ask.Operate(c.Context, o, name, nil, choice, &done)
			return done.Done, err
		},
	}, nil
}

// showOwnLetters returns the dead letters of a topology that gstorm run has stored on this machine.
func showOwnLetters(name string, last int) (stats.DeadLetters, error) {
	list, err := deadletters.OfRun(name)
	if err != nil {
		return stats.DeadLetters{}, err
	}
	return list.Show(last, 0)
}

// workOwnLetters replays or drops them.
func workOwnLetters(name, what string, choice stats.LetterChoice) (int, error) {
	list, err := deadletters.OfRun(name)
	if err != nil {
		return 0, err
	}
	if what == "drop" {
		return list.Drop(choice)
	}
	return list.Ask(choice, nil)
}

// printLetters prints a list of dead letters.
func (p *program) printLetters(c *cli.Context, all *stats.DeadLetters) error {
	if c.Bool("json") {
		return p.printJSON(all)
	}
	if len(all.Missing) > 0 {
		_, _ = fmt.Fprintln(p.stderr, terminal.Escape("the dead letters of some nodes are missing: "+strings.Join(all.Missing, ", ")))
	}
	if all.Damaged > 0 {
		_, _ = fmt.Fprintf(p.stderr, "%d damaged lines of the lists were skipped\n", all.Damaged)
	}
	if all.Total == 0 {
		_, err := fmt.Fprintln(p.stderr, "there are no dead letters")
		return err
	}
	rows := [][]string{{"id", "last", "component", "state", "failures", "where", "why", "message", "values"}}
	for i := range all.Letters {
		l := &all.Letters[i]
		rows = append(rows, []string{
			l.ID, age(l.Last) + " ago", taskOf(l.Component, l.Task, l.Stream), l.State, strconv.FormatUint(l.Failures, 10), whereOf(&l.Cause), l.Cause.Reason,
			l.Message, valuesOf(l.Values, l.More),
		})
	}
	if err := p.printTable(rows); err != nil {
		return err
	}
	if all.Full {
		_, _ = fmt.Fprintln(p.stderr, "the list is full: messages that fail now go back to their spouts, as without gstorm.retry.max")
	}
	if all.Total > len(all.Letters) {
		_, _ = fmt.Fprintf(p.stderr, "showing %d of %d\n", len(all.Letters), all.Total)
	}
	return nil
}
