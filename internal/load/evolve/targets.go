package evolve

import (
	"path"
	"regexp"
	"strings"
)

// targetOption matches the beginning of an option in part.Target.
var targetOption = regexp.MustCompile(`(?:^| )(` + strings.Join(targetOptions, "|") + `)=`)

// mayShareTarget reports whether two parts can write to one place, because only addresses, directories or schemas tell their targets apart.
func mayShareTarget(a, b *part) bool {
	return a.Target == b.Target || a.Class == b.Class && targetName(a.Target) == targetName(b.Target)
}

// targetName returns what has only one spelling of a part.Target.
func targetName(target string) string {
	values := targetOption.Split(target, -1)
	var words []string
	for i, option := range targetOption.FindAllStringSubmatch(target, -1) {
		switch value := values[i+1]; option[1] {
		case "url", "brokers":
		case "path":
			words = append(words, path.Base(value))
		case "table":
			words = append(words, strings.ToLower(strings.Trim(value[strings.LastIndex(value, ".")+1:], "\"`")))
		default:
			words = append(words, value)
		}
	}
	return strings.Join(words, " ")
}
