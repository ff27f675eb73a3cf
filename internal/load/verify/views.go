package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/state"
)

// viewRows is the state of the worker. It gives each gate before a view the stored rows of that, and stores nothing.
type viewRows struct {
	*verification
	gates map[string]string // by the stored IDs of their views
}

// openState is launch.Options.State.
func (v *verification) openState(string) (host.Commits, error) {
	rows := viewRows{v, map[string]string{}}
	for i, exit := range v.plan.Rebuild().Exits {
		if stored := v.plan.FormerID(exit.To); exit.View && stored != "" {
			rows.gates[stored] = plan.HiddenID(exit.To, plan.Gate, i)
		}
	}
	return rows, nil
}

// Load implements host.Commits.
func (r viewRows) Load(visit func(*state.Change) error) (uint64, error) {
	if len(r.gates) == 0 {
		return r.report.Checkpoint, nil
	}
	return r.report.Checkpoint, r.values(func(c *state.Change) error {
		if gate := r.gates[c.Component]; gate != "" && c.State == "" {
			return visit(&state.Change{Component: gate, Key: plan.StaleKey(c.Key), Value: base64text.Append(nil, c.Value), Written: c.Written})
		}
		return nil
	})
}

// Commit implements host.Commits.
func (viewRows) Commit(uint64, []state.Change) error { return nil }

// compareView compares the stored rows of a view with a result.
func (v *verification) compareView(ctx context.Context, output *Output, view history.View, result history.Result) error {
	c := v.version.Component(output.id)
	key, _ := tables.SinkKey(&c.Component)
	stream := c.Outputs[gstorm.DefaultStream]
	columns := make([]rowdiff.Column, len(stream.Fields))
	for i, name := range stream.Fields {
		columns[i] = rowdiff.Column{Name: name, Form: rowdiff.FormOf(result.Task.Sources[0].Types, name, 0), IsKey: slices.Contains(key, name)}
	}
	found, differing := rowdiff.NewSet(output.Name, columns), map[string][]rowdiff.Row{}
	found.Scope = result.Scope
	add := func(key string, want, has []byte) {
		wanted, had := rowOf(want, len(columns)), rowOf(has, len(columns))
		found.Add(wanted, had)
		differing[key] = []rowdiff.Row{wanted, had}
	}
	for t, err := range result.Rows {
		if err != nil {
			return err
		}
		key, row, invalid := view.Encode(result.Task, t)
		if invalid != nil || row == nil { // the view has made a dead letter of it
			continue
		}
		if found.Rows++; !bytes.Equal(row, result.Stored(key)) {
			add(key, row, result.Stored(key))
		}
	}
	for key, row := range result.Others {
		add(key, nil, row)
	}
	if !found.IsEmpty() {
		if _, err := v.awaitWrites(ctx, output); err != nil {
			return err
		}
	}
	for key := range v.writes.changed(output.id) {
		for _, row := range differing[key] {
			if row != nil {
				found.Exclude(row)
			}
		}
	}
	output.Tables = []rowdiff.Table{found.Table()}
	return nil
}

// rowOf returns the texts of a stored row; nil: there is none. Strings have no quotes.
func rowOf(stored []byte, width int) rowdiff.Row {
	if stored == nil {
		return nil
	}
	var values []json.RawMessage
	_ = json.Unmarshal(stored, &values) // a damaged row differs
	row := make(rowdiff.Row, width)
	for i, value := range values[:min(width, len(values))] {
		if json.Unmarshal(value, &row[i]) != nil {
			row[i] = new(string(value))
		}
	}
	return row
}
