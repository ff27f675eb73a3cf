package gstormtest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
)

// awkwardNames are names that the protocol, the built-in components or the libraries use for something else.
var awkwardNames = []string{
	"id", "method", "class", "values", "key", "type", "stream", "task", "component", "count", "index", "tuple", "tuples", "writer",
	"number", "name", "value", "from", "__proto__", "a b", "_a",
}

// awkwardValues returns the values of a tuple, each read by its name.
func awkwardValues(t *gstorm.Tuple) (gstorm.Values, error) {
	var values gstorm.Values
	for _, name := range awkwardNames {
		value, err := t.String(name)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

func TestFieldsMayHaveAnyName(t *testing.T) {
	var row gstorm.Values
	for _, name := range awkwardNames {
		row = append(row, "the "+name)
	}
	echo := func(_ context.Context, tuple *gstorm.Tuple, out *gstorm.Collector) error {
		values, err := awkwardValues(tuple)
		out.Emit(values...)
		return err
	}
	seen := gstorm.State[bool]{Name: "id"}
	written := make(chan gstorm.Values, 1)

	b := gstorm.NewBuilder("names")
	rows := b.SpoutFunc("rows", func(context.Context, *gstorm.SpoutCollector) error { return errors.New("the spout must not run") })
	rows.Output("default", awkwardNames...)
	b.BoltFunc("plain", echo).From("rows", "", gstorm.Shuffle).Output("default", awkwardNames...)
	b.BoltFunc("concurrent", echo).From("rows", "", gstorm.Shuffle).Concurrency(4).Output("default", awkwardNames...)
	b.BoltFunc("stateful", echo).From("rows", "", gstorm.FieldsGrouping, "id", "key").State(seen).Output("default", awkwardNames...)
	rows.Flow().Map(awkwardValues, awkwardNames...).Name("mapped")
	rows.Flow().GroupBy("id").TumblingWindow(time.Minute).AggregateFunc(func(w *gstorm.WindowTuples) (gstorm.Values, error) {
		values, err := awkwardValues(w.Tuples[0])
		return gstorm.Values{fmt.Sprint(values)}, err
	}, "row").Project("row").Name("windowed")
	b.WriterFunc("save", func(_ context.Context, _ gstorm.Commit, tuples []*gstorm.Tuple) error {
		values, err := awkwardValues(tuples[0])
		written <- values
		return err
	}).From("rows", "", gstorm.Shuffle)

	h := Start(t, b.Topology(), Options{Run: []string{"save"}})
	h.Send("rows", row)
	h.Finish()
	for _, id := range []string{"plain", "concurrent", "stateful", "mapped", "windowed"} {
		want := fmt.Sprint([]gstorm.Values{row})
		if id == "windowed" {
			want = "[" + want + "]"
		}
		if got := fmt.Sprint(h.Emitted(id)); got != want {
			t.Errorf("%s emitted %s, want %s", id, got, want)
		}
	}
	if len(written) != 1 || fmt.Sprint(<-written) != fmt.Sprint(row) {
		t.Error("the transactional sink did not get the row")
	}
}
