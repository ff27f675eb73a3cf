package sinkcore

import (
	"context"
	"fmt"
	"log/slog"
	"slices"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// This file names the columns of a target that round decimals, which databases do without a message.

// scaledColumn is a column with a limited number of digits after the point.
type scaledColumn struct {
	name  string
	scale int
}

// warnOfRounding warns of the first value of a field with the type DECIMAL that its column rounds. It is called in a transaction.
func (w *databaseWriter) warnOfRounding(ctx context.Context, changes []*Change) error {
	for _, c := range changes {
		if c.Removes() {
			continue
		}
		if !c.Table.hasScales {
			if err := w.readScales(ctx, c); err != nil {
				return err
			}
		}
		for _, column := range c.Table.scales {
			at := slices.Index(c.Columns, column.name)
			if at < 0 || !column.rounds(c.Values[at]) || w.rounding[[2]string{c.Table.ID, column.name}] {
				continue
			}
			w.rounding[[2]string{c.Table.ID, column.name}] = true
			w.changes.log.Warn(fmt.Sprintf("the column %s of table %s rounds values to %d digits after the point: widen the column and rebuild the sink, or round the values in the job",
				column.name, c.Table.ID, column.scale), slog.Any("value", c.Values[at]))
		}
	}
	return nil
}

// readScales sets Table.scales for the table of a change.
func (w *databaseWriter) readScales(ctx context.Context, c *Change) error {
	decimals := slices.DeleteFunc(slices.Clone(c.Columns), func(name string) bool {
		return !slices.ContainsFunc(w.task.Sources, func(in gstorm.Source) bool { return typed.Of(in.Types, name).Kind == value.Exact })
	})
	if len(decimals) > 0 {
		target, err := w.ReadCopy(ctx, c.Table.name)
		if err != nil {
			return err
		}
		for _, name := range decimals {
			if scale, isLimited := target.Scale(name); isLimited {
				c.Table.scales = append(c.Table.scales, scaledColumn{name, scale})
			}
		}
	}
	c.Table.hasScales = true
	return nil
}

func (c scaledColumn) rounds(decimal any) bool {
	text, _ := broker.ValueText(decimal) // the driver reports a value that is no number
	var number apd.Decimal
	if _, _, err := number.SetString(text); err != nil {
		return false
	}
	number.Reduce(&number)
	return int(-number.Exponent) > c.scale
}
