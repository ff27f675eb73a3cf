package manual

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// questions has what a newcomer may type into the search, and the page that answers it.
var questions = map[string]string{
	"how do I install gstorm":            "start/install",
	"how do I test a job":                "guides/testing",
	"Kafka to PostgreSQL":                "recipes/kafka-to-postgresql",
	"exactly-once":                       "concepts/delivery-guarantees",
	"how do I join two streams":          "guides/joins",
	"sliding window":                     "concepts/windows",
	"what happens to late events":        "concepts/watermarks",
	"how do I store money and decimals":  "concepts/types",
	"why is there no output":             "operate/no-output",
	"deploy on Kubernetes":               "operate/containers",
	"how do I use it with Rails":         "recipes/rails",
	"where do I put passwords":           "operate/secrets",
	"replay dead letters":                "guides/dead-letters",
	"how do I change a running query":    "recipes/change-a-query",
	"call an API with a rate limit":      "recipes/rate-limited-api",
	"alert when an event is missing":     "recipes/missing-event",
	"state larger than memory":           "concepts/state",
	"Prometheus metrics":                 "reference/metrics",
	"is it production-ready":             "reference/stability",
	"how fast is it compared with Flink": "performance",
	"migrate from streamparse":           "migrate/streamparse",
	"running total per key":              "guides/flows",
	"remove duplicates":                  "guides/flows",
	"order without a payment":            "guides/joins",
	"RSpec":                              "guides/testing",
	"stub an API":                        "guides/testing",
	"pass parameters to a job":           "guides/flows",
	"send to a webhook":                  "recipes/rate-limited-api",
	"missing or null fields":             "guides/flows",
	"production checklist":               "recipes/production",
}

func TestTheSite(t *testing.T) {
	cases.Slow(t, "a build of the whole site")
	t.Parallel()
	site := t.TempDir()
	if output, err := exec.CommandContext(t.Context(), "make", "-C", root, "site", "SITE="+site).CombinedOutput(); err != nil {
		t.Fatalf("make site: %v\n%s", err, output)
	}
	t.Run("its search finds each answer first", func(t *testing.T) { checkSearch(t, site) })
	t.Run("its pages are rendered, and load nothing from other hosts", func(t *testing.T) { checkPages(t, os.DirFS(site)) })
}

func checkSearch(t *testing.T, site string) {
	asked := slices.Sorted(maps.Keys(questions))
	output, err := exec.CommandContext(t.Context(), "node", append([]string{"testdata/search.js", site}, asked...)...).CombinedOutput()
	answers := slices.Collect(strings.Lines(string(output)))
	if err != nil || len(answers) != len(asked) {
		t.Fatalf("%v\n%s", err, output)
	}
	for i, question := range asked {
		if found := strings.Fields(answers[i]); slices.Index(found, "docs/"+questions[question]) != 0 {
			t.Errorf("%q finds %v, want %s first", question, found, questions[question])
		}
	}
}

func checkPages(t *testing.T, site fs.FS) {
	foreign := regexp.MustCompile(`(?: src|<link[^>]* href)="(?:https?:)?//[^"]*`)
	unrendered := regexp.MustCompile("<p>(?:\\||```|===).*")
	withTabs := 0
	for _, p := range userPages(t) {
		html, err := fs.ReadFile(site, strings.NewReplacer("README.md", "index.html", ".md", ".html").Replace(p.path))
		if err != nil {
			t.Fatal(err)
		}
		for _, wrong := range slices.Concat(foreign.FindAll(html, -1), unrendered.FindAll(html, -1)) {
			t.Errorf("%s has %s", p.path, wrong)
		}
		if strings.Contains(string(html), ">Python</label>") {
			withTabs++
		}
	}
	if withTabs < 10 {
		t.Errorf("only %d pages have tabs", withTabs)
	}
}
