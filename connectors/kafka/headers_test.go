package kafka

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

func TestRepeatedHeadersAreListedOrReported(t *testing.T) {
	type o = map[string]any
	record := &kgo.Record{Value: []byte("v"), Headers: []kgo.RecordHeader{{Key: "via", Value: []byte("a")}, {Key: "flag"}, {Key: "via", Value: []byte("b")}}}
	for field, want := range map[string]struct {
		value    any
		warnings int
	}{
		"headers":     {o{"via": "b", "flag": ""}, 1},
		"header_list": {[]any{o{"key": "via", "value": "a"}, o{"key": "flag", "value": nil}, o{"key": "via", "value": "b"}}, 0},
	} {
		d, err := newRecordDecoder(catalog.Values{"metadata": []string{field}})
		must(t, err)
		var m broker.Message
		d.decode(t.Context(), record, &m)
		must(t, m.Err)
		if diff := cmp.Diff(want.value, m.Extra[0]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", field, diff)
		}
		var log strings.Builder
		for range 2 {
			d.warnOfHiddenHeader(slog.New(slog.NewTextHandler(&log, nil)), record)
		}
		if strings.Count(log.String(), "header=via") != want.warnings {
			t.Errorf("%s: want %d warnings, got %q", field, want.warnings, &log)
		}
	}
}
