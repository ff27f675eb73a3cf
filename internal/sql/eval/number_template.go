package eval

import (
	"regexp"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// numberTemplate is a format of PostgreSQL, such as FM$9,990.00.
type numberTemplate struct {
	before, after     string // text
	whole, fraction   string // 9, 0 and commas
	point             bool
	leading, trailing string // S, MI or PR
	compact           bool   // FM
}

var numberFormat = regexp.MustCompile(strings.ReplaceAll(`(?i)^(FM)?#(FM)?(S|MI)?([90][90,G]*)?([.D][90]*)?(S|MI|PR)?#(FM)?$`, "#", `((?:"[^"]*"|[^\w.,"])*)`))

func isNumberTemplate(format string) bool {
	bare := strings.ToUpper(quotedText.ReplaceAllString(format, ""))
	return strings.ContainsAny(bare, "90") && !strings.ContainsAny(bare, "YH:") && !strings.Contains(bare, "MM") && !strings.Contains(bare, "DD")
}

func newNumberTemplate(format string) numberTemplate {
	m := numberFormat.FindStringSubmatch(format)
	if m == nil || !strings.ContainsAny(m[5]+m[6], "90") || m[4] != "" && m[7] != "" || len(m[6]) > value.MostDigits {
		value.Fail("the format %s is not supported for a number: it has 9, 0, commas, a point, FM, S, MI and PR, as in 'FM9,990.00'", value.Show(format))
	}
	return numberTemplate{
		before: strings.ReplaceAll(m[2], `"`, ""), after: strings.ReplaceAll(m[8], `"`, ""),
		whole: strings.ReplaceAll(strings.ToUpper(m[5]), "G", ","), fraction: strings.TrimLeft(m[6], ".Dd"), point: m[6] != "",
		leading: strings.ToUpper(m[4]), trailing: strings.ToUpper(m[7]), compact: m[1]+m[3]+m[9] != "",
	}
}

func (f numberTemplate) format(n *value.Decimal) string {
	n = value.Round(n, int64(len(f.fraction)), apd.RoundHalfUp)
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(n.Text('f'), "-"), ".")
	places := strings.ReplaceAll(f.whole, ",", "")
	if f.compact {
		fraction = fraction[:max(len(strings.TrimRight(fraction, "0")), strings.LastIndex(f.fraction, "0")+1)]
	}
	if whole == "0" && (fraction != "" || places == "") {
		whole = ""
	}
	if len(whole) > len(places) {
		whole, fraction = strings.Repeat("#", len(places)), strings.Repeat("#", len(f.fraction))
	}
	whole = strings.Repeat("0", max(len(strings.TrimLeft(places, "9"))-len(whole), 0)) + whole
	grouped, unused := []byte(f.whole), len(f.whole)
	for ; whole != ""; unused-- {
		if grouped[unused-1] != ',' {
			grouped[unused-1], whole = whole[len(whole)-1], whole[:len(whole)-1]
		}
	}
	digits := string(grouped[unused:])
	if f.point && f.fraction != "" {
		digits += "." + fraction
	}
	text := f.signed(strings.Repeat(" ", unused), digits, n.Negative)
	if f.compact {
		text = strings.TrimSpace(strings.ReplaceAll(text, " ", ""))
	}
	return f.before + text + f.after
}

func (f numberTemplate) signed(padding, digits string, negative bool) string {
	sign := " "
	if negative {
		sign = "-"
	} else if f.leading+f.trailing == "S" {
		sign = "+"
	}
	switch {
	case f.trailing == "PR" && negative:
		return padding + "<" + digits + ">"
	case f.trailing == "PR":
		return padding + " " + digits + " "
	case f.trailing != "":
		return padding + digits + sign
	case f.leading == "MI":
		return sign + padding + digits
	}
	return padding + sign + digits
}
