package terminal

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// SummaryStyle is the style of the summary for people.
type SummaryStyle struct {
	Colour bool
	// Columns is the width of the terminal. Wider tables are divided. 0: there is no limit.
	Columns int
}

// SummaryStyle returns the style for the terminal that Err writes to.
func (o Options) SummaryStyle() SummaryStyle {
	style := SummaryStyle{Colour: o.Colour}
	if o.Size != nil {
		style.Columns, _ = o.Size()
	}
	return style
}

// WriteJSON writes a snapshot for programs: an indented JSON document (spec/summary.schema.json) and a line end.
func WriteJSON(w io.Writer, s stats.Snapshot) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(s); err != nil {
		return fmt.Errorf("write summary: %w", err)
	}
	return nil
}

// WriteSummary writes a snapshot for people: the errors, the final state, the components and the trees. The errors come first
// because there may be many, and the numbers should be visible at the end.
func WriteSummary(w io.Writer, s stats.Snapshot, style SummaryStyle) error {
	var b strings.Builder
	p := palette(style.Colour)
	if len(s.Errors) > 0 {
		b.WriteString("\n" + p.paint(dim, "errors") + "\n")
	}
	for i := range s.Errors {
		writeError(&b, &s.Errors[i], p)
	}
	b.WriteString("\n" + summaryTitle(&s, p) + "\n\n")
	grid(&b, componentGrid(s.Components), style, p)
	b.WriteByte('\n')
	grid(&b, treeGrid(s.Trees), style, p)
	writeNoOutput(&b, &s, p)
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("write summary: %w", err)
	}
	return nil
}

func summaryTitle(s *stats.Snapshot, p palette) string {
	title := p.paint(bold, escape(s.Topology, false)) + "  " + p.paint(stateStyle(s.State), s.State) + " after " + elapsed(s.Seconds)
	if s.Reason != "" {
		title += ": " + firstLine(s.Reason)
	}
	return title
}

func writeNoOutput(b *strings.Builder, s *stats.Snapshot, p palette) {
	if len(s.NoOutput) > 0 {
		b.WriteString("\n" + p.paint(yellow, "where rows ended") + "\n")
	}
	for _, sentence := range s.NoOutput {
		b.WriteString("  " + escape(sentence, false) + "\n")
	}
}

// WriteErrors writes errors of components for people.
func WriteErrors(w io.Writer, errors []stats.ComponentError, style SummaryStyle) error {
	var b strings.Builder
	for i := range errors {
		writeError(&b, &errors[i], palette(style.Colour))
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("write errors: %w", err)
	}
	return nil
}

func componentGrid(components []stats.Component) [][]string {
	lost := slices.ContainsFunc(components, func(c stats.Component) bool { return c.Lost > 0 })
	rows := [][]string{{"component", "tasks", "emitted", "transferred", "executed", "acked", "failed", "restarts", "errors",
		"mean ms", "p50 ms", "p99 ms", "max ms"}}
	for i := range components {
		c := &components[i]
		rows = append(rows, []string{escape(c.ID, false), strconv.Itoa(c.Tasks), thousands(c.Emitted), thousands(c.Transferred),
			thousands(c.Executed), thousands(c.Acked), thousands(c.Failed), thousands(c.Restarts), thousands(c.Errors),
			latency(c.Latency, c.Latency.Mean), latency(c.Latency, c.Latency.P50), latency(c.Latency, c.Latency.P99), latency(c.Latency, c.Latency.Max)})
	}
	if lost { // the column is shown only if it is needed
		at := slices.Index(rows[0], "errors") + 1
		rows[0] = slices.Insert(rows[0], at, "lost")
		for i := range components {
			rows[i+1] = slices.Insert(rows[i+1], at, thousands(components[i].Lost))
		}
	}
	return rows
}

func treeGrid(t stats.Trees) [][]string {
	title := []string{"", "emitted", "acked", "failed", "timed out", "pending"}
	row := []string{"trees", thousands(t.Emitted), thousands(t.Acked), thousands(t.Failed), thousands(t.TimedOut), thousands(t.Pending)}
	if t.Late > 0 {
		title, row = append(title, "late answers"), append(row, thousands(t.Late))
	}
	return [][]string{title, row}
}

// grid writes a table. The first column is aligned to the left, the others to the right. Columns that do not fit follow in
// another table with the same first column.
func grid(b *strings.Builder, rows [][]string, style SummaryStyle, p palette) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		if style.Columns > 0 {
			row[0] = truncate(row[0], max(style.Columns/4, nameWidth))
		}
		for i, cell := range row {
			widths[i] = max(widths[i], width(cell))
		}
	}
	for from := 1; from < len(widths); {
		to, used := from, widths[0]
		for to < len(widths) && (to == from || style.Columns <= 0 || used+2+widths[to] < style.Columns) {
			used += 2 + widths[to]
			to++
		}
		if from > 1 {
			b.WriteByte('\n')
		}
		for i, row := range rows {
			line := padRight(row[0], widths[0])
			for k := from; k < to; k++ {
				line += "  " + padLeft(row[k], widths[k])
			}
			if i == 0 {
				line = p.paint(dim, line)
			}
			b.WriteString(line + "\n")
		}
		from = to
	}
}

// messageLines is how many lines of an error's message are in the summary. The log has the complete message.
const messageLines = 8

// writeError writes an error: component, position and count, and the message below.
func writeError(b *strings.Builder, e *stats.ComponentError, p palette) {
	who := origin{component: e.Component}
	if e.Task > 0 {
		who.task = strconv.Itoa(e.Task)
	}
	line := "  " + p.paint(red, escape(who.String(0), false))
	if at := (gstorm.Position{File: e.File, Line: e.Line}).String(); at != "" {
		line += "  " + escape(at, false)
	}
	if e.Count > 1 {
		line += "  " + thousands(e.Count) + " times"
	}
	if e.Lost > 0 {
		line += "  " + thousands(e.Lost) + " lost"
	}
	if e.Tuple != "" {
		line += "  tuple " + escape(e.Tuple, false)
	}
	b.WriteString(line + "\n")
	lines := strings.Split(trimLines(e.Message), "\n")
	shown := min(len(lines), messageLines)
	indent(b, strings.Join(lines[:shown], "\n"), "    ")
	if more := len(lines) - shown; more > 0 {
		b.WriteString("    " + p.paint(dim, "... "+counted(uint64(more), "more line")) + "\n")
	}
}

func firstLine(s string) string {
	first, _, _ := strings.Cut(trimLines(s), "\n")
	return first
}
