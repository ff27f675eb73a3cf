package data

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/sys/shellword"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/monitor/operations"
	"github.com/gstorm/gstorm/stream/queries"
)

// queryActions are what gstorm query NAME can do, with how many operands each has at least.
var queryActions = map[string]int{"list": 0, "add": 1, "drop": 1, "resume": 1, "explain": 1}

func (g *group) queryCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "query", Usage: "ask a running topology: add, drop, list, resume and explain queries", ArgsUsage: "NAME [add|drop|list|resume|explain] [QUERY...] | test QUERY [FILE...]",
		Description: `A query runs in the topology until it is dropped, and outlives restarts and upgrades. The topology needs the built-in bolt queries.
docs/guides/standing-queries.md explains both.

   gstorm query shop add "INSERT INTO alerts SELECT user, ip FROM logins WHERE ok = false"
   gstorm query shop add alerts.sql              the queries of a file, with ; between them; - is stdin
   gstorm query shop                             list them, and what they have done
   gstorm query shop explain alerts              what runs, and what it costs; also for SQL that is not added
   gstorm query shop drop alerts
   gstorm query shop resume alerts               start a query again that was suspended
   gstorm query shop add --run "INSERT ..."      ask what gstorm run --ui runs on this machine
   gstorm query test alerts.sql logins.json      answers for the tuples of files, at once and without a topology

The name of a query is the one after CREATE VIEW or INSERT INTO, unless --name gives another. CREATE VIEW and --name replace a query of that name, which
restarts without state. Another INSERT INTO the same name runs too, and gets a number.`,
		Flags:  command.ClusterFlags(command.RunFlag(), &cli.StringFlag{Name: "name", Usage: "the `NAME` of the query to add or to change", DefaultText: "the one in its text"}, command.JSONFlag()),
		Action: g.query,
	})
}

func (g *group) query(c *cli.Context) error {
	name, action, operands := c.Args().Get(0), c.Args().Get(1), c.Args().Slice()
	operands = operands[min(2, len(operands)):]
	if _, ofTopology := queryActions[action]; name == "test" && action != "" && !ofTopology {
		return g.testQuery(c, c.Args().Get(1), operands)
	}
	if action == "test" && len(operands) > 0 { // the topology does not matter
		return g.testQuery(c, operands[0], operands[1:])
	}
	if action == "" {
		action = "list"
	}
	least, known := queryActions[action]
	_, swapped := queryActions[name]
	switch {
	case name == "":
		return command.Usagef(c, "NAME is missing")
	case !known && swapped:
		return command.Usagef(c, "the name of the topology comes first: gstorm query NAME %s ...", name)
	case !known:
		actions := []string{"add", "drop", "list", "resume", "explain", "test"}
		if near := gstorm.Nearest(action, actions); near != "" {
			return command.Usagef(c, "there is no %q, did you mean %s?", action, near)
		}
		return command.Usagef(c, "%q is not one of %s", action, strings.Join(actions, ", "))
	case len(operands) < least:
		return command.Usagef(c, "QUERY is missing")
	case c.IsSet("name") && (action != "add" || len(operands) != 1):
		return command.Usagef(c, "--name is for one query to add")
	}
	ask, err := command.RunOrCluster(c)
	if err != nil {
		return err
	}
	switch action {
	case "add":
		return g.addQueries(c, ask, name, operands)
	case "drop":
		return g.changeQueries(c, ask, name, operations.QueryChange{Drop: operands})
	case "resume":
		return g.changeQueries(c, ask, name, operations.QueryChange{Resume: operands})
	case "explain":
		return g.explainQuery(c, ask, name, strings.Join(operands, " "))
	}
	return g.listQueries(c, ask, name)
}

