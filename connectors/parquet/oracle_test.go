package parquet

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

var public = flag.String("files", "", "the `DIRECTORY` data of apache/parquet-testing; without it, the copies that come with parquet-go")

var install = sync.OnceValues(exec.Command("../../scripts/setup-libraries", "pyarrow").Output)

func oracle(t *testing.T, arguments ...string) []byte {
	t.Helper()
	libraries, err := install()
	check(t, err)
	cmd := exec.Command(filepath.Join(strings.TrimSpace(string(libraries)), "pyarrow/bin/python"), append([]string{"testdata/oracle.py"}, arguments...)...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	check(t, err)
	return out
}

func check(t testing.TB, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

// exact replaces numbers by their exact values.
func exact(v any) any {
	switch v := v.(type) {
	case json.Number:
		n, _ := new(big.Rat).SetString(string(v))
		return json.Number(n.RatString())
	case []any:
		for i := range v {
			v[i] = exact(v[i])
		}
	case map[string]any:
		if digits, is := v["decimal"].(string); is && len(v) == 1 {
			return exact(json.Number(digits))
		}
		for name := range v {
			v[name] = exact(v[name])
		}
	}
	return v
}

func decoded(t *testing.T, text []byte) (rows []any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	check(t, d.Decode(&rows))
	exact(rows)
	return rows
}

// equalPyarrow compares the rows of files with what pyarrow reads, and returns how many files that can read.
func equalPyarrow(t *testing.T, files ...string) (compared int) {
	for i, text := range slices.Collect(bytes.Lines(oracle(t, append([]string{"read"}, files...)...))) {
		rows, lost := readAll(t, nil, map[string]any{"path": files[i]})
		want := decoded(t, text)
		if want == nil {
			t.Logf("pyarrow can't read %s; gstorm has %d rows and the losses %v", filepath.Base(files[i]), len(rows), lost)
			continue
		}
		text, err := json.Marshal(slices.Concat(append(rows, []any{})...))
		check(t, err)
		got := decoded(t, text)
		if compared++; len(got) != len(want) || lost != nil {
			t.Errorf("%s: %d rows, not %d; lost: %v", files[i], len(got), len(want), lost)
			continue
		}
		for row := range got {
			if !reflect.DeepEqual(want[row], got[row]) {
				t.Errorf("%s, row %d (-pyarrow +gstorm):\n%s", files[i], row+1, cmp.Diff(want[row], got[row]))
				break
			}
		}
	}
	return compared
}

func TestFilesOfPyarrowAndDuckDB(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	oracle(t, "write", folder)
	files, err := filepath.Glob(folder + "/*")
	if check(t, err); equalPyarrow(t, files...) != 4 {
		t.Error("not all files were compared")
	}
	name := filepath.Join(folder, "arrow.parquet")
	all, _ := readAll(t, nil, map[string]any{"path": name})
	for _, row := range []int{1, 31, 249, 250, 251, 599, 600} { // in pages and row groups, and at their ends
		p := connectortest.Positions{}
		readSome(t, p, map[string]any{"path": name}, row)
		if rest, _ := readAll(t, p, map[string]any{"path": name}); !reflect.DeepEqual(append(all[:row:row], rest...), all) {
			t.Errorf("after row %d, %d other rows follow", row, len(rest))
		}
	}
}

func TestPublicFiles(t *testing.T) {
	t.Parallel()
	folder := *public
	if folder == "" {
		module, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/parquet-go/parquet-go").Output()
		check(t, err)
		folder = filepath.Join(strings.TrimSpace(string(module)), "testdata")
	}
	files, err := filepath.Glob(folder + "/*.parquet")
	check(t, err)
	files = slices.DeleteFunc(files, func(name string) bool {
		info, err := os.Stat(name)
		check(t, err)
		return *public == "" && info.Size() > 8<<10 || slices.Contains([]string{
			"large_string_map.brotli.parquet", // its strings have 1 GB each
			"nation.dict-malformed.parquet",   // damaged
			"map_no_value.parquet",            // pyarrow makes a list of a map without values
			"int96_from_spark.parquet",        // its times overflow pyarrow's nanoseconds
		}, filepath.Base(name))
	})
	if n := equalPyarrow(t, files...); n < 30 {
		t.Errorf("only %d files were compared", n)
	} else {
		t.Logf("%d of %d files were compared", n, len(files))
	}
}

func TestPyarrowAndDuckDBReadWhatIsWritten(t *testing.T) {
	t.Parallel()
	const columns = "id BIGINT NOT NULL, small TINYINT, flag BOOLEAN, ratio DOUBLE, amount DECIMAL(9, 2), large DECIMAL(38, 10), `a b` STRING, born DATE, clock TIME, " +
		"at TIMESTAMP(3), fine TIMESTAMP(6), lists ARRAY<ARRAY<INT>>, items ARRAY<ROW<sku STRING, prices MAP<STRING, DECIMAL(5, 1)>>>, doc ANY, shop STRING"
	fields := gstorm.Fields{"id", "small", "flag", "ratio", "amount", "large", "a b", "born", "clock", "at", "fine", "lists", "items", "doc", "shop"}
	rows := []string{
		`[1, -128, true, 0.1, 12.345, -9999999999999999999999999999.9999999999, "Zoë", "1969-12-31", "23:59:59.5", "2026-03-01T23:30:00.1239Z", "1969-12-31T23:59:59.999999Z",` +
			`[[1, null], [], null], [{"sku": "a", "prices": {"x": 1.5, "y": null}}, null, {"prices": {}}], {"k": [1]}, "a/b=c %+ü"]`,
		`[2, "7", false, "NaN", -0.01, 1e3, "", "", null, 1772409600000, null, [], [], "text", "a/b=c %+ü"]`,
		`[3, null, null, null, null, null, null, null, null, null, null, null, null, null, null]`,
	}
	for _, compression := range []string{"snappy", "zstd", "gzip", "none"} {
		folder := t.TempDir()
		sink := newSink(t, map[string]any{"path": folder, "columns": columns, "partition_by": []string{"day", "shop"}, "time": "at", "zone": "Europe/Berlin", "compression": compression})
		var tuples []*gstorm.Tuple
		for range 700 { // more than the library gets at once
			for _, row := range rows {
				tuples = append(tuples, &gstorm.Tuple{Source: &gstorm.Source{Fields: fields}, JSON: []byte(row)})
			}
		}
		check(t, sink.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, tuples, nil))
		got := string(oracle(t, "query", fmt.Sprintf("SELECT count(*), * FROM read_parquet('%s/**/*.parquet', hive_partitioning = true) GROUP BY ALL ORDER BY id", folder)))
		want := `700 | 1 | -128 | true | 0.1 | 12.35 | -9999999999999999999999999999.9999999999 | Zoë | 1969-12-31 | 23:59:59.5 | 2026-03-01 23:30:00.123+00 | 1969-12-31 23:59:59.999999+00 | ` +
			`[[1, NULL], [], NULL] | [{'sku': a, 'prices': {x=1.5, y=NULL}}, NULL, {'sku': NULL, 'prices': {}}] | {"k":[1]} | 2026-03-02 | a/b=c %+ü
700 | 2 | 7 | false | nan | -0.01 | 1000.0000000000 |  | NULL | NULL | 2026-03-02 00:00:00+00 | NULL | [] | [] | "text" | 2026-03-02 | a/b=c %+ü
700 | 3` + strings.Repeat(" | NULL", 15) + "\n"
		if got != want {
			t.Errorf("DuckDB reads:\n%swant:\n%s", got, want)
		}
		if compression != "snappy" {
			continue
		}
		files, err := list([]string{folder})
		check(t, err)
		for i, name := range files { // pyarrow is asked for the file alone, without its partition
			files[i] = filepath.Join(t.TempDir(), "a.parquet")
			check(t, os.Link(name, files[i]))
		}
		if equalPyarrow(t, files...) != 2 {
			t.Errorf("pyarrow can't read %q", files)
		}
		back, _ := readAll(t, nil, map[string]any{"path": folder, "fields": []string{"shop", "day"}})
		if diff := cmp.Diff([][]any{{"a/b=c %+ü", "2026-03-02"}, {nil, nil}}, slices.CompactFunc(back, slices.Equal)); diff != "" {
			t.Error(diff)
		}
	}
}
