package inspect

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor/operations"
)

func (g *group) deadLettersCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "dead-letters", Usage: "list, replay or drop tuples that have failed too often", ArgsUsage: "NAME [list | replay ID... | drop ID...]",
		Description: `A dead letter is a row that is missing from the results: bad input, or a tuple that was given up by dead_letter_on, by
gstorm.retry.max or by you. It is kept until it is replayed or dropped, also after the topology was killed.
A replay waits until the topology runs and is active. With checkpoints, dead letters are a part of the state, and replays are exactly-once.
If its window has closed meanwhile, the tuple is late: correct such results with --rebuild and --write, and drop the dead letter.

   gstorm dead-letters word_count
   gstorm dead-letters word_count replay 0f2ab97c41de
   gstorm dead-letters word_count drop --all

With --run the command uses the dead letters of gstorm run on this machine, and with --state those of one state. The topology does not have to run: its next run replays them.`,
		Flags: command.ClusterFlags(
			&cli.StringFlag{Name: "run", Usage: "use the dead letters of gstorm run on this machine, or of the gstorm run --ui at `HOST:PORT`", DefaultText: "those of a cluster"},
			&cli.BoolFlag{Name: "all", Usage: "replay or drop all dead letters", DisableDefaultText: true},
			&cli.BoolFlag{Name: "left-over", Usage: "replay or drop the dead letters of an earlier state, which replay --all skips", DisableDefaultText: true},
			&cli.StringFlag{Name: "state", Usage: "use the dead letters of gstorm run --state `DIR`, or of its s3://BUCKET/PREFIX", TakesFile: true},
			&cli.IntFlag{Name: "last", Value: 20, Usage: "show the newest `N`, up to 10000"}, command.JSONFlag(),
		),
		Action: g.deadLetters,
	})
}

// mostListed is the limit of --last, and the default size of the queue.
const mostListed = 10_000

// deadLetters is `gstorm dead-letters`.
func (g *group) deadLetters(c *cli.Context) error {
	if c.NArg() == 0 {
		return command.Usagef(c, "NAME is missing")
	}
	if last := c.Int("last"); last < 1 || last > mostListed {
		return command.Usagef(c, "--last is %d, expected 1 to %d", last, mostListed)
	}
	name, what := c.Args().First(), cmp.Or(c.Args().Get(1), "list")
	choice := stats.LetterChoice{All: c.Bool("all")}
	if c.NArg() > 2 {
		choice.IDs = c.Args().Slice()[2:]
	}
	switch what {
	case "list":
		if c.NArg() > 2 || choice.All || c.Bool("left-over") {
			return command.Usagef(c, "list takes no IDs and no --all")
		}
	case "replay", "drop":
		if c.Bool("left-over") {
			if choice.All || choice.IDs != nil {
				return command.Usagef(c, "--left-over takes the place of IDs and --all")
			}
		} else if choice.All == (len(choice.IDs) > 0) {
			return command.Usagef(c, "expected the IDs of the dead letters to %s, or --all", what)
		}
	default:
		return command.Usagef(c, "there is no action %q, but list, replay and drop", what)
	}
	desk, err := g.letterDesk(c)
	if err != nil {
		return err
	}
	if what == "list" {
		all, err := desk.show(name, c.Int("last"))
		if err != nil {
			return command.WithHint(c, err)
		}
		return g.printLetters(c, &all)
	}
	done, err := desk.work(name, what, choice)
	switch {
	case err != nil:
		return command.WithHint(c, err)
	case done == 0 && choice.IDs != nil:
		return fmt.Errorf("there is no dead letter %q", choice.IDs[0])
	}
	said := map[string]string{"replay": "to be replayed", "drop": "dropped"}[what]
	_, err = fmt.Fprintf(g.env.Stdout, "%d dead letters %s\n", done, said)
	hasDroppedCurrentRows := what == "drop" && done > 0 && !c.Bool("left-over")
	if err == nil && hasDroppedCurrentRows {
		_, err = fmt.Fprintln(g.env.Stderr, "other queries or branches may have counted their rows, and a rebuild would read them again: to keep them out for good, add a filter to the job")
	}
	return err
}

// letterDesk gives access to dead letters: of a cluster, of a run with a web page, or in files of this machine.
type letterDesk struct {
	show func(name string, last int) (stats.DeadLetters, error)
	work func(name, what string, choice stats.LetterChoice) (int, error)
}