// addQueries adds queries that are given as texts, or by the names of files.
func (g *group) addQueries(c *cli.Context, ask *api.Client, topology string, given []string) error {
	var change operations.QueryChange
	for _, text := range given {
		source := ""
		if text == "-" || strings.EqualFold(filepath.Ext(text), ".sql") {
			source = text + ": "
			read, err := g.queryFile(text)
			if err != nil {
				return err
			}
			text = read
		}
		list, err := queries.Split(text)
		if err != nil {
			return command.Invalid(fmt.Errorf("%s%w", source, err))
		}
		for _, query := range list {
			change.Add = append(change.Add, operations.NewQuery{Name: c.String("name"), Text: query})
		}
	}
	if len(change.Add) != 1 && c.IsSet("name") {
		return command.Usagef(c, "--name is for one query, and there are %d", len(change.Add))
	}
	if len(change.Add) == 0 {
		return command.Usagef(c, "there is no query in it")
	}
	return g.changeQueries(c, ask, topology, change)
}

func (g *group) queryFile(name string) (string, error) {
	var content []byte
	var err error
	if name == "-" {
		content, err = io.ReadAll(g.env.Stdin)
	} else {
		content, err = os.ReadFile(name)
	}
	if errors.Is(err, os.ErrNotExist) {
		return "", command.Invalid(err)
	}
	if err != nil {
		return "", err
	}
	text, err := textfile.Decode(name, content)
	if err != nil {
		return "", command.Invalid(err)
	}
	return text, nil
}

// mostShown is up to how many queries a change names each.
const mostShown = 20

func (g *group) changeQueries(c *cli.Context, ask *api.Client, topology string, change operations.QueryChange) error {
	var done []operations.ChangedQuery
	if err := ask.Operate(c.Context, &operations.ChangeQueries, topology, nil, change, &done); err != nil {
		return command.WithHint(c, err)
	}
	if c.Bool("json") {
		return g.env.PrintJSON(done)
	}
	counts := map[string]int{}
	var suspended []operations.ChangedQuery
	for _, d := range done {
		if d.Done == operations.QuerySuspended {
			suspended = append(suspended, d)
		}
		if counts[d.Done]++; len(done) <= mostShown {
			_, _ = fmt.Fprintf(g.env.Stdout, "%s: %s\n", terminal.Escape(d.Name), d.Done)
		}
	}
	for _, what := range []string{operations.QueryDropped, operations.QueryAdded, operations.QueryChanged, operations.QueryResumed, operations.QuerySame, operations.QuerySuspended} {
		if n := counts[what]; n > 0 && len(done) > mostShown {
			_, _ = fmt.Fprintf(g.env.Stdout, "%d queries: %s\n", n, what)
		}
	}
	g.warnOf(done)
	return stillSuspended(c, topology, suspended)
}

// warnOf prints the warnings of the first queries that have some.
func (g *group) warnOf(done []operations.ChangedQuery) {
	done = slices.DeleteFunc(slices.Clone(done), func(d operations.ChangedQuery) bool { return len(d.Warnings) == 0 })
	for _, d := range done[:min(len(done), mostShown)] {
		for _, warning := range d.Warnings {
			_, _ = fmt.Fprintln(g.env.Stderr, terminal.Escape("warning: "+d.Name+": "+warning))
		}
	}
	if len(done) > mostShown {
		_, _ = fmt.Fprintf(g.env.Stderr, "%d more queries have warnings, which explain shows\n", len(done)-mostShown)
	}
}

// stillSuspended returns an error about queries that were to run, but were suspended before.
func stillSuspended(c *cli.Context, topology string, of []operations.ChangedQuery) error {
	if len(of) == 0 {
		return nil
	}
	var reasons, names []string
	resume := "gstorm query "
	if c.IsSet("run") {
		resume += "--run " + shellword.Quote(c.String("run")) + " "
	}
	for _, q := range of[:min(len(of), mostShown)] {
		reasons, names = append(reasons, fmt.Sprintf("%s is suspended: %s", q.Name, q.Reason)), append(names, shellword.Quote(q.Name))
	}
	more := ""
	if len(of) > mostShown {
		more = fmt.Sprintf("\nand %d more; %s lists them", len(of)-mostShown, resume+shellword.Quote(topology))
	}
	return fmt.Errorf("%s%s\nto start again: %s resume %s", strings.Join(reasons, "\n"), more, resume+shellword.Quote(topology), strings.Join(names, " "))
}

