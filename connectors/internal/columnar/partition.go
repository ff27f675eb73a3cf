package columnar

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

const (
	// nullPartition is Hive's name for the value null.
	nullPartition = "__HIVE_DEFAULT_PARTITION__"
	// longestName is the most bytes that file systems allow in the name of a directory.
	longestName = 255
)

// units are the layouts of the partitions by time.
var units = map[string]string{"year": "2006", "month": "2006-01", "day": "2006-01-02", "hour": "15"}

// appendEscaped appends a name or value of a partition. Readers undo the escapes as those of a URL.
func appendEscaped(dst []byte, text string) []byte {
	for _, c := range []byte(text) {
		if c < ' ' || c == 0x7f || strings.IndexByte(`"#%'*/:=?\{[]^<>|+`, c) >= 0 {
			dst = fmt.Appendf(dst, "%%%02X", c)
		} else {
			dst = append(dst, c)
		}
	}
	return dst
}

// partitionsOf returns the names and values of the directories of a path that have the form name=value, the innermost first.
func partitionsOf(path string) (names []string, values []any) {
	parts := strings.Split(path, "/")
	for i := len(parts) - 2; i >= 0; i-- {
		name, text, is := strings.Cut(parts[i], "=")
		if !is || name == "" {
			continue
		}
		var v any
		if text != nullPartition {
			v = unescaped(text)
		}
		names, values = append(names, unescaped(name)), append(values, v)
	}
	return names, values
}

func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		text = plain
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// SamePartition reports whether two paths with slashes have the same directories of the form name=value.
func SamePartition(a, b string) bool {
	namesOfA, valuesOfA := partitionsOf(a)
	namesOfB, valuesOfB := partitionsOf(b)
	return slices.Equal(namesOfA, namesOfB) && slices.Equal(valuesOfA, valuesOfB)
}

// Hidden reports whether a name is that of a writer's own files, such as _SUCCESS. A partition's column may begin like one.
func Hidden(name string) bool {
	return (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_")) && !strings.Contains(name, "=")
}
