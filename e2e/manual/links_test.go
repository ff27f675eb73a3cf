package manual

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	link     = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	codeSpan = regexp.MustCompile("`[^`\n]*`")
)

// targets returns where the page's relative links lead: paths from the root of the repository, with their anchors.
func (p page) targets() []string {
	var found []string
	for _, m := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(p.prose, ""), -1) {
		switch target := m[1]; {
		case strings.Contains(target, ":"):
		case target[0] == '#':
			found = append(found, p.path+target)
		default:
			found = append(found, path.Join(path.Dir(p.path), target))
		}
	}
	return found
}

func checkTarget(t *testing.T, from, target string) {
	t.Helper()
	file, anchor, _ := strings.Cut(target, "#")
	if _, err := os.Stat(path.Join(root, file)); err != nil {
		t.Errorf("%s refers to %s, which does not exist", from, file)
	} else if anchor != "" && !parse(file, read(t, file)).hasAnchor(anchor) {
		t.Errorf("%s refers to %s, which has no heading #%s", from, file, anchor)
	}
}

func TestLinksLeadToFilesAndHeadings(t *testing.T) {
	for _, p := range pages(t, "") {
		for _, target := range p.targets() {
			checkTarget(t, p.path, target)
		}
	}
}

func TestPagesThatSourceCodeNamesExist(t *testing.T) {
	named := regexp.MustCompile(`\bdocs/[\w/-]+\.(?:md|yaml|json|service)\b(?:#[\w-]+)?`)
	found := 0
	for _, name := range files(t, ".go", ".rb", ".py", ".js", ".mjs", ".ts", ".html", ".json", ".yaml", ".hcl", ".service", ".txtar", ".md") {
		for _, target := range named.FindAllString(read(t, name), -1) {
			checkTarget(t, name, target)
			found++
		}
	}
	if found < 50 {
		t.Errorf("only %d references were found", found)
	}
}

func TestAnIndexListsEveryPage(t *testing.T) {
	listed := map[string]bool{"docs/README.md": true}
	for _, index := range pages(t, "docs/README.md", "docs/reference/builtins.md") {
		for _, target := range index.targets() {
			listed[target] = true
		}
	}
	for _, p := range pages(t, "docs/") {
		if !listed[p.path] {
			t.Errorf("no index links to %s", p.path)
		}
	}
}
