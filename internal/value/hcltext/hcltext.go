// Package hcltext writes strings into Nomad's job files, in which they would otherwise be evaluated.
package hcltext

import (
	"fmt"
	"strings"
	"unicode"
)

var sequences = strings.NewReplacer("${", "$${", "%{", "%%{")

// Escape returns the content of a string or heredoc whose value is text. HCL finds no interpolation or directive in it.
func Escape(text string) string { return sequences.Replace(text) }

// Config is Escape for the config block of a task, which Nomad evaluates twice: when it parses the job, and on the client.
func Config(text string) string { return Escape(Escape(text)) }

// Template returns the content of a heredoc for the data of a template block, which Nomad renders as text.
func Template(text string) string { return Escape(strings.ReplaceAll(text, "{{", `{{"{{"}}`)) }

// Quote returns content in double quotes. Its interpolations are kept, so the caller escapes the parts that are plain text.
func Quote(content string) string {
	quoted := []byte{'"'}
	for _, r := range content {
		switch {
		case r == '"' || r == '\\':
			quoted = append(quoted, '\\', byte(r))
		case unicode.IsControl(r):
			quoted = fmt.Appendf(quoted, `\u%04x`, r)
		default:
			quoted = append(quoted, string(r)...)
		}
	}
	return string(append(quoted, '"'))
}
