package window_test

import (
	"encoding/json"
	"errors"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// markedHost gives all tuples the same watermark, so that earlier ones are deferred or late.
type markedHost struct{ *keptHost }

// Watermark implements gstorm.WatermarkSink.
func (markedHost) Watermark() int64 { return 100 }

func TestWindowsKeepNothingOfAPackedRow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		options := map[string]any{"by": rapid.SampledFrom([]any{"user", []any{"shop", "user"}}).Draw(t, "by")}
		kind := rapid.SampledFrom([]string{`{"length": 0.06, "slide": 0.02}`, `{"length": 0.06, "early": true}`, `{"gap": 0.03}`, `{"tuples": 3}`}).Draw(t, "kind")
		const fields = `{"fields": [{"a": "sum(v)"}, {"b": "mean(v)"}, {"c": "max(v)"}, {"d": "list(user)"}, {"e": "count()"}]}`
		plain, viewed := newKeptHost(options, nil), newKeptHost(options, nil)
		must := func(errs ...error) {
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
		}
		must(json.Unmarshal([]byte(kind), &options), json.Unmarshal([]byte(fields), &options), plain.start(1), viewed.start(1))
		source := &gstorm.Source{Component: "orders", Fields: keptFields}
		for _, at := range rapid.SliceOf(rapid.Int64Range(1, 200)).Draw(t, "times") {
			values := gstorm.Values{rapid.SampledFrom(keptValues).Draw(t, "user"), "x", rapid.SampledFrom(keptNumbers).Draw(t, "v")}
			memory, err := packed.AppendValues(nil, values)
			rows := packed.Rows{Bytes: memory}
			plain.at, viewed.at = at, at
			must(err, plain.tasks[0].Execute(t.Context(), &gstorm.Tuple{Source: source, Values: values}, gstorm.NewCollector(markedHost{plain})),
				viewed.tasks[0].Execute(t.Context(), &gstorm.Tuple{Source: source, Packed: rows.Next()}, gstorm.NewCollector(markedHost{viewed})))
			clear(memory)
		}
		must(plain.advance(math.MaxInt64), viewed.advance(math.MaxInt64))
		if diff := cmp.Diff(plain.results, viewed.results); diff != "" {
			t.Errorf("-decoded +packed:\n%s", diff)
		}
	})
}
