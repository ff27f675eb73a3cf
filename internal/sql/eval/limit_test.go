package eval

import (
	"maps"
	"regexp"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// Each function gets all combinations of operands that are just within a small limit. A product of two of them would have 12 MB or more.
func TestNoFunctionBuildsAValueAboveTheLimit(t *testing.T) {
	cases.Slow(t, "many seconds with the race detector")
	defer func(usual int) { longest = usual }(longest)
	longest = 16 << 10
	long := strings.Repeat("x", longest-100)
	operands := value.Row{
		long, strings.Repeat("\x01ɐ", longest/3), "[" + strings.Repeat("{},", longest/4) + "{}]", strings.Repeat(`\0`, 800), "", "x", ".+", int64(1), int64(1 << 30),
		[]any{long}, slices.Repeat([]any{"x"}, longest/20), map[string]any{"x": long},
	}
	compilers := maps.Clone(functions)
	wide := value.Type{Kind: value.Struct, Fields: []value.Field{{Name: long}}}
	for _, to := range []value.Type{value.Text.Type(), value.ArrayOf(value.Text.Type()), value.ArrayOf(wide)} {
		compilers["CAST "+to.String()] = func(args []Expr) Expr { return Cast(Arguments(args, "x")[0], to, false) }
	}
	for name, compile := range compilers {
		var try func(places []int)
		try = func(places []int) {
			if takes(name, len(places)) && !t.Failed() {
				checkLimit(t, name, compile, operands, places)
			}
			for i := 0; i < len(operands) && len(places) < 3; i++ {
				if i > 2 || len(places) == 0 || !compilesPattern.MatchString(name) || len(places) == 2 && name == "REGEXP_REPLACE" {
					try(append(places, i))
				}
			}
		}
		if !strings.HasSuffix(name, " ANY") && !strings.HasSuffix(name, " ALL") {
			try(nil)
		}
	}
}

// compilesPattern matches the functions for which long patterns would only make the test slow.
var compilesPattern = regexp.MustCompile(`REGEXP|STR_TO_MAP|TO_CHAR|TO_DATE|TIMESTAMP|DATE_FORMAT|UNIXTIME`)

// takes reports whether the parser can give a function a number of operands.
func takes(name string, operands int) bool {
	switch {
	case name == "CASE":
		return operands == 3
	case strings.HasPrefix(name, "CAST"), name == "corrected SPLIT_PART", strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789") == "":
		return true
	}
	return operands == 2
}

func checkLimit(t *testing.T, name string, compile compiler, operands value.Row, places []int) {
	var args []Expr
	for _, i := range places {
		args = append(args, Column(i, value.KindOf(operands[i]).Type()))
	}
	var e Expr
	if value.Catch(func() { e = compile(args) }) != nil || e.Type.Kind == value.Boolean {
		return
	}
	var result any
	before := allocated()
	_ = value.Catch(func() { result = e.Eval(operands) }) // an error is within the limit
	if used := allocated() - before; sizeOf(result) > longest+200 || used > 10<<20 {
		t.Errorf("%.40s of the operands %v has allocated %d bytes for a value of %d", name, places, used, sizeOf(result))
	}
}

func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
