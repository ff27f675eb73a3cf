// Package sourcetext digests a class or function in the text of a file of Ruby, Python or JavaScript, so that a start notices its edit. It is pure.
//
// It goes by indentation and names, and parses no language. The steps of flows are digested by their libraries, which also see captured values.
package sourcetext

import (
	"cmp"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// declaration matches a line that defines a name by a keyword, and assignment one that gives a name a value.
	declaration = regexp.MustCompile(`^\s*(?:(?:export|default|async|private)\s+)*(?:def|class|module|function\*?|const|let|var)\s+(?:self\.|\w+::)*(\w+)`)
	assignment  = regexp.MustCompile(`^\s*(?:(?:module\.)?exports\.)?(\w+)\s*(?::[^=]+)?=[^=~>]`)
	word        = regexp.MustCompile(`\w+`)
)

// definition is a line that defines a name, with the following lines that are indented more.
type definition struct {
	name   string
	indent int
	text   string
}

// Digest returns a digest of the definition of a name, and of the definitions that it mentions and that are not indented more, such as
// constants and helpers. Whitespace and lines with only a comment do not count. It is "" if the text does not define the name.
func Digest(text, name string) string {
	all := definitionsIn(text)
	own := slices.DeleteFunc(slices.Clone(all), func(d definition) bool { return d.name != name })
	if len(own) == 0 {
		return ""
	}
	indent := slices.MinFunc(own, func(a, b definition) int { return cmp.Compare(a.indent, b.indent) }).indent
	byName := map[string][]string{}
	for _, d := range all {
		if d.indent <= indent {
			byName[d.name] = append(byName[d.name], d.text)
		}
	}
	var sum uint32
	for mentioned := []string{name}; len(mentioned) > 0; mentioned = mentioned[1:] {
		for _, text := range byName[mentioned[0]] {
			sum = crc32.Update(sum, crc32.IEEETable, []byte(strings.Join(strings.Fields(text), "")))
			mentioned = append(mentioned, word.FindAllString(text, -1)...)
		}
		delete(byName, mentioned[0])
	}
	return strconv.FormatUint(uint64(sum), 16)
}

func definitionsIn(text string) (all []definition) {
	lines := slices.DeleteFunc(strings.Split(text, "\n"), isBlankOrComment)
	for i, line := range lines {
		found := declaration.FindStringSubmatch(line)
		if found == nil {
			found = assignment.FindStringSubmatch(line)
		}
		if found == nil {
			continue
		}
		indent, end := indentOf(line), i+1
		for end < len(lines) && (indentOf(lines[end]) > indent || closesParameters(lines[end])) {
			end++
		}
		all = append(all, definition{found[1], indent, strings.Join(lines[i:end], "\n")})
	}
	return all
}

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//")
}

// closesParameters reports whether a line ends a list of parameters that has several lines, so that the body follows.
func closesParameters(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), ")") }

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }
