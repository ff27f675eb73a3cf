package builtin

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/testkit/generated"
)

const reference = "../../docs/reference"

// directoryOf returns the directory of a component's page. Only components that stand in for Storm's classes have capitals.
func directoryOf(d *catalog.Definition) string {
	if d.Name != strings.ToLower(d.Name) {
		return "storm"
	}
	return string(d.Kind) + "s"
}

// TestMakeDocsBuiltins writes a page for each component, and the index of these pages.
func TestMakeDocsBuiltins(t *testing.T) {
	var index strings.Builder
	for _, section := range []struct{ directory, title string }{{"spouts", "Spouts"}, {"bolts", "Bolts"}, {"storm", "Storm's test components"}} {
		fmt.Fprintf(&index, "\n## %s\n\n| name | description |\n|---|---|\n", section.title)
		pages := map[string]string{}
		for _, d := range whole() {
			if directoryOf(&d) == section.directory {
				pages[d.Name+".md"] = Markdown(&d)
				fmt.Fprintf(&index, "| [`%s`](%s/%[1]s.md) | %[3]s |\n", d.Name, section.directory, cell(d.Doc))
			}
		}
		onlyPages(t, filepath.Join(reference, section.directory), pages)
	}
	generated.Part(t, reference+"/builtins.md", "components", strings.ReplaceAll(index.String(), "](docs/", "](../")+"\n")
}

// onlyPages fails the test unless the directory has exactly these pages. In make docs it writes them and removes all others.
func onlyPages(t *testing.T, directory string, pages map[string]string) {
	t.Helper()
	for name, page := range pages {
		generated.File(t, filepath.Join(directory, name), page)
	}
	entries, err := os.ReadDir(directory)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if _, wanted := pages[entry.Name()]; wanted {
			continue
		}
		path := filepath.Join(directory, entry.Name())
		if os.Getenv("UPDATE_DOCS") == "" {
			t.Errorf("%s describes no built-in component, run: make docs", path)
		} else if err := os.Remove(path); err != nil {
			t.Error(err)
		}
	}
}
