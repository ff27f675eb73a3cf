package terminal

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// WriteBrief writes the summary of a healthy run of a topology in a few lines: what its spouts have read, and what its last bolts have got.
// For any other run it is WriteSummary, with the steps of flows by the lines that declare them.
func WriteBrief(w io.Writer, s stats.Snapshot, t *gstorm.Topology, style SummaryStyle) error {
	if !isHealthy(&s) {
		return WriteSummary(w, withPlacesOfSteps(s, t), style)
	}
	p := palette(style.Colour)
	var b strings.Builder
	b.WriteString(summaryTitle(&s, p) + "\n")
	ends := endsOf(&s, t)
	verbWidth, countWidth := 0, 0
	for _, e := range ends {
		verbWidth, countWidth = max(verbWidth, len(e.verb)), max(countWidth, len(e.count()))
	}
	for _, e := range ends {
		b.WriteString("  " + padRight(e.verb, verbWidth) + "  " + padRight(e.count(), countWidth) + "  " + escape(e.name, false) + "\n")
	}
	if gotNothing := func(e end) bool { return e.verb != readVerb && e.tuples == 0 }; slices.ContainsFunc(ends, gotNothing) {
		writeNoOutput(&b, &s, p)
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("write summary: %w", err)
	}
	return nil
}

// withPlacesOfSteps returns a snapshot in which the generated id of each step follows its file and line.
func withPlacesOfSteps(s stats.Snapshot, t *gstorm.Topology) stats.Snapshot {
	s.Components = slices.Clone(s.Components)
	for i := range s.Components {
		if c := t.Component(s.Components[i].ID); c != nil && strings.Contains(c.ID, ".") {
			s.Components[i].ID = strings.TrimSpace(c.At.String() + " " + c.ID)
		}
	}
	return s
}

// isHealthy reports whether a run has ended without any failure, and has left nothing undone.
func isHealthy(s *stats.Snapshot) bool {
	hadTrouble := func(c stats.Component) bool { return c.Failed+c.Restarts+c.Errors+c.Lost > 0 }
	hasUnwritten := slices.ContainsFunc(s.Sinks, func(sink stats.Sink) bool { return sink.Unwritten > 0 })
	isComplete := s.Incomplete == "" && !hasUnwritten && s.Trees.Acked == s.Trees.Emitted
	hasErrors := s.State == stats.Failed || len(s.Errors) > 0 || slices.ContainsFunc(s.Components, hadTrouble)
	return isComplete && !hasErrors
}

// end is a line about a component at which tuples enter or leave a topology.
type end struct {
	verb   string
	tuples uint64
	noun   string // for one of them
	name   string
}

const readVerb = "read"

func (e end) count() string { return counted(e.tuples, e.noun) }

func endsOf(s *stats.Snapshot, t *gstorm.Topology) (ends []end) {
	hasConsumer := map[string]bool{}
	for i := range t.Components {
		for _, in := range t.Components[i].Inputs {
			hasConsumer[in.From] = hasConsumer[in.From] || in.StreamID() == gstorm.DefaultStream
		}
	}
	for i := range s.Components {
		counts := &s.Components[i]
		switch c := t.Component(counts.ID); {
		case c == nil:
		case c.Kind == gstorm.SpoutKind:
			ends = append(ends, end{readVerb, counts.Emitted, "tuple", placeAndID(c)})
		case c.Implementation.Options["changes"] == true, c.Implementation.Name == "materialize": // a row can change many times
			ends = append(ends, end{"wrote", counts.Executed, "change", placeAndID(c)})
		case isSink(c):
			ends = append(ends, end{"wrote", counts.Executed, "tuple", placeAndID(c)})
		case !hasConsumer[c.ID]:
			ends = append(ends, end{"handled", counts.Executed, "tuple", placeAndID(c)})
		}
	}
	return ends
}

func isSink(c *gstorm.Component) bool {
	isBuiltin := c.Implementation.Type == gstorm.BuiltinImplementation
	return c.Config[gstorm.Writes] == true || isBuiltin && trait.OfBolt(c.Implementation.Name).Has(trait.Sink)
}

// placeAndID names a component by the line that declares it, which says more than a generated id, and by its table, topic or file.
func placeAndID(c *gstorm.Component) string {
	name := strings.TrimSpace(c.At.String() + " " + c.ID)
	for _, option := range []string{"table", "topic", "path"} {
		target, _ := c.Implementation.Options[option].(string)
		if target == "" {
			continue
		}
		if addsNothing := strings.HasPrefix(c.ID+".", target+".") || target == "-"; addsNothing {
			return name
		}
		return name + " (" + target + ")"
	}
	return name
}
