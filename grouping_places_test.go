package gstorm

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/generated"
)

// groupingPlaces are the files that need something for each grouping, with what they must contain. TestEveryGroupingIsRouted, in
// host/route, looks for the routing.
var groupingPlaces = []struct {
	file  string
	needs func(g groupingDefinition) string // "": nothing
}{
	{"host/route/doc.go", func(g groupingDefinition) string { return string(g.name) + ":" }},
	{"adapters/ruby/lib/gstorm/describe/input.rb", func(g groupingDefinition) string {
		if g.fields {
			return string(g.name) // in BY_FIELDS; all others are taken as they are written
		}
		return ""
	}},
	{"adapters/python/lib/gostorm/grouping.py", func(g groupingDefinition) string {
		if g.fields {
			return fmt.Sprintf("cls(%q, ", g.name)
		}
		return fmt.Sprintf("Grouping(%q)", g.name)
	}},
	{"adapters/javascript/lib/describe/definition.js", func(g groupingDefinition) string { return fmt.Sprintf("(from, '%s', stream", g.name) }},
	{"adapters/javascript/lib/index.d.ts", func(g groupingDefinition) string { return "  " + camelCase(g.name) + "(from: Source, " }},
	{"spec/behaviours/05_topology.yaml", func(g groupingDefinition) string { return fmt.Sprintf(`"grouping":%q`, g.name) }},
}

// TestEveryGroupingHasItsPlaces names the files that a new grouping is missing in.
func TestEveryGroupingHasItsPlaces(t *testing.T) {
	for _, place := range groupingPlaces {
		text := generated.Read(t, place.file)
		for _, g := range groupings {
			if !strings.Contains(text, place.needs(g)) {
				t.Errorf("%s lacks the grouping %s: expected %s", place.file, g.name, place.needs(g))
			}
		}
	}
	for _, g := range groupings {
		if g.constant == "" || g.receives == "" || g.storm == "" {
			t.Errorf("grouping.go: the entry for %s is not complete", g.name)
		}
	}
}

func camelCase(g Grouping) string {
	return regexp.MustCompile(`_.`).ReplaceAllStringFunc(string(g), func(s string) string { return strings.ToUpper(s[1:]) })
}

// TestMakeDocsGroupings writes the table of all groupings, with their form in each language.
func TestMakeDocsGroupings(t *testing.T) {
	var table strings.Builder
	table.WriteString("\n| grouping | receives a tuple | Ruby | Python | JavaScript | Go | YAML |\n|---|---|---|---|---|---|---|\n")
	for _, g := range groupings {
		ruby, python, javascript, args := ":"+string(g.name), "Grouping."+strings.ToUpper(string(g.name)), "."+camelCase(g.name)+"(a)", ""
		if g.fields {
			ruby, python, javascript, args = string(g.name)+": :x", "Grouping."+string(g.name)+`("x")`, "."+camelCase(g.name)+"(a, 'x')", ", args: [x]"
		}
		fmt.Fprintf(&table, "| %s | %s | `from A, %s` | `{a: %s}` | `%s` | `gstorm.%s` | `{type: %s%s}` |\n",
			g.name, g.receives, ruby, python, javascript, g.constant, strings.ToUpper(string(g.name)), args)
	}
	table.WriteByte('\n')
	generated.Part(t, "docs/concepts/topologies.md", "groupings", table.String())
}

// TestMakeDocsGroupingSchema writes the groupings into the schema of a topology.
func TestMakeDocsGroupingSchema(t *testing.T) {
	const path = "spec/topology.schema.json"
	description, names := "Which tasks of the bolt receive a tuple.", []string{}
	for _, g := range groupings {
		description += " " + string(g.name) + ": " + g.receives + "."
		names = append(names, fmt.Sprintf("%q", g.name))
	}
	quoted, err := json.Marshal(description)
	if err != nil {
		t.Fatal(err)
	}
	text := generated.Read(t, path)
	place := regexp.MustCompile(`("grouping": \{\n +"description": ).*(,\n +"type": "string",\n +"examples": \[).*(\]\n)`)
	if !place.MatchString(text) {
		t.Fatalf("%s has no place for the groupings", path)
	}
	generated.File(t, path, place.ReplaceAllString(text, "${1}"+string(quoted)+"${2}"+strings.Join(names, ", ")+"${3}"))
}