func (g *group) listQueries(c *cli.Context, ask *api.Client, topology string) error {
	var list operations.QueryList
	if err := ask.Operate(c.Context, &operations.ListQueries, topology, nil, nil, &list); err != nil {
		return command.WithHint(c, err)
	}
	if c.Bool("json") {
		return g.env.PrintJSON(list)
	}
	if len(list.Queries) == 0 {
		_, err := fmt.Fprintln(g.env.Stdout, "there are no queries")
		return err
	}
	rows := [][]string{{"QUERY", "STATE", "TUPLES", "ANSWERS", "FAILED", "CPU TIME", "LAST ANSWER"}}
	var remarks []string
	for _, q := range list.Queries {
		s := q.Status
		if s == nil {
			rows = append(rows, []string{q.Name, "starts", "-", "-", "-", "-", "-"})
			continue
		}
		last := "-"
		if s.Answers > 0 {
			last = strings.TrimSpace(s.Answered.Local().Format(time.DateTime) + " " + s.Last)
		}
		rows = append(rows, []string{q.Name, s.State, strconv.FormatUint(s.Tuples, 10), strconv.FormatUint(s.Answers, 10), strconv.FormatUint(s.Failures, 10),
			time.Duration(s.Seconds * float64(time.Second)).Round(time.Microsecond).String(), last})
		switch {
		case s.State == standing.Suspended:
			remarks = append(remarks, fmt.Sprintf("%s is suspended: %s", q.Name, s.Reason))
		case s.Failure != "":
			remarks = append(remarks, fmt.Sprintf("%s has failed: %s", q.Name, s.Failure))
		}
	}
	if err := g.env.PrintTable(rows); err != nil {
		return err
	}
	for _, remark := range remarks {
		_, _ = fmt.Fprintln(g.env.Stderr, terminal.Escape(remark))
	}
	return nil
}

func (g *group) explainQuery(c *cli.Context, ask *api.Client, topology, query string) error {
	var e operations.Explanation
	if err := ask.Operate(c.Context, &operations.ExplainQuery, topology, nil, map[string]string{"query": query}, &e); err != nil {
		return command.WithHint(c, err)
	}
	if c.Bool("json") {
		return g.env.PrintJSON(e)
	}
	rows := [][]string{{"query", strings.Join(strings.Fields(e.Text), " ")}}
	for _, r := range e.Reads {
		rows = append(rows, []string{"reads", fmt.Sprintf("%s, %.3g tuples/s: %s", r.Stream, r.Rate, r.Found)})
	}
	for line := range strings.Lines(e.Operators) {
		rows, e.Steps = append(rows, []string{"runs", strings.TrimRight(line, "\n")}), nil
	}
	for _, s := range e.Steps {
		options := make([]string, 0, len(s.Options))
		for name, value := range s.Options {
			options = append(options, fmt.Sprintf("%s: %v", name, value))
		}
		slices.Sort(options)
		rows = append(rows, []string{"runs", s.Builtin + " " + strings.Join(options, ", ")})
	}
	rows = append(rows, []string{"answers", fmt.Sprintf("%s, on the stream %s", e.Fields, e.Into)})
	for _, warning := range e.Warnings {
		rows = append(rows, []string{"warning", warning})
	}
	if s := e.Status; s == nil {
		rows = append(rows, []string{"costs", "it does not run yet"})
	} else {
		each := time.Duration(s.Seconds * float64(time.Second) / float64(max(s.Tuples, 1)))
		rows = append(rows, []string{"costs", fmt.Sprintf("%v for each of %d tuples; it has state for %d keys", each.Round(10*time.Nanosecond), s.Tuples, s.Keys)})
		if s.Reason != "" {
			rows = append(rows, []string{s.State, s.Reason})
		}
	}
	return g.env.PrintTable(rows)
}
