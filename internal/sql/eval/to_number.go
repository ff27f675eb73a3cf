package eval

import (
	"regexp"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

var (
	// readTemplate matches a format of TO_NUMBER. Its groups are the places before and after the point.
	readTemplate = regexp.MustCompile(`(?i)^(?:FM|MI|[SL$ ])*([90,G]*)(?:[.D]([90]*))?(?:MI|PR|[SL$% ])*$`)
	// writtenNumber matches a number among signs and currency symbols, with the same groups.
	writtenNumber = regexp.MustCompile(`^[-+<\p{Sc} ]*([\d,]*)(?:\.(\d*))?[-+>%\p{Sc} ]*$`)
)

// toNumber computes TO_NUMBER. As in PostgreSQL it drops the decimals that the format lacks, but it fails where that would drop other characters.
func toNumber(a []any) any {
	text := a[0].(string)
	places, digits := readTemplate.FindStringSubmatch(a[1].(string)), writtenNumber.FindStringSubmatch(text)
	if places == nil {
		value.Fail("the format %s is not supported: write one such as 'L9,999.99'", value.Show(a[1]))
	}
	if digits == nil || !strings.ContainsAny(text, "0123456789") || len(digits[1]) > len(places[1]) {
		value.Fail("%s is no number of the format %s", value.Show(text), value.Show(a[1]))
	}
	number := "0" + strings.ReplaceAll(digits[1], ",", "") + "." + digits[2][:min(len(digits[2]), len(places[2]))]
	if strings.ContainsAny(text, "-<") {
		number = "-" + number
	}
	return castTo(value.Exact)(strings.TrimSuffix(number, "."))
}
