package main

import (
	"fmt"
	"io"

	"github.com/gstorm/gstorm/bench/internal/figures"
)

// writeComparisons prints the comparisons as Markdown.
func writeComparisons(w io.Writer, r *report) error {
	p := &printer{w: w}
	r.heading(p)
	p.line("")
	p.line("| gstorm | compared with | | gstorm's | theirs | ratio | at least | |")
	p.line("|---|---|---|---|---|---|---|---|")
	for _, c := range r.Comparisons {
		p.comparison(c)
	}
	p.line("")
	p.line("Min / **median** / max of %s. A ratio is gstorm's figure to theirs, or theirs to gstorm's where less is better.", counted(len(r.Rounds), "round"))
	r.footing(p)
	return p.err
}

// heading prints what was measured, and on which machine.
func (r *report) heading(p *printer) {
	p.line("%s, %d processors, %s/%s, %s. %s.", r.Version, r.Processors, r.System, r.Architecture, r.Go, r.Settings)
}

// footing prints the speed of the machine in each round, and the sides that were left out.
func (r *report) footing(p *printer) {
	p.line("")
	p.line("| round | pipe ping-pong/s | loops/s, millions | stolen by the host, cores | used by others, cores |")
	p.line("|---|---|---|---|---|")
	for i, round := range r.Rounds {
		p.line("| %d | %s | %s | %.2f | %.2f |", i+1, figures.Number(round.RoundTrips), figures.Number(round.Loops), round.Steal, round.Others)
	}
	for _, m := range r.Missing {
		p.line("")
		p.line("Not measured: %s (%s).", m.Side, m.Reason)
	}
}

// printer keeps the first error of several writes.
type printer struct {
	w   io.Writer
	err error
}

func (p *printer) line(format string, arguments ...any) {
	if p.err == nil {
		_, p.err = fmt.Fprintf(p.w, format+"\n", arguments...)
	}
}

func (p *printer) comparison(c comparison) {
	wanted := ""
	if c.Least > 0 {
		wanted = figures.Number(c.Least) + "x"
	}
	if c.Most > 0 {
		wanted = "at most " + figures.Number(c.Most)
	}
	verdict := c.Missing
	if c.Met != nil {
		verdict = map[bool]string{true: "met", false: "missed"}[*c.Met]
	}
	p.line("| %s | %s | %s | %s | %s | %s | %s | %s |", c.Name, c.Versus, c.Figure, c.Ours, c.Theirs, c.Ratio, wanted, verdict)
}

// String returns the spread as a cell of a table.
func (s *spread) String() string {
	if s == nil {
		return ""
	}
	if s.Min == s.Max {
		return "**" + figures.Number(s.Median) + "**"
	}
	return fmt.Sprintf("%s / **%s** / %s", figures.Number(s.Min), figures.Number(s.Median), figures.Number(s.Max))
}

func counted(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}
