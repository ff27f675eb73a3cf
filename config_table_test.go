package gstorm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/generated"
)

// TestEveryConfigurationKeyHasItsPlaces names what is missing for a key: an entry in the table, or code that reads it.
func TestEveryConfigurationKeyHasItsPlaces(t *testing.T) {
	source := sourceOfAll(t)
	constants := keyConstants(t)
	for constant, key := range constants {
		if configKeys[key] == nil {
			t.Errorf("config_table.go has no entry for %s (%s)", constant, key)
		}
		if key != TopologyName && !regexp.MustCompile(`gstorm\.`+constant+`\b`).Match(source) && !slices.Contains(readHere, constant) {
			t.Errorf("nothing reads %s (%s)", constant, key)
		}
	}
	entries := 0
	for _, section := range keySections {
		for _, k := range section.keys {
			entries++
			if k.meaning == "" || strings.HasSuffix(k.meaning, ".") || k.takes.expected == "" {
				t.Errorf("config_table.go: the entry for %s is not complete", k.name)
			}
			if k.defaultValue != nil && !k.takes.fit(Config{k.name: k.defaultValue}, k.name) {
				t.Errorf("config_table.go: the default of %s is %v, expected %s", k.name, k.defaultValue, k.takes.expected)
			}
		}
	}
	if entries != len(constants) || entries != len(configKeys) {
		t.Errorf("%d entries for %d constants and %d keys: config_table.go has a key twice or without a constant", entries, len(constants), len(configKeys))
	}
}

// readHere are the constants whose keys only package gstorm reads.
var readHere = []string{"Windows", "RestartAfter", "Serializer", "TopologySerializer", "TopologyEnvironment"}

// keyConstants returns the constants of config_keys.go that are keys, by their names.
func keyConstants(t *testing.T) map[string]string {
	file, err := parser.ParseFile(token.NewFileSet(), "config_keys.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
				all[spec.Names[0].Name], _ = strconv.Unquote(literal.Value)
			}
		}
		return true
	})
	return all
}

// sourceOfAll returns the source of all packages below the root, without tests and examples.
func sourceOfAll(t *testing.T) []byte {
	var all bytes.Buffer
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{"testdata", "examples", "node_modules", "bin", ".git"}, d.Name()) {
			return filepath.SkipDir
		}
		if d.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || filepath.Dir(path) == "." {
			return nil
		}
		text, err := os.ReadFile(path)
		all.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.Bytes()
}

// fromRoot converts the links of the table, which start at the root of the repository, into links from the page.
var fromRoot = strings.NewReplacer("](docs/", "](../", "](spec/", "](../../spec/")

func TestMakeDocsConfigPage(t *testing.T) {
	var page strings.Builder
	for _, section := range keySections {
		fmt.Fprintf(&page, "\n## %s\n\n", section.title)
		if section.about != "" {
			page.WriteString(section.about + "\n\n")
		}
		page.WriteString("| key | value | default | description |\n|---|---|---|---|\n")
		for _, k := range section.keys {
			meaning := k.meaning
			if k.topologyOnly {
				meaning += " (*topology only*)"
			}
			fmt.Fprintf(&page, "| `%s` | %s |%s | %s |\n", k.name, k.takes.expected, k.shownDefault(), meaning)
		}
	}
	page.WriteByte('\n')
	generated.Part(t, "docs/reference/configuration.md", "keys", fromRoot.Replace(page.String()))
}

// shownDefault returns the text of the default's cell: its value, or what it means that there is none.
func (k *configKey) shownDefault() string {
	switch {
	case k.defaultValue != nil:
		return fmt.Sprintf(" %v", k.defaultValue)
	case k.unset != "":
		return " " + k.unset
	}
	return ""
}

// TestMakeDocsConfigSchema writes the keys into the schema of a topology. The schema only describes them: a description may have
// wrong values, which Validate reports.
func TestMakeDocsConfigSchema(t *testing.T) {
	const path = "spec/topology.schema.json"
	text := generated.Read(t, path)
	place := regexp.MustCompile(`(?s)(\n {4}"config": \{\n.*?\n {6}"properties": )\{.*?\n {6}\}`)
	if !place.MatchString(text) {
		t.Fatalf("%s has no place for the keys", path)
	}
	link := regexp.MustCompile(`\[(.*?)\]\(.*?\)`)
	var keys bytes.Buffer
	for _, section := range keySections {
		for _, k := range section.keys {
			property := struct {
				Description string `json:"description"`
				Default     any    `json:"default,omitempty"`
			}{link.ReplaceAllString(k.meaning, "$1") + ". Expected: " + k.takes.expected + ".", k.defaultValue}
			fmt.Fprintf(&keys, ",\n        %q: ", k.name)
			e := json.NewEncoder(&keys)
			e.SetEscapeHTML(false)
			if err := e.Encode(property); err != nil {
				t.Fatal(err)
			}
			keys.Truncate(keys.Len() - 1) // the end of the line
		}
	}
	generated.File(t, path, place.ReplaceAllStringFunc(text, func(old string) string {
		return place.FindStringSubmatch(old)[1] + "{" + strings.TrimPrefix(keys.String(), ",") + "\n      }"
	}))
}
