package session

import (
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

func TestABlockOfCallsHasOnlyTheirArguments(t *testing.T) {
	for _, arguments := range [][]any{{}, {int64(-7)}, {"],\"é", nil, 1.0, true, []any{"a"}, map[string]any{"k": "}"}, strings.Repeat("x", 200)}} {
		call := []any{arguments, "row"}
		var block packed.Block
		text, err := multilang.AppendValues(nil, call)
		if err != nil || block.Add(call) != nil {
			t.Fatal(call, err)
		}
		rows, e := block.Rows(), RowEncoder{Calls: true}
		var values BlockValues
		if !e.Packed(&values, rows.Next(), nil) || !e.JSON(&values, text, 2) {
			t.Fatalf("%s is refused", text)
		}
		var frames TupleEncoder
		got := frames.End(frames.AddRows(nil, 5, &gstorm.Source{Component: "c", Stream: "s", Task: 1}, values))
		twice, _ := multilang.AppendValues(nil, append(arguments, arguments...))
		if want := `{"first":5,"comp":"c","stream":"s","task":1,"rows":2,"block":` + string(twice) + "}\nend\n"; string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if e.JSON(&values, []byte(`[null,"row"]`), 2) {
			t.Error("a retraction is in a block")
		}
	}
}

func TestPackedResultsAreThoseOfTheirJSON(t *testing.T) {
	for _, text := range []string{`1`, `0`, `-0`, `99999999`, `100000000`, `1e3`, `-1.50e+7`, `""`, `"a,]"`, `"\u00e9\"\\"`, `"\ud800"`, `null`, `true`, `false`, `[1,[2]]`, `{"b":1,"a":"]"}`, ` 1`, `"a" `} {
		var r Results
		if err := r.Begin(&multilang.Message{Params: []byte("[-1, 0, 2]"), Tuple: []byte("[" + text + "," + text + "]"), Arity: 2}, 1); err != nil {
			t.Fatal(err)
		}
		if r.Rows(9) != nil || !reflect.DeepEqual(r.Rows(9), []int{0, 2}) || r.Left() {
			t.Fatal("other rows")
		}
		want, _ := (&gstorm.Tuple{JSON: []byte("[" + text + `,"row"]`)}).Decode()
		for range 2 {
			var block packed.Block
			var result gstorm.Tuple
			if r.Pack(&block, []byte("row")) {
				rows := block.Rows()
				result.Packed = rows.Next()
			} else {
				result.JSON = r.JSON([]byte("row"))
			}
			got, err := result.Decode()
			if n, isInteger := got[0].(int64); isInteger {
				got[0] = json.Number(strconv.FormatInt(n, 10))
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %v, %v", text, got, err)
			}
		}
	}
}

func TestResultsWithAnotherNumberOfValuesAreRefused(t *testing.T) {
	for _, rows := range []string{"", "2", "-1", "-9223372036854775807", "[]", "[0]", "[1,-2]", `"1"`} {
		var r Results
		if r.Begin(&multilang.Message{Params: []byte(rows), Tuple: []byte("[1,2]"), Arity: 2}, 2) == nil || r.Left() {
			t.Errorf("%s is accepted", rows)
		}
	}
}

func TestAFieldThatAProcessWouldChangeIsSentToIt(t *testing.T) {
	p, err := ParseProjection([]byte(`{"reads":[1],"outputs":[-1,0]}`), 2, 2)
	if err != nil {
		t.Fatal(err)
	}
	for passed, stays := range map[any]bool{"é": true, nil: true, json.Number("-12"): true, json.Number("1.50"): false, json.Number("1e2"): false, "\xff": false} {
		var block packed.Block
		if err := block.Add([]any{passed, "read"}); err != nil {
			t.Fatal(err)
		}
		rows, values := block.Rows(), BlockValues{}
		if new(RowEncoder).Projected(&values, rows.Next(), p) != stays || stays && string(values.Text) != `,"read"` {
			t.Errorf("%q: %s", passed, values.Text)
		}
	}
}

func TestBinaryAndOtherCallsHaveFramesOfTheirOwn(t *testing.T) {
	var block packed.Block
	if err := block.AddCall([]any{int64(1), int64(-2)}, "row"); err != nil {
		t.Fatal(err)
	}
	rows := block.Rows()
	var binary, text BlockValues
	if call := rows.Next(); !binary.AddIntegers(call) || !(&RowEncoder{Calls: true}).Packed(&text, call, nil) {
		t.Fatal("the call is refused")
	}
	var frames TupleEncoder
	var got []byte
	for id, values := range []BlockValues{binary, binary, text} {
		got = frames.AddRows(got, uint64(id), &gstorm.Source{Component: "c", Stream: "s", Task: 1}, values)
	}
	const want = `{"first":0,"comp":"c","stream":"s","task":1,"rows":2,"block":"AQAAAP7///8BAAAA/v///w=="}` + "\nend\n" +
		`{"first":2,"comp":"c","stream":"s","task":1,"rows":1,"block":[1,-2]}` + "\nend\n"
	if got = frames.End(got); string(got) != want {
		t.Errorf("got %s", got)
	}
}

func TestBinaryResults(t *testing.T) {
	var r Results
	for _, invalid := range []string{"AQAAAP7/", "AQAAAA==", "AQAAAP7///8*"} {
		if r.Begin(&multilang.Message{Params: []byte("2"), Packed: []byte(invalid)}, 1) == nil || r.Left() {
			t.Errorf("%s is accepted", invalid)
		}
	}
	if err := r.Begin(&multilang.Message{Params: []byte("2"), Packed: []byte("AQAAAP7///8=")}, 1); err != nil {
		t.Fatal(err)
	}
	var block packed.Block
	if len(r.Rows(9)) != 2 || !r.Pack(&block, []byte("row")) {
		t.Fatal("the first result is not packed")
	}
	rows := block.Rows()
	if first, err := packed.Values(rows.Next()); err != nil || !reflect.DeepEqual(first, []any{int64(1), "row"}) {
		t.Errorf("the first result is %v, %v", first, err)
	}
	if second := r.JSON([]byte("row")); string(second) != `[-2,"row"]` {
		t.Errorf("the second result is %s", second)
	}
}
