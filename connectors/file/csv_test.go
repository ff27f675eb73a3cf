package file

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// clean is a table as a program writes it.
const clean = "city,amount,day,note\nKöln,1234.5,2026-12-31,\"a, b\"\nBonn,-0.25,2026-01-02,\"say \"\"hi\"\"\"\nTrier,7,2026-02-28,\n"

func as(t *testing.T, text string, replace ...string) string {
	t.Helper()
	changed := strings.NewReplacer(replace...).Replace(text)
	if changed == text {
		t.Fatalf("nothing is replaced by %q", replace)
	}
	return changed
}

// TestTablesAreReadHoweverTheyAreSaved compares the rows with those of the clean table.
func TestTablesAreReadHoweverTheyAreSaved(t *testing.T) {
	want := []string{`["Köln",1234.5,"2026-12-31","a, b"]`, `["Bonn",-0.25,"2026-01-02","say \"hi\""]`, `["Trier",7,"2026-02-28",""]`}
	latin, err := charmap.Windows1252.NewEncoder().String(clean)
	if err != nil {
		t.Fatal(err)
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(as(t, clean, "\n", "\r\n", ",", "\t", "a, b", "a, b"))
	if err != nil {
		t.Fatal(err)
	}
	semicolons := strings.ReplaceAll(strings.ReplaceAll(clean, ",", ";"), "a; b", "a, b")
	for name, c := range map[string]struct {
		text    string
		options map[string]any
	}{
		"clean":                           {text: clean},
		"a byte-order mark":               {text: "\uFEFF" + clean},
		"UTF-16 with tabs, as Excel":      {text: utf16},
		"Windows-1252":                    {text: latin, options: map[string]any{"encoding": "windows-1252"}},
		"CR LF":                           {text: as(t, clean, "\n", "\r\n")},
		"CR":                              {text: as(t, clean, "\n", "\r")},
		"no last line break":              {text: strings.TrimSuffix(clean, "\n")},
		"semicolons":                      {text: semicolons},
		"decimal commas":                  {text: as(t, semicolons, "1234.5", "1.234,5", "0.25", "0,25")},
		"decimal commas and a sign":       {text: as(t, semicolons, "1234.5", "1.234,5", "0.25", "0,25"), options: map[string]any{"decimal": "comma"}},
		"a line that names the separator": {text: "sep=;\r\n" + semicolons},
		"upper-case headers":              {text: as(t, clean, "city,amount,day,note", "CITY, Amount ,Day,NOTE")},
		"titles above the header":         {text: "Report of 2026,,,\n,,,\nfrom: a \"b, to: c,,\n" + clean},
		"empty rows":                      {text: as(t, clean, "\nBonn", "\n\n,,,\n   \nBonn") + "\n,,,\n"},
		"other columns":                   {text: as(t, clean, "city,", "id,city,", "Köln", "1,Köln", "Bonn", "2,Bonn", "Trier", "3,Trier")},
		"empty columns at the end":        {text: as(t, clean, "\n", ",,\n")},
		"files that were joined":          {text: clean[:strings.Index(clean, "Bonn")] + "\uFEFF" + clean[:strings.Index(clean, "Köln")] + clean[strings.Index(clean, "Bonn"):]},
		"day first":                       {text: as(t, clean, "2026-12-31", "31.12.2026", "2026-01-02", "02.01.2026", "2026-02-28", "28.2.26")},
		"month first":                     {text: as(t, clean, "2026-12-31", "12/31/2026", "2026-01-02", "1/2/2026", "2026-02-28", "2/28/26"), options: map[string]any{"date_order": "month first"}},
		"spaces around cells":             {text: as(t, clean, ",", " , ", "a, b", "a, b")},
	} {
		t.Run(name, func(t *testing.T) {
			options := map[string]any{"fields": []any{"city", "amount", "day", "note"}, "numbers": "amount", "dates": "day"}
			for name, value := range c.options {
				options[name] = value
			}
			got, losses := outcome(t, "csv", c.text, options)
			if diff := cmp.Diff(want, got); diff != "" || losses != nil {
				t.Errorf("%q %s", losses, diff)
			}
		})
	}
}

// TestWhatIsWrongWithATable: each message names the line and the cause, and the other rows are read.
func TestWhatIsWrongWithATable(t *testing.T) {
	for name, c := range map[string]struct {
		text    string
		options map[string]any
		want    []string
		losses  []string
	}{
		"a short row":                      {text: "a,n\nx,1\ny\nz,3\n", want: []string{`["x","1"]`, `["z","3"]`}, losses: []string{"FILE, line 3: the number of its cells is 1, but that of the columns is 2"}},
		"a long row":                       {text: "a,n\nx,1\ny,2,3\nz,3\n", want: []string{`["x","1"]`, `["z","3"]`}, losses: []string{"FILE, line 3: the number of its cells is 3, but that of the columns is 2"}},
		"a quote that is never closed":     {text: "a,n\nx,1\n\"y,2\nz,3\n", want: []string{`["x","1"]`, `["z","3"]`}, losses: []string{"FILE, line 3: a quote is opened, but never closed; quotes within a cell are doubled, and the cell is in quotes"}},
		"a quote that is closed too early": {text: "a,n\nx,1\n\"y\" or z,2\nz,3\n", want: []string{`["x","1"]`, `["z","3"]`}, losses: []string{"FILE, line 3: text follows the closing quote of cell 1; quotes within a cell are doubled"}},
		"a quote within a cell":            {text: "a,n\n5\" pipe,1\nz,3\n", want: []string{`["5\" pipe","1"]`, `["z","3"]`}},
		"quotes above the header":          {text: "5\" report\n\"2026,\na,n\nx,1\n\"y\",2", want: []string{`["x","1"]`, `["y","2"]`}},
		"a header with line breaks":        {text: "title\n\"A\n\",\"N\"\nx,1\n", want: []string{`["x","1"]`}},
		"quotes in the first row":          {text: "5\",1\n6\",2\n", options: map[string]any{"header": false}, want: []string{`["5\"","1"]`, `["6\"","2"]`}},
		"a first row that is torn":         {text: "\"x,1\ny,2\n", options: map[string]any{"header": false}, want: []string{`["y","2"]`}, losses: []string{"FILE, line 1: a quote is opened, but never closed; quotes within a cell are doubled, and the cell is in quotes"}},
		"a cell with line breaks":          {text: "a,n\r\n\"x\r\n\r\ny\",1\r\nz,3\r\n", want: []string{`["x\n\ny","1"]`, `["z","3"]`}},
		"another name":                     {text: "Report\na;m\nx;1\n", losses: []string{`FILE, line 2: there is no header with all of fields: this row has no column "n", but "a", "m"`}},
		"no header":                        {text: "x,1\ny,2\n", losses: []string{`FILE, line 1: there is no header with all of fields: this row has no column "a", but "x", "1"`}},
		"an empty file":                    {text: ""},
		"a name twice":                     {text: "a,n,n\nx,1,2\n", losses: []string{`FILE, line 1: there is no header with all of fields: this row has two columns "n"`}},
		"a number of two meanings":         {text: "a,n\nx,1.234\ny,2\n", options: map[string]any{"numbers": "n"}, want: []string{`["y",2]`}, losses: []string{`FILE, line 2: column n: "1.234" can mean two numbers: set the option decimal to point or comma`}},
		"a day of two meanings":            {text: "a,n\nx,01/02/2026\ny,13/02/2026\nz,\n", options: map[string]any{"dates": "n"}, want: []string{`["y","2026-02-13"]`, `["z",null]`}, losses: []string{`FILE, line 2: column n: "01/02/2026" can mean two days: set the option date_order to day first or month first`}},
		"Latin-1":                          {text: "a,n\nx,1\ngr\xFCn,2\n", want: []string{`["x","1"]`}, losses: []string{"FILE, line 3: byte 3 (0xFC) is not UTF-8; it looks like Windows-1252: set the option encoding, for example encoding: windows-1252"}},
		"without a header":                 {text: "x;1\n;;\ny;2;3\nz;3\n", options: map[string]any{"header": false}, want: []string{`["x","1"]`, `["z","3"]`}, losses: []string{"FILE, line 3: the number of its cells is 3, but that of the columns is 2"}},
		"another separator":                {text: "a::n\nx::1\n", options: map[string]any{"separator": "::"}, want: []string{`["x","1"]`}},
		"quotes as text":                   {text: "a\tn\n\"x\t1\n", options: map[string]any{"quotes": false}, want: []string{`["\"x","1"]`}},
	} {
		t.Run(name, func(t *testing.T) {
			options := map[string]any{"fields": []any{"a", "n"}}
			for name, value := range c.options {
				options[name] = value
			}
			got, losses := outcome(t, "csv", c.text, options)
			if diff := cmp.Diff(c.want, got) + cmp.Diff(c.losses, losses); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestAllColumnsOfATable(t *testing.T) {
	got, losses := outcome(t, "csv", "City;;Sales (EUR)\nKöln;x;1,5\n", map[string]any{"numbers": "sales (eur)"})
	if diff := cmp.Diff([]string{`[{"City":"Köln","Sales (EUR)":1.5}]`}, got); diff != "" || losses != nil {
		t.Errorf("%q %s", losses, diff)
	}
	got, losses = outcome(t, "csv", "City\n\"Köln, Bonn\"\nBad Ems\n", nil)
	if diff := cmp.Diff([]string{`[{"City":"Köln, Bonn"}]`, `[{"City":"Bad Ems"}]`}, got); diff != "" || losses != nil {
		t.Errorf("%q %s", losses, diff)
	}
	got, losses = outcome(t, "csv", "Report\n\na;b\n", nil)
	want := []string{"FILE, line 3: it seems to have several cells, but the header has one: with the option fields, the header can be below a title"}
	if diff := cmp.Diff(want, losses); diff != "" || got != nil {
		t.Errorf("%q %s", got, diff)
	}
}

func TestOptionsThatNoTableCanHave(t *testing.T) {
	definition := csvDefinition()
	for _, c := range []struct {
		options map[string]any
		want    string
	}{
		{map[string]any{"header": false}, "option header: false needs fields, the names of all columns"},
		{map[string]any{"separator": "\""}, `option separator is "\"": expected tab or a character, but neither a quote nor a line break`},
		{map[string]any{"fields": []any{"a", "A"}}, `option fields names the column "A" twice`},
		{map[string]any{"fields": "a", "numbers": "b"}, `option numbers: "b" is none of fields`},
		{map[string]any{"numbers": "a", "dates": "a"}, `option dates: "a" is named twice, or also has another type`},
		{map[string]any{"follow": true, "start": "end"}, "option start: end needs header: false, because the header at the beginning is not read"},
	} {
		c.options["path"] = "a.csv"
		if _, err := definition.Build(c.options, nil); err == nil || err.Error() != c.want {
			t.Errorf("%v: %v", c.options, err)
		}
	}
}

// TestATableThatGrows: a row is emitted when it is complete, also if it has several lines.
func TestATableThatGrows(t *testing.T) {
	path := write(t, t.TempDir(), "a.csv", "a,b\n1,\"x\n")
	s := build(t, gstorm.SpoutKind, "csv", map[string]any{"path": path, "follow": true, "poll": 0, "fields": "b"}).NewSpout()
	connectortest.Open(t, s)
	defer connectortest.Close(t, s)
	var out connectortest.Recorder
	next := func(times int) {
		for range times {
			if err := s.Next(t.Context(), gstorm.NewSpoutCollector(&out)); err != nil {
				t.Fatal(err)
			}
		}
	}
	next(10)
	if got := out.Emitted(); len(got) > 0 {
		t.Errorf("%v was emitted before its end", got)
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.WriteString("y\"\n2,z\n"); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	next(10)
	if got := out.Emitted(); len(got) != 2 || got[0].Values[0] != "x\ny" || got[1].Values[0] != "z" {
		t.Errorf("%v", got)
	}
}

func TestTablesKeepWhatSpoutsPromise(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "a.csv", "n;a\n1;one\n;\n2;two;three\n3;\"four\nfive\"\n")
	path := write(t, dir, "b.csv", gzipped(t, "a,n\nsix,4"))
	connectortest.Spout(t, connectortest.SpoutKit{
		New: func(t *testing.T) gstorm.Spout {
			return build(t, gstorm.SpoutKind, "csv", map[string]any{"path": []any{filepath.Join(dir, "a.csv"), path}, "fields": "a"}).NewSpout()
		},
		Want: []connectortest.Emission{
			{Stream: "default", Values: []any{"one"}},
			{Stream: "errors", Values: []any{"2;two;three", "the number of its cells is 3, but that of the columns is 2", filepath.Join(dir, "a.csv"), int64(4)}},
			{Stream: "default", Values: []any{"four\nfive"}},
			{Stream: "default", Values: []any{"six"}},
		},
	})
}

func TestARowOfTotalsIsSkippedAfterARestart(t *testing.T) {
	const rows = "who,amount\nann,10\nbob,20\ncem,5\n"
	for name, c := range map[string]struct{ first, added, want string }{
		"it was skipped before":  {rows + "Total,35\n", "", "ann bob cem"},
		"without a line break":   {rows + "Total,35", "", "ann bob cem"},
		"it is added later":      {rows, "dee,1\nTotal,36\n", "ann bob cem dee"},
		"a second table follows": {rows + "Total,35\n", "dee,1\neve,2\nSum,3\n", "ann bob cem dee eve"},
		"a customer named Total": {rows, "Total,7\ndee,1\n", "ann bob cem Total dee"},
	} {
		for _, follow := range []bool{false, true} {
			path, s := write(t, t.TempDir(), "wages.csv", c.first), stored{}
			options := map[string]any{"path": path, "fields": []string{"who", "amount"}, "numbers": "amount", "follow": follow}
			var names []string
			for run := range 4 {
				if run == 2 {
					add(t, path, c.added)
				}
				task := connectortest.Task(t, 0, 1)
				task.Commits = true
				emitted, err := s.runAs(t, build(t, gstorm.SpoutKind, "csv", options).NewSpout(), -1, task)
				if err != nil {
					t.Fatal(err)
				}
				for _, row := range emitted {
					names = append(names, fmt.Sprint(row.Values[0]))
				}
			}
			if got := strings.Join(names, " "); got != c.want {
				t.Errorf("%s, follow=%t: %s", name, follow, got)
			}
		}
	}
}
