package expression_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/expression"
)

// TestExactResults has the results that the library alone gets wrong, and their neighbours that must stay.
func TestExactResults(t *testing.T) {
	decimals, texts := gstorm.Types{"a": "DECIMAL", "b": "DECIMAL"}, gstorm.Types{"a": "STRING", "b": "STRING"}
	times := gstorm.Types{"a": "TIMESTAMP", "b": "INTERVAL"}
	for _, c := range []struct {
		text, values string
		types        gstorm.Types
		want         string // after ! a part of the error
	}{
		{"a * b / 1000000", "25000000000, 1450000000", nil, "36250000000000"},
		{"a + b", "9223372036854775807, 1", nil, "9223372036854775808"},
		{"a - b", "-9223372036854775808, 1", nil, "-9223372036854775809"},
		{"a + b", "0.1, 0.2", nil, "0.30000000000000004"},
		{"a / b", "7, 2", nil, "3.5"},
		{"a > b", "1.000000000000000002, 1.000000000000000001", nil, "true"},
		{"a > b", `"120.00", "50"`, nil, "true"},
		{"a > 50", `"120.00", 0`, nil, "true"},
		{"a > '50.0'", `"120.00", 0`, nil, "true"},
		{"a > '50'", `"120", 0`, nil, "false"},
		{"a == b", `"1.10", "1.1"`, nil, "false"},
		{"a == 9.5 and a in [1, 9.5]", `"9.50", 0`, nil, "true"},
		{"a * 2", `"1.5", 0`, nil, "3.0"},
		{"a + b", `"9.50", "1.25"`, nil, "10.75"},
		{"a + b", `"12", "34"`, nil, `"1234"`},
		{"a + '0'", `"1.5", 0`, nil, `"1.50"`},
		{"a * 2", `"many", 0`, nil, "!invalid operation"},
		{"a < b", `"2026-10-25T02:45:00+02:00", "2026-10-25T02:15:00+01:00"`, nil, "true"},
		{"a == b and a in ['2026-03-02T10:00:00Z']", `"2026-03-02T11:00:00+01:00", "2026-03-02T10:00:00Z"`, nil, "true"},
		{"sortBy([a, b], #)", `"120", "9.5"`, nil, `["9.5","120"]`},
		{"a + b", "0.1, 0.2", decimals, "0.3"},
		{"a + b == 0.3", "0.1, 0.2", decimals, "true"},
		{"a / b", "1, 3", decimals, "0.3333333333333333"},
		{"a / b", "1, 0", decimals, "!division by zero"},
		{"round(a * 100) / 100", "2.675, 0", decimals, "2.68"},
		{"[-a, abs(-a), floor(a), ceil(a), max(a, b), min(a, 1)]", "2.50, 10", decimals, "[-2.50,2.50,2,3,10,1]"},
		{"[a * (1 + b) ** 2, a ** 0.5]", "0.25, 0.1", decimals, "[0.3025,0.5]"},
		{"[sum(a, .p * .q), (let x = a[0].p; x * 3)]", `[{"p":19.99,"q":3},{"p":0.10,"q":3}], 0`, gstorm.Types{"a": "ARRAY<ROW<p DECIMAL, q INT>>"}, "[60.27,59.97]"},
		{"[a.Year(), b.Hours()]", `"2026-03-01T10:00:00+01:00", "PT5400S"`, times, "[2026,1.5]"},
		{"sortBy([1, a, 2], #, 'desc')", "null, 0", nil, "[2,1,null]"},
		{"[round(a, 2), round(a / 3, 2) * 3, round(b, -1)]", "2.675, 12345678901234567895.12", decimals, "[2.68,2.67,12345678901234567900]"},
		{"[round(a, 2), round(b, 1), round(a)]", "2.675, 7", nil, "[2.68,7,3]"},
		{"round(a, b)", "1.5, 0.5", nil, "!whole number of decimals"},
		{"[median([a, b]), median(a, b, 0), median([1, 2]), median([1, 2, 4])]", "0.10, 0.20", decimals, "[0.15,0.10,1.5,2]"},
		{"b ?? a", "1.50, null", decimals, "1.50"},
		{"[int(a * 100), int(b), float(a * 100)]", "19.99, 12345678901234567890.12", decimals, "[1999,12345678901234567890,1999]"},
		{"[sum([a, b]), mean([a, b]), sum([1, 2]), sum([a, b], 1)]", "0.10, 0.20", decimals, "[0.30,0.15,3,2]"},
		{"sort(a)", "[1.000000000000000002, 1.000000000000000001], 0", gstorm.Types{"a": "ARRAY<DECIMAL>"}, "[1.000000000000000001,1.000000000000000002]"},
		{"[a + b, a - duration('1h'), a - (a - b), 'at ' + a]", `"2026-03-01T10:00:00+01:00", "PT7200S"`, times,
			`["2026-03-01T12:00:00+01:00","2026-03-01T09:00:00+01:00","2h0m0s","at 2026-03-01T10:00:00+01:00"]`},
		{"b > 'PT30M' and b < duration('3h') and a < now() and a == '2026-03-01T09:00:00Z'", `"2026-03-01T10:00:00+01:00", "PT7200S"`, times, "true"},
		{"a + b", `"2026-03-01T10:00:00Z", "P1M"`, times, "!has months"},
		{"a > b", `"120.00", "50"`, texts, "false"},
		{"a + b", `"9.50", "1.25"`, texts, `"9.501.25"`},
		{"[a == 5, a in [5], a in [b, 5]]", `"5", ""`, texts, "[false,false,false]"},

		// Nothing wraps or is rounded.
		{"-a", "-9223372036854775808, 0", nil, "9223372036854775808"},
		{"abs(a)", "-9223372036854775808, 0", nil, "9223372036854775808"},
		{"sum(a)", "[9223372036854775807, 1], 0", nil, "9223372036854775808"},
		{"sum(a, # * 2)", "[4611686018427387903, 1], 0", nil, "9223372036854775808"},
		{"sum([a, b])", "9223372036854775807, 1", nil, "9223372036854775808"},
		{"reduce(a, #acc + #)", "[9223372036854775807, 1], 0", nil, "9223372036854775808"},
		{"9223372036854775807 + 1", "0, 0", nil, "9223372036854775808"},
		{"int(a)", "1e19, 0", nil, "10000000000000000000"},
		{"int(a / b)", "0, 0", nil, "!no finite number"},
		{"[floor(a), round(a, 1)]", "9007199254740993, 0", nil, "[9007199254740993,9007199254740993]"},
		{"-a", "1.000000000000000001, 0", nil, "-1.000000000000000001"},
		{"sort(a)", "[12345678901234567891, 3], 0", nil, "[3,12345678901234567891]"},
		{"max(a, 1..3)", "[12345678901234567891], 0", nil, "12345678901234567891"},
		{"duration('1h') * a", "3000000, 0", nil, "!292 years"},
		{"sum(a)", `"many", 0`, nil, "!invalid operation"},
		{"[a] == [1.5] and {k: a} == {k: b} and [a] != ['1.50']", "1.50, 1.500", decimals, "true"},
		{"a in 1..5 and b not in 1..5", "5.0, 2.5", decimals, "true"},

		// The differences from standard SQL that are not in package dialect.
		{"a == nil and b != nil and a != b and a == a", "null, 0", nil, "true"},
		{"b == nil", "1", nil, "true"},
		{"a < 1", "null, 0", nil, "!invalid operation"},
		{"a + 1", "null, 0", nil, "!invalid operation"},
		{"a and b", "null, false", nil, "!bool"},
		{"not a", "null, 0", nil, "!bool"},
		{"a ? 1 : 2", `"true", 0`, nil, "!bool"},
		{"a or b", "false, 5", nil, "5"},
		{"a or false", "null, 0", nil, "null"},
		{"a startsWith 'x' or a matches 'x'", "null, 0", nil, "false"},
		{"a contains '1'", "1, 0", nil, "!not string"},
		{"a in ['', 'n/a'] and a not in [1]", "null, 0", nil, "true"},
		{"a in ['200']", "200, 0", nil, "!a string is expected"},
		{"a / b > 5", "1, 0", nil, "true"},
		{"a % b", "1, 0", nil, "!division by zero"},
		{"a % b", "5.5, 2", nil, "1.5"},

		// What the library computes.
		{"a?.x.y ?? b.x.y", `null, {"x": {"y": 1000}}`, nil, "1000"},
		{"a.x", "null, 0", nil, "!cannot fetch x"},
		{"a | filter(# > b) | map(# * 1000 + #index)", "[1, 2, 3], 1", nil, "[2000,3001]"},
		{"groupBy(a, # % 2)[0] ?? 'none'", "[1], 0", nil, `"none"`},
		{"{n: len($env), b: $env['b']}", "1, 2", nil, `{"b":2,"n":2}`},
		{"split(upper($env['a']), ',')[b:]", `"x,y", 1`, nil, `["Y"]`},
		{"date(a).AddDate(0, -1, b + 1).In(timezone('UTC')).Format('01-02')", `"2026-03-01", 1`, nil, `"02-03"`},
		{"sum([duration(a), duration(b)])", `"1h", "30m"`, nil, `"1h30m0s"`},
		{"map(1..a, 1..a)", "2000, 0", nil, "!memory budget"},
	} {
		fields := gstorm.Fields{"a", "b"}
		tuple := func() *gstorm.Tuple {
			return &gstorm.Tuple{Source: &gstorm.Source{Fields: fields, Types: c.types}, JSON: []byte("[" + c.values + "]")}
		}
		var result any
		for _, text := range []string{c.text, "map([0], (" + c.text + "))[0]"} { // a closure does not change the meaning
			e, err := expression.Compile(text, []gstorm.Fields{fields})
			if err != nil {
				t.Fatal(err)
			}
			result, err = (&expression.Row{Tuple: tuple()}).Value(e)
			got, _ := json.Marshal(result)
			part, fails := strings.CutPrefix(c.want, "!")
			if fails != (err != nil) || fails && !strings.Contains(err.Error(), part) || !fails && string(got) != c.want {
				t.Errorf("%s for %s with %v is %s, %v; want %s", text, c.values, c.types, got, err, c.want)
			}
		}
		if _, isCondition := result.(bool); isCondition {
			condition, _ := expression.Condition(c.text, []gstorm.Fields{fields})
			if holds, err := condition.True(tuple()); err != nil || fmt.Sprint(holds) != c.want {
				t.Errorf("the condition %s for %s is %v, %v", c.text, c.values, holds, err)
			}
		}
	}
}

func TestFunctionsOfTextsTakeLargeFields(t *testing.T) {
	fields := gstorm.Fields{"a"}
	large := strings.Repeat("x,", 2_000_000)
	for text, want := range map[string]int{
		"split(a, ',')": 2_000_001, "splitAfter(a, ',')": 2_000_001, "replace(a, ',', ', ')": 6_000_000, "join([a, a])": 8_000_000,
		"string([a])": 4_000_002, "toJSON([a])": 4_000_008, "toBase64(a)": 5_333_336,
	} {
		for _, text := range []string{"len(" + text + ")", "map([0], len(" + text + "))[0]"} {
			e, err := expression.Compile(text, []gstorm.Fields{fields})
			if err != nil {
				t.Fatal(err)
			}
			got, err := (&expression.Row{Tuple: &gstorm.Tuple{Source: &gstorm.Source{Fields: fields}, Values: []any{large}}}).Value(e)
			if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s is %v, %v; want %d", text, got, err, want)
			}
		}
	}
}
