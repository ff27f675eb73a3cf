package value

import (
	"cmp"
	"regexp"
	"strings"
)

// intervalPart matches a number with its unit, or a part such as 01:30:00.
var intervalPart = regexp.MustCompile(`^[\s,]*(?:([+-]?\d+:[\d:.]+)|([+-]?(?:\d+\.?\d*|\.\d+))\s*([A-Z]+))`)

// looseSigns joins signs to their numbers, as in '1 month - 1 day'.
var looseSigns = strings.NewReplacer("- ", "-", "+ ", "+")

// shortUnits has the abbreviations that only the text of an interval can have.
var shortUnits = map[string]string{"M": "MINUTE", "HR": "HOUR", "HRS": "HOUR", "W": "WEEK", "Y": "YEAR", "YR": "YEAR", "YRS": "YEAR", "US": "MICROSECOND"}

// longestInterval limits the text of an interval, whose words need more memory than it.
const longestInterval = 1000

// hasUnits reports whether words are pairs that end with a unit.
func hasUnits(words []string) bool {
	for i := 1; i < len(words); i += 2 {
		if _, known := Unit(words[i]); !known {
			return false
		}
	}
	return len(words) > 0 && len(words)%2 == 0
}

// postgresWords returns the numbers and units of an interval such as '1d 2 hrs ago', or nil.
func postgresWords(text string) (words []string) {
	rest, ago := strings.CutSuffix(strings.ToUpper(looseSigns.Replace(strings.Trim(text, "@ "))), " AGO")
	for rest != "" {
		part := intervalPart.FindStringSubmatch(rest)
		switch {
		case part == nil:
			return nil
		case clockInterval.MatchString(part[1]):
			words = clockWords(append(words, part[1]))
		default:
			unit := cmp.Or(shortUnits[part[3]], part[3])
			if _, known := Unit(unit); !known {
				return nil
			}
			words = append(words, strings.TrimPrefix(part[2], "+"), unit)
		}
		rest = rest[len(part[0]):]
	}
	for i := 0; ago && i < len(words); i += 2 {
		words[i] = strings.TrimPrefix("-"+words[i], "--")
	}
	return words
}

var (
	// arrayElement matches an element of PostgreSQL's text of an array, and what ends it.
	arrayElement = regexp.MustCompile(`(?s)^\s*(?:"((?:\\.|[^"\\])*)"|([^"{},\\\s][^"{},\\]*?))\s*(?:,|\}$)`)
	backslashed  = regexp.MustCompile(`(?s)\\(.)`)
)

// ParseArray returns the strings and nulls of an array with one dimension, as PostgreSQL writes it: {a,"b c",NULL}.
func ParseArray(text string) (_ []any, ok bool) {
	rest, opens := strings.CutPrefix(strings.TrimSpace(text), "{")
	if !opens || !strings.HasSuffix(rest, "}") {
		return nil, false
	}
	list := []any{}
	if strings.TrimSpace(rest) == "}" {
		return list, true
	}
	for rest != "" {
		element := arrayElement.FindStringSubmatch(rest)
		switch {
		case element == nil:
			return nil, false
		case strings.EqualFold(element[2], "NULL"):
			list = append(list, nil)
		default:
			list = append(list, backslashed.ReplaceAllString(element[1], "$1")+element[2])
		}
		rest = rest[len(element[0]):]
	}
	return list, true
}
