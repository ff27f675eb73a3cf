package flux

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// ReadProperties reads a .properties file. Java reads such files as Latin-1, but editors write UTF-8 today. So a file is read as UTF-8,
// with a warning if Java would read another text, and as Latin-1 only if it is not valid UTF-8. The properties are nil after an error.
func ReadProperties(file string, content []byte) (map[string]string, gstorm.Problems) {
	var r report
	text, err := textfile.Decode(file, content)
	if bad := new(textfile.Error); errors.As(err, &bad) {
		var isLatin1 bool
		if text, isLatin1 = textfile.Latin1(content); !isLatin1 {
			r.errorf(gstorm.Position{File: file, Line: bad.Line}, "%s; it is not Latin-1 either, in which Java reads properties: %s", bad.Reason, textfile.Fix)
			return nil, r.problems
		}
	} else if at := strings.IndexFunc(text, func(c rune) bool { return c > unicode.MaxASCII }); at >= 0 {
		c, _ := utf8.DecodeRuneInString(text[at:])
		r.warnf(gstorm.Position{File: file, Line: 1 + strings.Count(text[:at], "\n")},
			"the file is read as UTF-8, but Storm reads it as Latin-1: write %c as %s, which is the same for both", c, escaped(c))
	}
	properties, err := ParseProperties(text)
	if err != nil {
		r.errorf(gstorm.Position{File: file}, "%v", err)
	}
	return properties, r.problems
}

// escaped returns the escape of a character in Java.
func escaped(c rune) string {
	if high, low := utf16.EncodeRune(c); high != unicode.ReplacementChar {
		return fmt.Sprintf(`\u%04X\u%04X`, high, low)
	}
	return fmt.Sprintf(`\u%04X`, c)
}

// ParseProperties reads a text in Java's .properties format: key=value, key: value or key value. Lines with # or ! at the beginning are
// comments. A backslash at the end of a line continues the line. Before a character it is an escape as in Java. An error names the line.
func ParseProperties(text string) (map[string]string, error) {
	properties := map[string]string{}
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i := 0; i < len(lines); i++ {
		first := i + 1
		line := strings.TrimLeft(lines[i], " \t\f")
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		for continued(line) && i+1 < len(lines) {
			i++
			line = line[:len(line)-1] + strings.TrimLeft(lines[i], " \t\f")
		}
		key, value := cutProperty(line)
		key, err := unescape(key)
		if err == nil {
			value, err = unescape(value)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", first, err)
		}
		properties[key] = value
	}
	return properties, nil
}

// continued reports whether the line ends in a backslash that is not itself escaped.
func continued(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// cutProperty splits a line at the first separator that is not escaped.
func cutProperty(line string) (key, value string) {
	end := 0
	for end < len(line) && !strings.ContainsRune("=: \t\f", rune(line[end])) {
		if line[end] == '\\' {
			end++
		}
		end++
	}
	end = min(end, len(line))
	rest := strings.TrimLeft(line[end:], " \t\f")
	if rest != "" && (rest[0] == '=' || rest[0] == ':') {
		rest = strings.TrimLeft(rest[1:], " \t\f")
	}
	return line[:end], rest
}

func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 == len(s) {
			if s[i] != '\\' {
				b.WriteByte(s[i])
			}
			continue
		}
		i++
		switch s[i] {
		case 't':
			b.WriteByte('\t')
		case 'n':
			b.WriteByte('\n')
		case 'r':
			b.WriteByte('\r')
		case 'f':
			b.WriteByte('\f')
		case 'u':
			c, size, err := unicodeEscape(s[i-1:])
			if err != nil {
				return "", err
			}
			b.WriteRune(c)
			i += size - len(`\u`)
		default:
			b.WriteByte(s[i])
		}
	}
	return b.String(), nil
}

// unicodeEscape reads \uXXXX, or two of them for a character beyond U+FFFF. It also returns the length of what it has read.
func unicodeEscape(s string) (c rune, size int, err error) {
	const length = len(`\uXXXX`)
	code := func(s string) (rune, error) {
		n, err := strconv.ParseUint(s[min(len(`\u`), len(s)):min(length, len(s))], 16, 16)
		if err != nil || len(s) < length {
			return 0, errors.New(`\u is not followed by four hexadecimal digits`)
		}
		return rune(n), nil
	}
	if c, err = code(s); err != nil || !utf16.IsSurrogate(c) {
		return c, length, err
	}
	if rest := s[length:]; strings.HasPrefix(rest, `\u`) {
		low, err := code(rest)
		if pair := utf16.DecodeRune(c, low); err != nil || pair != unicode.ReplacementChar {
			return pair, 2 * length, err
		}
	}
	return 0, 0, fmt.Errorf(`%s is half a character: the other half has to follow or come before`, s[:length])
}
