package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/settings"
	"github.com/gstorm/gstorm/internal/cli/terminal"
)

// defaultAgent is the agent's address if no flag or variable names one.
const defaultAgent = "127.0.0.1:" + settings.BindPort

// clusterFlags returns the flags of every subcommand that sends requests to a cluster.
func clusterFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.StringSliceFlag{Name: "agent", EnvVars: []string{"GSTORM_AGENT"}, Usage: "send requests to the agent at `HOST:PORT`; repeatable: the next one is used if an agent does not answer", DefaultText: defaultAgent},
		&cli.StringFlag{Name: "token", EnvVars: []string{"GSTORM_TOKEN"}, Usage: "authenticate with the token `SECRET`", DefaultText: "none"},
		&cli.PathFlag{Name: "ca", EnvVars: []string{"GSTORM_CA"}, Usage: "use TLS, and trust agents whose certificate is signed by the authority in `FILE`", DefaultText: "no TLS"},
		&cli.StringFlag{Name: "agent-name", EnvVars: []string{"GSTORM_AGENT_NAME"}, Usage: "with --ca: the agent's certificate must be for `NAME`", DefaultText: "its address"},
	)
}

func jsonFlag() cli.Flag {
	return &cli.BoolFlag{Name: "json", Usage: "print JSON, for programs", DisableDefaultText: true}
}

// client returns the API client that the flags describe.
func (p *program) client(c *cli.Context) (*api.Client, error) {
	var addresses []string
	for _, text := range c.StringSlice("agent") {
		for address := range strings.SplitSeq(text, ",") {
			address = strings.TrimSpace(address)
			if _, _, err := net.SplitHostPort(address); err != nil {
				address = net.JoinHostPort(strings.Trim(address, "[]"), settings.BindPort)
			}
			addresses = append(addresses, address)
		}
	}
	if len(addresses) == 0 {
		addresses = []string{defaultAgent}
	}
	client := api.NewClient(addresses...)
	if ca := c.Path("ca"); ca != "" {
		config, err := identity.Visitor(ca, c.String("agent-name"))
		if err != nil {
			return nil, &invalidError{fmt.Errorf("--ca: %w", err)}
		}
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.TLSClientConfig = config
		client.HTTP, client.Scheme = &http.Client{Transport: transport}, "https"
	}
	token, caller := c.String("token"), who()
	client.Authorize = func(r *http.Request) {
		r.Header.Set(api.CallerHeader, caller)
		if token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
	}
	return client, nil
}

// asked returns the action of a subcommand that takes these operands and sends requests to a cluster, or to a run if --run is set. The names of
// optional operands are in brackets.
func (p *program) asked(names []string, do func(c *cli.Context, ask *api.Client) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		if n := c.NArg(); n < len(names) && !strings.HasPrefix(names[n], "[") {
			return usagef(c, "%s is missing", names[n])
		}
		if c.NArg() > len(names) {
			return usagef(c, "unexpected argument %q", c.Args().Get(len(names)))
		}
		ask, err := p.runOrCluster(c)
		if err != nil {
			return err
		}
		return do(c, ask)
	}
}

// printJSON prints v as indented JSON.
func (p *program) printJSON(v any) error {
	e := p.jsonLines()
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// jsonLines returns an encoder that prints one JSON document a line.
func (p *program) jsonLines() *json.Encoder {
	e := json.NewEncoder(p.stdout)
	e.SetEscapeHTML(false)
	return e
}

// printTable prints a table. The first row has the titles.
func (p *program) printTable(rows [][]string) error {
	table := tabwriter.NewWriter(p.stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for i, cell := range row {
			if i > 0 {
				_, _ = fmt.Fprint(table, "\t")
			}
			_, _ = fmt.Fprint(table, terminal.Escape(cell))
		}
		_, _ = fmt.Fprintln(table)
	}
	if err := table.Flush(); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// age returns the time since t in at most two units, such as 5m10s.
func age(t time.Time) string {
	switch d := time.Since(t); {
	case t.IsZero():
		return "-"
	case d < 0:
		return "0s"
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%ds", int(d.Minutes()), int(d.Seconds())%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh%dm", int(d.Hours()), int(d.Minutes())%60)
	default:
		return fmt.Sprintf("%dd", int(d.Hours()/24))
	}
}

// pollEvery is the interval at which poll asks the cluster.
const pollEvery = 200 * time.Millisecond

// silentFor is how long poll tolerates that no agent answers.
const silentFor = time.Minute

// unanswered reports whether an error only means that no agent answers at the moment. Topologies keep running
// meanwhile.
func unanswered(err error) bool {
	var e *api.Error
	return errors.As(err, new(*api.UnreachableError)) || errors.As(err, &e) && e.Kind == api.NoLeader
}

// poll calls look until it is done or fails, ctx ends, or no agent has answered for silentFor.
func poll(ctx context.Context, look func() (bool, error)) error {
	for answered := time.Now(); ; {
		done, err := look()
		switch {
		case unanswered(err) && time.Since(answered) < silentFor:
		case done || err != nil:
			return err
		default:
			answered = time.Now()
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pollEvery):
		}
	}
}
