package settings

import (
	"cmp"
	"fmt"
	"strings"
)

// Sample returns a config file with all settings and their meanings, for the first of three agents of a secured cluster.
func Sample() string {
	var b strings.Builder
	b.WriteString(`# Settings of a gstorm agent, for gstorm agent --config FILE. The values are for the first agent of the cluster of three in
# docs/operate/security.md; the others differ in bind. Each setting is also a flag and an environment variable: flags override
# variables, which override this file. Relative paths start at the agent's working directory. The agent reads settings marked
# SIGHUP again when it gets that signal (systemctl reload gstorm-agent); the others need a restart.
`)
	for _, s := range table {
		if s.Name == config {
			continue
		}
		usage := strings.ReplaceAll(strings.ReplaceAll(s.Usage, "`", ""), "\n", " ")
		b.WriteString("\n" + comment(strings.ToUpper(usage[:1])+usage[1:]+"."))
		flag := s.Flag()
		if s.Value != "" {
			flag += " " + s.Value
		}
		fmt.Fprintf(&b, "# %s, %s", flag, s.Variable())
		if s.live {
			b.WriteString(", SIGHUP")
		}
		b.WriteString("\n")
		value := s.sample
		if value == "" {
			b.WriteString("# ")
			value = cmp.Or(s.Default, s.example, "true")
		}
		fmt.Fprintf(&b, "%s: %s\n", s.Name, value)
	}
	return b.String()
}

// width is the maximum width of a comment.
const width = 120

// comment formats a text as comment lines.
func comment(text string) string {
	var b strings.Builder
	line := "#"
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > width {
			b.WriteString(line + "\n")
			line = "#"
		}
		line += " " + word
	}
	return b.String() + line + "\n"
}
