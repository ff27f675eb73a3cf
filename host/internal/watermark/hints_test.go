package watermark

import (
	"encoding/json"
	"testing"
)

func TestTimeField(t *testing.T) {
	for _, c := range []struct {
		field string
		value any
		want  string
	}{
		{"at", json.Number("1772445600"), "at"},
		{"createdAt", json.Number("1772445600000"), "createdAt"},
		{"seen", "2026-03-02T10:00:00Z", "seen"},
		{"value", map[string]any{"ts": 1772445600, "id": 1}, "value.ts"},
		{"account", json.Number("1772445600"), ""},
		{"phone", "1772445600", ""},
		{"response_time", json.Number("250"), ""},
		{"date_of_birth", "1980-01-01", ""},
	} {
		if got := timeField([]string{c.field}, []any{c.value}); got != c.want {
			t.Errorf("%s = %v: got %q, want %q", c.field, c.value, got, c.want)
		}
	}
}
