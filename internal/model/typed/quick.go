package typed

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Most values are canonical already, or nearly. These functions find that out without parsing a decimal or formatting a time.

// isCanonicalValue reports whether Convert would return a value as it is. It may say no to one that is.
func isCanonicalValue(v any, to *value.Type, form Form) bool {
	switch v := v.(type) {
	case nil:
		return true
	case string:
		return isCanonicalString(v, to, form)
	case json.Number:
		return isCanonicalNumber(string(v), to, form)
	case int64:
		return to.Kind == value.Integer && cmp.Or(to.Precision, 64) == 64
	}
	return false
}

// quickDecimal converts a decimal that has the right digits, but is a string instead of a number or the reverse.
func quickDecimal(v any, to *value.Type, form Form) (converted any, ok bool) {
	if to.Kind != value.Exact {
		return nil, false
	}
	if text, is := v.(string); is && form.Builtin && isCanonicalDecimal(text, to, form) {
		return json.Number(text), true
	}
	if number, is := v.(json.Number); is && !form.Builtin && isCanonicalDecimal(string(number), to, form) {
		return string(number), true
	}
	return nil, false
}

// isCanonicalString is isCanonicalValue for a string.
func isCanonicalString(text string, to *value.Type, form Form) bool {
	switch to.Kind {
	case value.Text:
		return true
	case value.Exact:
		return !form.Builtin && isCanonicalDecimal(text, to, form)
	case value.TimestampKind:
		seconds, fraction, zone, ok := quickTimestamp(text, to, form)
		return ok && len(seconds)+len(fraction)+len(zone) == len(text) && strings.HasSuffix(text, zone)
	}
	return false
}

// isCanonicalDecimal reports whether the digits of a decimal need no change. It may say no to some that need none.
func isCanonicalDecimal(text string, to *value.Type, form Form) bool {
	unsigned := strings.TrimPrefix(text, "-")
	whole, fraction, hasPoint := strings.Cut(unsigned, ".")
	switch {
	case !isDigits(whole) || hasPoint && !isDigits(fraction) || whole[0] == '0' && len(whole) > 1 || len(unsigned) > value.MostDigits:
		return false
	case whole == "0" && len(unsigned) < len(text): // it may be zero
		return false
	case to.Precision > 0 && (len(fraction) > to.Scale || len(whole) > to.Precision-to.Scale):
		return false
	case form.trims(to):
		return !strings.HasSuffix(fraction, "0")
	}
	return to.Precision == 0 || len(fraction) == to.Scale
}

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != ""
}

// isCanonicalNumber is isCanonicalValue for the text of a number in JSON.
func isCanonicalNumber(text string, to *value.Type, form Form) bool {
	switch to.Kind {
	case value.Integer:
		_, err := strconv.ParseInt(text, 10, cmp.Or(to.Precision, 64))
		return err == nil && text != "-0"
	case value.Exact:
		return form.Builtin && isCanonicalDecimal(text, to, form)
	case value.Double:
		return len(text) < 30 && strings.Contains(text, ".") && !strings.ContainsAny(text, "eE")
	}
	return false
}

// quickTimestamp is the fast path for times in RFC 3339. It returns their canonical form in three parts, so that the usual ones need no
// memory. ok is false for all other spellings.
func quickTimestamp(text string, to *value.Type, form Form) (seconds, fraction, zone string, ok bool) {
	const end, mostDigits = len(time.DateTime), len(".999999")
	t, zoned, valid := eventtime.ISO(text)
	if !valid || text[10] != 'T' || to.Precision > 0 || t.Unix() <= firstDay || t.Unix() >= lastDay {
		return "", "", "", false
	}
	fraction, zone = text[end:], "Z"
	if zoned {
		at := strings.LastIndexAny(fraction, "Z+-")
		fraction, zone = fraction[:at], fraction[at:]
	}
	if zone == "+00:00" || zone == "-00:00" {
		zone = "Z"
	}
	fraction = strings.TrimSuffix(strings.TrimRight(fraction[:min(len(fraction), mostDigits)], "0"), ".")
	return text[:end], fraction, zone, zone == "Z" || !form.inUTC()
}

// The second day of the year 1 and the last one of 9999, in seconds since 1970. Between them a time is valid with any offset.
const firstDay, lastDay = -62135510400, 253402214400
