package session

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// Projection says which fields of its input a process reads, and which of the others its results have. Nobody changes it.
type Projection struct {
	// Reads has the places of the fields, in ascending order.
	Reads []int
	// Outputs has for each field of a result the place of the input that it repeats, or -1 if the process sends the value.
	Outputs []int
	// Typed says that it also holds for an input with typed fields.
	Typed bool

	inputs, width int
}

// ParseProjection reads the parameters of multilang.Projection, for a bolt with so many fields.
func ParseProjection(text []byte, inputs, outputs int) (*Projection, error) {
	p := &Projection{inputs: inputs}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, err
	}
	for _, place := range p.Outputs {
		if place < 0 {
			p.width++
		}
	}
	if len(p.Reads) == 0 || len(p.Reads) >= inputs || len(p.Outputs) != outputs || p.width == 0 ||
		slices.Min(p.Reads) < 0 || slices.Max(slices.Concat(p.Reads, p.Outputs)) >= inputs {
		return nil, errors.New("it does not fit the fields")
	}
	return p, nil
}

// Width returns how many values of a result the process sends.
func (p *Projection) Width() int { return p.width }

// Projected is Packed for the values that a process reads. It also returns false if the process would change a value that it passes on, as it
// does with the digits of a fraction, because results must not depend on how a row was sent.
func (e *RowEncoder) Projected(values *BlockValues, row []byte, p *Projection) bool {
	e.fields = packed.Split(e.fields[:0], row)
	if len(e.fields) != p.inputs {
		return false
	}
	for _, place := range p.Outputs {
		if place >= 0 && !e.fields[place].SurvivesJSON() {
			return false
		}
	}
	for _, place := range p.Reads {
		var err error
		values.Text, err = multilang.AppendElements(values.Text, e.fields[place].Elements())
		if err != nil {
			return false
		}
	}
	return values.count(len(p.Reads))
}

// Complete has Pack and JSON add the fields that a row of Projected passes on, until the next call of Complete or Begin.
func (r *Results) Complete(row []byte, p *Projection) {
	r.fields, r.given = packed.Split(r.fields[:0], row), r.given[:0]
	for _, place := range p.Outputs {
		var f packed.Field
		if place >= 0 {
			f = r.fields[place]
		}
		r.given = append(r.given, f)
	}
}

// appendValues appends the values of the next result, each after a comma.
func (r *Results) appendValues(text []byte) []byte {
	for _, f := range r.given {
		if f != nil {
			text, _ = multilang.AppendElements(text, f.Elements()) // Projected has checked it
			continue
		}
		if len(r.integers) > 0 {
			text = jsontext.AppendInt(append(text, ','), r.nextInteger())
			continue
		}
		end := jsontext.ElementEnd(box.View(r.text), 1)
		text = append(append(text, ','), r.text[1:end]...)
		r.text = r.text[end:]
	}
	return text
}
