package file

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// outcome is what a spout makes of a file: its tuples and why records are lost, in which FILE is the file.
func outcome(t *testing.T, name, text string, options map[string]any) (tuples, losses []string) {
	t.Helper()
	path := write(t, t.TempDir(), "f", text)
	all := map[string]any{"path": path}
	for name, value := range options {
		all[name] = value
	}
	s := build(t, gstorm.SpoutKind, name, all).NewSpout()
	task := connectortest.Task(t, 0, 1)
	task.Subscribers = map[string][]string{gstorm.DefaultStream: {"b"}}
	if err := s.(gstorm.Opener).Open(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	var out connectortest.Recorder
	var err error
	for err == nil {
		err = s.Next(t.Context(), gstorm.NewSpoutCollector(&out))
	}
	connectortest.Close(t, s)
	if !errors.Is(err, gstorm.ErrFinished) {
		t.Errorf("%q: %v", text, err)
	}
	for _, e := range out.Emitted() {
		line, err := json.Marshal(e.Values)
		if err != nil {
			t.Fatal(err)
		}
		tuples = append(tuples, string(line))
	}
	for _, loss := range out.Losses() {
		losses = append(losses, strings.ReplaceAll(loss.Error(), path, "FILE"))
	}
	return tuples, losses
}

func TestLinesAreReadHoweverTheyAreSaved(t *testing.T) {
	want := []string{`["grün"]`, `["b"]`}
	for text, encoding := range map[string]string{
		"grün\nb\n":             "",
		"\uFEFFgrün\r\n\uFEFFb": "",
		"grün\rb\r":             "",
		"gr\xFCn\nb":            "windows-1252",
		"gr\x81n\nb":            "cp850",
		"\uFEFFgrün\nb":         "latin1",
		"\xFF\xFEg\x00r\x00\xFC\x00n\x00\r\x00\n\x00b\x00": "",
		"g\x00r\x00\xFC\x00n\x00\n\x00b\x00":               "",
		"\x00g\x00r\x00\xFC\x00n\x00\n\x00b":               "",
		"\x00g\x00r\x00\xFC\x00n\x00\n\x00b\x00\n":         "utf-16be",
	} {
		options := map[string]any{}
		if encoding != "" {
			options["encoding"] = encoding
		}
		got, losses := outcome(t, "lines", text, options)
		if diff := cmp.Diff(want, got); diff != "" || losses != nil {
			t.Errorf("%q as %s: %q %s", text, encoding, losses, diff)
		}
	}
}

func TestWhatIsNoTextIsLost(t *testing.T) {
	got, losses := outcome(t, "lines", "a\ngr\xFCn\nb", nil)
	want := []string{"FILE, line 2: byte 3 (0xFC) is not UTF-8; it looks like Windows-1252: set the option encoding, for example encoding: windows-1252"}
	if diff := cmp.Diff(want, losses) + cmp.Diff([]string{`["a"]`, `["b"]`}, got); diff != "" {
		t.Error(diff)
	}
}

func TestRecordsAreReadHoweverTheyAreSaved(t *testing.T) {
	one, two, three := `["x",1]`, `["y",2]`, `["z",3]`
	const nan = "FILE, line %d: it is not JSON: invalid character 'N' looking for beginning of value; JSON has no NaN and no infinity: write null"
	for name, c := range map[string]struct {
		text   string
		want   []string
		losses []string
	}{
		"a mark, and one in the middle": {text: "\uFEFF{\"a\":\"x\",\"n\":1}\n\uFEFF{\"a\":\"y\",\"n\":2}\n", want: []string{one, two}},
		"NaN":                           {text: `{"a":"x","n":1}` + "\n" + `{"a":"?","n":NaN}` + "\n" + `{"a":"y","n":2}`, want: []string{one, two}, losses: []string{fmt.Sprintf(nan, 2)}},
		"a list":                        {text: `[{"a":"x","n":1},{"a":"y","n":2}]`, want: []string{one, two}},
		"a list over lines":             {text: "[\n  {\n    \"a\": \"x\",\n    \"n\": 1\n  },\n  {\n    \"a\": \"y\",\n    \"n\": 2\n  }\n]\n", want: []string{one, two}},
		"a list with NaN":               {text: "[\n  {\n    \"a\": \"x\",\n    \"n\": 1\n  },\n  {\n    \"n\": NaN\n  },\n  {\"a\":\"y\",\"n\":2}]", want: []string{one, two}, losses: []string{fmt.Sprintf(nan, 6)}},
		"an empty list":                 {text: "[]\n"},
		"over lines, in old files":      {text: "{\r  \"a\": \"x\",\r  \"n\": 1\r}\r{\r  \"a\": \"y\",\r  \"n\": 2\r}\r", want: []string{one, two}},
		"beside each other":             {text: `{"a":"x","n":1}{"a":"y","n":2} {"a":"z","n":3}`, want: []string{one, two, three}},
		"a torn last line":              {text: `{"a":"x","n":1}` + "\n" + `{"a":"y",`, want: []string{one}, losses: []string{"FILE, line 2: it is not JSON: unexpected EOF"}},
		"a torn line that could go on":  {text: `{"a":"x","n":1}` + "\n" + `{"a":"?","n":` + "\n" + `{"a":"y","n":2}`, want: []string{one, two}, losses: []string{"FILE, line 2: it is not JSON: unexpected EOF"}},
		"a torn record over lines":      {text: "{\n  \"a\": \"x\",\n  \"n\": 1\n}\n{\n  \"a\": \"y\",\n  \"n", want: []string{one}, losses: []string{"FILE, line 5: it is not JSON: unexpected EOF"}},
		"a broken record over lines":    {text: "{\n  \"a\": \"x\"\n  \"n\": 1\n}\n{\"a\":\"y\",\"n\":2}", want: []string{two}, losses: []string{"FILE, line 1: it is not JSON: invalid character '\"' after object key:value pair"}},
		"a list with a null":            {text: `[{"a":"x","n":1},null,"a,\"]",{"a":"y","n":2}]`, want: []string{one, two}, losses: slices.Repeat([]string{"FILE, line 1: it is not a JSON object"}, 2)},
		"a list that was cut":           {text: `[{"a":"x","n":1},{"a":"y","n":2}`, want: []string{one, two}, losses: []string{"FILE, line 1: the list of records has no end: the file is incomplete"}},
		"other lines": {text: "# from yesterday\n" + `{"a":"x","n":1}` + "\n[INFO] done\n" + `{"a":"y","n":2}`, want: []string{one, two}, losses: []string{
			"FILE, line 1: it is not JSON: invalid character '#' looking for beginning of value", "FILE, line 3: it is not JSON: invalid character 'I' looking for beginning of value"}},
		"large numbers, and a key twice": {text: `{"a":1,"a":12345678901234567890,"n":1e400}`, want: []string{`[12345678901234567890,1e400]`}},
		"nested far too deep":            {text: strings.Repeat(`{"a":`, 200_000) + "1" + strings.Repeat("}", 200_000) + "\n" + `{"a":"y","n":2}`, want: []string{two}, losses: []string{"FILE, line 1: it is not JSON: exceeded max depth"}},
		"nested too deep for a tuple":    {text: `{"a":` + strings.Repeat("[", 1000) + strings.Repeat("]", 1000) + "}\n" + `{"a":"y","n":2}`, want: []string{two}, losses: []string{"FILE, line 1: it is nested deeper than 990 levels, the limit for tuples"}},
		"Latin-1": {text: "{\"a\":\"x\",\"n\":1}\n{\"a\":\"\xFC\"}", want: []string{one}, losses: []string{
			"FILE, line 2: byte 7 (0xFC) is not UTF-8; it looks like Windows-1252: set the option encoding, for example encoding: windows-1252"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, losses := outcome(t, "json_lines", c.text, map[string]any{"fields": []any{"a", "n"}, "max_line_bytes": "2MB"})
			if diff := cmp.Diff(c.want, got) + cmp.Diff(c.losses, losses); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// TestARecordOfAListIsAllThatIsKept reads a list that is much longer than a record may be.
func TestARecordOfAListIsAllThatIsKept(t *testing.T) {
	cases.Heavy(t)
	text := "[" + strings.Repeat(`{"a":1},`, 100_000) + `{"a":2}]`
	got, losses := outcome(t, "json_lines", text, map[string]any{"fields": "a", "max_line_bytes": 20})
	if len(got) != 100_001 || losses != nil {
		t.Errorf("%d records, %q", len(got), losses)
	}
	got, losses = outcome(t, "json_lines", "{\n  \"a\": 1234567890\n}\n{\"a\":2}", map[string]any{"fields": "a", "max_line_bytes": 10, "long_lines": "skip"})
	if diff := cmp.Diff([]string{"[2]"}, got); diff != "" || losses != nil {
		t.Errorf("%q %s", losses, diff)
	}
}

func TestALongRecordIsOneLoss(t *testing.T) {
	const long = "{\n  \"b\":\n  {\"a\": 1234567890}\n}"
	got, losses := outcome(t, "json_lines", long+"\n{\"a\":2}\n"+long, map[string]any{"fields": "a", "max_line_bytes": 10})
	if fmt.Sprint(got) != "[[2]]" || len(losses) != 2 {
		t.Errorf("got %v, and lost %v", got, losses)
	}
}
