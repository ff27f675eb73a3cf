package stats

import (
	"slices"
	"time"
)

// The kinds of an Operator that the diagnosis tells apart. All others have none.
const (
	ScanOperator   = "scan"   // reads a table
	FilterOperator = "filter" // drops rows by a condition
	JoinOperator   = "join"   // pairs the rows of two inputs
	LookupOperator = "lookup" // a join whose second input is a table
	WindowOperator = "window" // holds rows until a time
)

// The sizes of a Sample.
const (
	SampledRows   = 5
	SampledValues = 16
)

// Operator has the figures of an operator of a query, or of a step of a flow, since its task has started. A component lists each after its
// inputs. A retraction counts as a row, and a row that is retried counts each time.
type Operator struct {
	Kind   string `json:"kind,omitempty"`
	About  string `json:"about"`            // one line, without the values of tuples
	Inputs []int  `json:"inputs,omitempty"` // places in the list; none: it reads an input of the component

	In      uint64  `json:"in"` // of all inputs
	Out     uint64  `json:"out"`
	Seconds float64 `json:"seconds"`                 // estimated from a sample of its calls
	Entries uint64  `json:"state_entries,omitempty"` // now
	// Corrections is how many results of closed windows it has emitted again for late rows.
	Corrections uint64 `json:"corrections,omitempty"`

	// Null names the columns that were null in every row of its result.
	Null    []string     `json:"null,omitempty"`
	Join    *JoinFigures `json:"join,omitempty"`
	Windows *OpenWindows `json:"windows,omitempty"` // nil: no row waits for a time
	// Sample has values of tuples, and so is nil for a client that may not see them.
	Sample *Sample `json:"sample,omitempty"`
}

// JoinFigures are those of a join or lookup. Pairs are the left and the right side.
type JoinFigures struct {
	In       [2]uint64 `json:"in"`
	Stored   [2]uint64 `json:"stored"`             // rows in its state, also those of earlier runs
	Met      uint64    `json:"met"`                // above 0 if a row is known to have found its key on the other side
	Matched  uint64    `json:"matched"`            // pairs that also met the other conditions
	Bounded  bool      `json:"bounded,omitempty"`  // partners must be close in time
	Converts bool      `json:"converts,omitempty"` // a string can equal a number
	Anti     bool      `json:"anti,omitempty"`     // rows without a partner are what it is for
	Loading  bool      `json:"loading,omitempty"`  // left rows wait until the table is complete
	Waiting  uint64    `json:"waiting,omitempty"`  // rows that wait for that, or for the watermark
}

// OpenWindows describes the rows that an operator holds until a time.
type OpenWindows struct {
	Count uint64 `json:"count"`          // one for each window and key; 0: it holds single rows
	Rows  uint64 `json:"rows,omitempty"` // 0: not known
	// Closes is the watermark at which the first rows are released; zero: that does not depend on time.
	Closes     time.Time `json:"closes,omitzero"`
	Processing bool      `json:"processing,omitempty"` // Closes is a processing time
}

// Sample has some values of an operator, each as JSON text that may be shortened.
type Sample struct {
	Fields []string   `json:"fields,omitempty"`
	Rows   [][]string `json:"rows,omitempty"` // recent results, the oldest first
	// Code is the source text of a step, whose About does not have its condition.
	Code string `json:"code,omitempty"`
	// Seen has what a filter reads, or the left and the right value of each part of a join's key, in turn.
	Seen []Seen `json:"seen,omitempty"`
	// Of an operator of a query's first task: the most frequent of the latest sampled Keys, as a JSON array, and how many were equal to it.
	Key  string `json:"key,omitempty"`
	Hits int    `json:"hits,omitempty"`
	Keys int    `json:"keys,omitempty"`
}

// Seen has distinct values of a column or expression among sampled rows.
type Seen struct {
	Name   string   `json:"name"`
	Values []string `json:"values"`
	More   bool     `json:"more,omitempty"` // there were others
}

// Add notes a value.
func (s *Seen) Add(value string) {
	switch {
	case slices.Contains(s.Values, value):
	case len(s.Values) < SampledValues:
		s.Values = append(slices.Clip(s.Values), value) // copies of s stay as they are
	default:
		s.More = true
	}
}

