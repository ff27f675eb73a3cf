// Package pipeline runs blocks of rows through a flow without state whose operators make at most one row of each. Such a flow has nothing
// to undo or to consolidate, so its rows need no changes and no attempts, which take more time than simple operators do.
package pipeline

import (
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Codec decodes the input of a Pipeline, and encodes its results. Its methods may call value.Fail.
type Codec interface {
	// Read returns the input of the flow for a packed row; nil: the row needs Flow.Push.
	Read(row []byte) value.Row
	// Write adds a result to a block, and keeps nothing of it. If it returns false, it has added nothing, and the row needs Flow.Push.
	Write(result value.Row, to *packed.Block) bool
}

// Pipeline shares its operators and their statistics with a flow, so the same goroutine must use both.
type Pipeline struct {
	context  *operator.Context
	codec    Codec
	steps    []step
	filtered []int
}

// step is a node of a Pipeline. Exactly one of its operators is set.
type step struct {
	probe   *probe.Probe
	project *operator.Project
	filter  *operator.Filter
	windows *operator.Windows
	row     value.Row // for the results of project, with room for the values of a window
	dropped int       // how many rows filter has dropped in the current Run
}

// New returns the pipeline for the flow with this root and context, or nil if that flow can't run as a pipeline.
// The caller must have called Flow.Observe and Flow.Borrow. The flow's expressions must not read the processing time.
func New(root *operator.Node, c *operator.Context, codec Codec) *Pipeline {
	if c.Budget != nil || !c.Values.Reuse {
		return nil
	}
	p := &Pipeline{context: c, codec: codec}
	if !p.addSteps(root) {
		return nil
	}
	return p
}

// addSteps adds a node after its inputs, and reports whether all of them can be steps.
func (p *Pipeline) addSteps(n *operator.Node) bool {
	s := step{probe: n.Probe()}
	switch o := n.Operator.(type) {
	case *operator.Project:
		s.project, s.row = o, make(value.Row, len(o.Columns), len(o.Columns)+operator.WindowValues)
	case *operator.Filter:
		s.filter = o
	case *operator.Windows:
		if o.Size != o.Step {
			return false
		}
		s.windows = o
	default:
		return false
	}
	isScan := len(n.Inputs) == 0 && n.Source == 0 && s.project != nil
	followsSteps := len(n.Inputs) == 1 && p.addSteps(n.Inputs[0])
	p.steps = append(p.steps, s)
	return (isScan || followsSteps) && n.Tolerance == nil
}

// Run adds the results of at most so many of the first rows to a block, and removes these rows. It returns their number, and the places of
// those without a result, which are valid until the next call. It stops before a row that fails or needs Flow.Push, as one does that a
// probe samples.
func (p *Pipeline) Run(rows *packed.Rows, most int, results *packed.Block) (n int, filtered []int) {
	p.filtered = p.filtered[:0]
	for i := range p.steps {
		most = min(most, p.steps[i].probe.Unsampled())
	}
	_ = value.Catch(func() { // Flow.Push reports the error
		for rest := *rows; n < most && rest.More(); n++ {
			row := p.codec.Read(rest.Next())
			if row == nil {
				return
			}
			if row = p.resultOf(row); row == nil {
				p.filtered = append(p.filtered, n)
			} else if !p.codec.Write(row, results) {
				return
			}
			rows.Bytes = rest.Bytes
		}
	})
	p.count(n)
	return n, p.filtered
}

// resultOf returns nil if a filter drops the row.
func (p *Pipeline) resultOf(row value.Row) value.Row {
	p.context.Values.Reset()
	for i := range p.steps {
		s := &p.steps[i]
		switch {
		case s.project != nil:
			s.project.Fill(s.row, row)
			row = s.row
		case s.windows != nil:
			window := s.windows.First(row)
			row = append(row, window[0], window[1], window[2])
		case !s.filter.Keeps(row):
			s.dropped++
			return nil
		}
		if s.probe.HasNullColumns() {
			s.probe.NoteValues(row)
		}
	}
	return row
}

// count adds the rows of a Run to the statistics.
func (p *Pipeline) count(rows int) {
	for i := range p.steps {
		s := &p.steps[i]
		s.probe.Count(rows, rows-s.dropped)
		rows, s.dropped = rows-s.dropped, 0
	}
}
