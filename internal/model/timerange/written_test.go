package timerange

import "testing"

func TestFirstWrittenIsTheEarliestTimeOrUnknown(t *testing.T) {
	for _, c := range []struct {
		values []any
		want   string
	}{
		{[]any{"2026-03-02", "2026-03-01", "2026-03-03"}, "2026-03-01"},
		{[]any{"2026-03-01T10:00:00.9Z", "2026-03-01T10:00:00.1Z"}, "2026-03-01T10:00:00Z"},
		{[]any{"2026-10-25T02:10:00+01:00", "2026-10-25T02:50:00+02:00"}, "2026-10-25T02:50:00+02:00"},
		{[]any{"2026-03-01", 7, "2026-02-01"}, ""},
		{[]any{nil, "2026-03-01", nil, "2026-02-01"}, "2026-02-01"},
		{[]any{1772323200000.0}, ""},
		{[]any{"2026-03-01' OR '1"}, ""},
	} {
		first := FirstWritten{}
		for _, value := range c.values {
			first.Add("at", value)
		}
		if first["at"] != c.want {
			t.Errorf("%v have the first time %q, want %q", c.values, first["at"], c.want)
		}
	}
}

func TestFirstWrittenIsUnknownIfATaskHasNotNotedItsRows(t *testing.T) {
	for _, c := range []struct {
		other FirstWritten
		want  string
	}{
		{FirstWritten{}, "2026-03-02"},
		{FirstWritten{"at": "2026-03-01"}, "2026-03-01"},
		{FirstWritten{"day": "2026-03-01"}, ""},
		{nil, ""},
	} {
		first := FirstWritten{"at": "2026-03-02"}
		if first.Merge(c.other, []string{"at"}); first["at"] != c.want {
			t.Errorf("with %v the first time is %q, want %q", c.other, first["at"], c.want)
		}
	}
}

func TestDeletesBeginAtTheFirstWrittenRowOrTheEarliestResult(t *testing.T) {
	for _, c := range []struct{ since, written, earliest, want string }{
		{"", "2026-03-02", "2026-03-05", "2026-03-02"},
		{"", "2026-03-02", "2026-03-01", "2026-03-01"},
		{"2026-01-01", "2026-03-02", "2026-03-05", "2026-03-02"},
		{"2026-03-03", "2026-03-02", "2026-03-01", "2026-03-03"},
		{"", "", "2026-03-05", ""},
	} {
		r := Range{Column: Column{Field: "day", IsDate: true}, From: Beginning, FirstWritten: c.written}
		if since, isGiven := TimeOf(c.since); isGiven {
			r.From = since
		}
		earliest, _ := TimeOf(c.earliest)
		got := ""
		if bound, _ := r.DeleteBound(earliest); bound != nil {
			got = bound.Value
		}
		if got != c.want {
			t.Errorf("%+v: the deletes begin at %q", c, got)
		}
	}
}