// MapTexts returns a copy of the operator whose description, code and values have passed through a function.
func (o Operator) MapTexts(change func(string) string) Operator {
	each := func(texts []string) (changed []string) {
		for _, text := range texts {
			changed = append(changed, change(text))
		}
		return changed
	}
	o.About = change(o.About)
	if o.Sample == nil {
		return o
	}
	s := *o.Sample
	s.Code, s.Key = change(s.Code), change(s.Key)
	s.Rows, s.Seen = slices.Clone(s.Rows), slices.Clone(s.Seen)
	for i := range s.Rows {
		s.Rows[i] = each(s.Rows[i])
	}
	for i := range s.Seen {
		s.Seen[i].Name = change(s.Seen[i].Name)
		s.Seen[i].Values = each(s.Seen[i].Values)
	}
	o.Sample = &s
	return o
}

// Operators returns the operators of the components that have some, summed over their tasks. The caller may change the lists, but not
// what their elements point to.
func (s *Snapshot) Operators() map[string][]Operator {
	components := make(map[int]string, len(s.Tasks))
	for i := range s.Tasks {
		components[s.Tasks[i].ID] = s.Tasks[i].Component
	}
	all := map[string][]Operator{}
	for i := range s.Vitals {
		for _, task := range s.Vitals[i].Tasks {
			id, known := components[task.ID]
			if known && len(task.Operators) > 0 {
				all[id] = addOperators(all[id], task.Operators)
			}
		}
	}
	return all
}

func addOperators(sum, task []Operator) []Operator {
	if len(sum) != len(task) {
		return slices.Clone(task)
	}
	for i := range sum {
		sum[i].add(&task[i])
	}
	return sum
}

func (o *Operator) add(other *Operator) {
	if o.Out == 0 {
		o.Null = other.Null
	} else if other.Out > 0 {
		o.Null = slices.DeleteFunc(slices.Clone(o.Null), func(name string) bool { return !slices.Contains(other.Null, name) })
	}
	o.In += other.In
	o.Out += other.Out
	o.Seconds += other.Seconds
	o.Entries += other.Entries
	o.Corrections += other.Corrections
	o.Join = combined(o.Join, other.Join, (*JoinFigures).add)
	o.Windows = combined(o.Windows, other.Windows, (*OpenWindows).add)
	o.Sample = combined(o.Sample, other.Sample, (*Sample).add)
}

// combined returns the sum of two values that may be nil, and changes neither.
func combined[T any](a, b *T, add func(sum, other *T)) *T {
	if a == nil {
		return b
	}
	sum := *a
	if b != nil {
		add(&sum, b)
	}
	return &sum
}

func (j *JoinFigures) add(other *JoinFigures) {
	for side := range j.In {
		j.In[side] += other.In[side]
		j.Stored[side] += other.Stored[side]
	}
	j.Met += other.Met
	j.Matched += other.Matched
	j.Waiting += other.Waiting
	j.Loading = j.Loading || other.Loading
}

func (w *OpenWindows) add(other *OpenWindows) {
	w.Count += other.Count
	if w.Rows == 0 || other.Rows == 0 {
		w.Rows = 0
	} else {
		w.Rows += other.Rows
	}
	if other.Closes.Before(w.Closes) {
		w.Closes = other.Closes
	}
}

func (s *Sample) add(other *Sample) {
	if len(s.Rows) == 0 {
		s.Fields = other.Fields
	}
	if slices.Equal(s.Fields, other.Fields) {
		s.Rows = slices.Concat(s.Rows, other.Rows)
		s.Rows = s.Rows[max(0, len(s.Rows)-SampledRows):]
	}
	if len(s.Seen) == 0 {
		s.Seen = other.Seen
		return
	}
	s.Seen = slices.Clone(s.Seen)
	for i := range min(len(s.Seen), len(other.Seen)) {
		s.Seen[i].More = s.Seen[i].More || other.Seen[i].More
		for _, value := range other.Seen[i].Values {
			s.Seen[i].Add(value)
		}
	}
}
