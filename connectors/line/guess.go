package line

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// numeral matches numbers without signs between thousands. Its groups are the digits and their decimal sign.
	numeral = regexp.MustCompile(`^-?((?:0|[1-9][0-9]*)?(?:([.,])[0-9]+)?)(?:[eE][-+]?[0-9]+)?$`)
	// grouped matches numbers with signs between thousands. Its groups are the last of these signs, and the decimal sign.
	grouped = regexp.MustCompile(`^-?[1-9][0-9]{0,2}(?:([.,' \x{A0}\x{202F}\x{2019}])[0-9]{3})+(?:([.,])[0-9]+)?$`)
)

// longestNumber is the most digits of a guessed integer, which is what DECIMAL has in most databases.
const longestNumber = 38

// isCode reports whether a cell is an id that would pass for a number and be changed: 007, 12E3, or too many digits.
func isCode(cell string) bool {
	if at := strings.IndexAny(cell, "eE"); at > 0 && at < len(cell)-1 {
		return isDigits(cell[:at]) && isDigits(cell[at+1:])
	}
	return len(cell) > 1 && (cell[0] == '0' || len(cell) > longestNumber) && isDigits(cell)
}

// isNumeral reports whether a cell is a number without signs between thousands, and returns its decimal sign.
func isNumeral(cell string) (sign string, ok bool) {
	m := numeral.FindStringSubmatch(cell)
	if m == nil || m[1] == "" || isCode(cell) {
		return "", false
	}
	return m[2], true
}

// guessNumber is the conversion of the option guess. decimal is as for parseNumber.
func guessNumber(cell, decimal string) (any, error) {
	plain := isDigits(strings.Replace(cell, ".", "", 1)) && cell[0] != '0' && len(cell) <= longestNumber && cell[len(cell)-1] != '.' // spares most cells the regexps
	if !plain {
		if _, ok := isNumeral(cell); !ok && (!grouped.MatchString(cell) || decimal == "" && shownDecimal(cell) == "") {
			return strings.Clone(cell), nil
		}
	}
	n, err := parseNumber(cell, decimal)
	if err != nil && (decimal != "" || decimalSign(strings.TrimPrefix(cell, "-")) != "") { // otherwise it can mean two numbers
		return strings.Clone(cell), nil
	}
	return n, err
}

// shownDecimal returns the decimal sign that a cell shows, or "". Addresses such as 192.168.100.101 and numbers of telephones show none.
func shownDecimal(cell string) string {
	if sign, ok := isNumeral(cell); ok {
		if sign == "" || decimalSign(strings.TrimPrefix(cell, "-")) == "" {
			return ""
		}
		return sign
	}
	switch m := grouped.FindStringSubmatch(cell); {
	case m == nil, m[1] == m[2]:
		return ""
	case m[2] != "":
		return m[2]
	case m[1] == ",":
		return "."
	case m[1] == "." && strings.Count(cell, ".") == 2:
		return ","
	}
	return ""
}

// blanks are what people and programs write for a missing number, in lower case.
var blanks = []string{"-", "--", "?", "na", "n/a", "#n/a", "nan", "nil", "none", "null", `\n`}

// hasNumbers reports whether a column is one of numbers with a decimal sign: most of its cells are, and the others don't look like ids.
func hasNumbers(cells []string, decimal string) bool {
	shows := slices.ContainsFunc(cells, func(cell string) bool { return shownDecimal(cell) == decimal })
	numbers, others, ids := 0, 0, 0
	for _, cell := range cells {
		sign, plain := isNumeral(cell)
		_, err := parseNumber(cell, decimal)
		switch {
		case plain && (sign == "" || sign == decimal), shows && err == nil && grouped.MatchString(cell):
			numbers++
		case strings.ContainsAny(cell, "0123456789"):
			others, ids = others+1, ids+1
		case !slices.Contains(blanks, strings.ToLower(cell)):
			others++
		}
	}
	return numbers > others && ids <= 1
}

// hasFraction reports whether a cell is a number with a decimal sign.
func hasFraction(cell string) bool {
	sign, _ := isNumeral(cell)
	return sign != "" || shownDecimal(cell) != ""
}
