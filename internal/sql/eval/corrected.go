package eval

import (
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Corrected returns the name of the function that computes a call as PostgreSQL does, or "" if the function of its own name does so for all
// rows. That one keeps its released values, because stored state and the first dialect depend on them: see spec/sql.md.
func Corrected(name string, args []Expr) string {
	if len(args) < 2 && name != "LOG10" {
		return ""
	}
	differs := false
	switch name {
	case "LIKE", "ILIKE":
		pattern, known := constantText(args[1])
		differs = len(args) == 2 && (!known || strings.Contains(pattern, `\`))
	case "DATE_PART":
		part, known := constantText(args[0])
		differs = !known || fractions[partName(part)] != 0
	case "SPLIT_PART":
		separator, _ := constantText(args[1])
		differs = separator == ""
	case "STRING_TO_ARRAY", "LOG10":
		differs = true
	case "-":
		differs = args[0].Type.Kind == value.DateKind && isDateText(args[1]) || args[1].Type.Kind == value.DateKind && isDateText(args[0])
	case "||":
		left, right := args[0].Type, args[1].Type
		label := (left.Kind == value.Text || left.Kind == value.Any) && (args[0].Constant || right.Inner().Kind != value.Text)
		differs = left.Kind == value.Array || right.Kind == value.Array && !label
	}
	if !differs {
		return ""
	}
	return "corrected " + name
}

func corrections() map[string]compiler {
	escaping := func(plain compiler) compiler {
		return func(args []Expr) Expr { return plain(append(Arguments(args, "ss"), Constant(`\`))) }
	}
	return map[string]compiler{
		"corrected LIKE":            escaping(like("")),
		"corrected ILIKE":           escaping(like("(?i)")),
		"corrected DATE_PART":       fractionalPart,
		"corrected STRING_TO_ARRAY": stringToArray,
		"corrected LOG10":           analytic(log10),
		"corrected ||":              extended,
		"corrected -": func(args []Expr) Expr {
			return operator('-')([]Expr{As(args[0], value.DateKind.Type()), As(args[1], value.DateKind.Type())})
		},
		"corrected SPLIT_PART": function("ssi", value.Text, func(a []any) any {
			switch n := a[2].(int64); {
			case a[1] != "":
				return splitPart(a)
			case n == 1 || n == -1:
				return a[0]
			}
			return ""
		}),
	}
}

// constantText returns the value of a constant string.
func constantText(e Expr) (text string, ok bool) {
	if e.Constant && !e.unfolded {
		_ = value.Catch(func() { text, ok = e.Eval(nil).(string) }) // the error comes again with the first row
	}
	return text, ok
}

func isDateText(e Expr) bool {
	text, _ := constantText(e)
	return len(text) == len(time.DateOnly) && value.LooksLikeTime(text)
}