func usesOwnLetters(c *cli.Context) bool {
	if c.IsSet("run") {
		return c.String("run") == command.PageAddress
	}
	return c.IsSet("state")
}

func (g *group) letterDesk(c *cli.Context) (*letterDesk, error) {
	if usesOwnLetters(c) {
		own := ownLetters{g, c.Context, c.String("state")}
		return &letterDesk{own.show, own.work}, nil
	}
	if c.IsSet("state") {
		return nil, command.Usagef(c, "--state can't be used with the address of a run")
	}
	ask, err := command.RunOrCluster(c)
	if err != nil {
		return nil, err
	}
	show := func(name string, last int) (all stats.DeadLetters, err error) {
		err = ask.Operate(c.Context, &operations.DeadLetters, name, url.Values{"last": {strconv.Itoa(last)}}, nil, &all)
		return all, err
	}
	return &letterDesk{show, func(name, what string, choice stats.LetterChoice) (int, error) {
		o := &operations.DropLetters
		if what == "replay" {
			o = &operations.ReplayLetters
		}
		var leftOver []string
		if choice.IDs == nil && (what == "replay" || !choice.All) {
			all, err := show(name, mostListed)
			if leftOver = leftOverIDs(all.Letters); err != nil || !choice.All && leftOver == nil {
				return 0, err
			}
		}
		if !choice.All && choice.IDs == nil {
			choice.IDs = leftOver
		}
		var done operations.DoneLetters
		err := ask.Operate(c.Context, o, name, nil, choice, &done)
		if err == nil && choice.All {
			g.noteLeftOut(len(leftOver))
		}
		return done.Done, err
	}}, nil
}

func leftOverIDs(letters []stats.DeadLetter) (ids []string) {
	for i := range letters {
		if letters[i].LeftOver {
			ids = append(ids, letters[i].ID)
		}
	}
	return ids
}

// noteLeftOut says how many dead letters a replay of all has skipped.
func (g *group) noteLeftOut(n int) {
	if n > 0 {
		_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: left out %s of runs with another state, because the current one may have read the same rows: replay or drop them with --left-over\n",
			stats.Quantity(n, "dead letter"))
	}
}

// printLetters prints a list of dead letters.
func (g *group) printLetters(c *cli.Context, all *stats.DeadLetters) error {
	if c.Bool("json") {
		if len(all.Letters) < all.Total {
			_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: only %d of %d dead letters are listed: raise --last\n", len(all.Letters), all.Total)
		}
		return g.env.PrintJSON(all)
	}
	if len(all.Missing) > 0 {
		_, _ = fmt.Fprintln(g.env.Stderr, terminal.Escape("the dead letters of some nodes are missing: "+strings.Join(all.Missing, ", ")))
	}
	if all.Damaged > 0 {
		_, _ = fmt.Fprintf(g.env.Stderr, "%d damaged lines of the lists were skipped\n", all.Damaged)
	}
	if all.Total == 0 {
		text := "there are no dead letters"
		if usesOwnLetters(c) && !c.IsSet("state") {
			text += " of this user's runs on this machine; for those of another user, a container or a bucket, name their state with --state"
		}
		_, err := fmt.Fprintln(g.env.Stderr, text)
		return err
	}
	rows := [][]string{{"id", "last", "component", "state", "failures", "where", "why", "message", "values"}}
	hasSeveralStates := slices.ContainsFunc(all.Letters, func(l stats.DeadLetter) bool { return l.Dir != all.Letters[0].Dir })
	for i := range all.Letters {
		l := &all.Letters[i]
		if l.MaybeHandled {
			l.State += ", possibly handled"
		}
		if l.LeftOver {
			l.State += ", left over"
		} else if l.Dir != "" && hasSeveralStates {
			l.State += " in " + l.Dir
		}
		rows = append(rows, []string{
			l.ID, command.Age(l.Last) + " ago", taskOf(l.Component, l.Task, l.Stream), l.State, strconv.FormatUint(l.Failures, 10), whereOf(&l.Cause), l.Cause.Reason,
			l.Message, valuesOf(l.Values, l.More),
		})
	}
	if err := g.env.PrintTable(rows); err != nil {
		return err
	}
	if all.Full {
		_, _ = fmt.Fprintln(g.env.Stderr, "the list is full: tuples that fail now are retried, and bad input is lost")
	}
	if all.Total > len(all.Letters) {
		_, _ = fmt.Fprintf(g.env.Stderr, "showing %d of %d\n", len(all.Letters), all.Total)
	}
	return nil
}
