package operations

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/observe/alerts"
)

func TestPrometheusRules(t *testing.T) {
	t.Parallel()
	const rules = "../../docs/operate/prometheus-rules.yaml"
	for _, args := range [][]string{{"check", "rules", rules}, {"test", "rules", "testdata/prometheus-rules-test.yaml"}} {
		if out, err := exec.Command(installed(t, "promtool"), args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", args, err, out)
		}
	}
	metrics := textOf(t, "../../docs/reference/metrics.md") // which another test compares with what is exposed
	for _, name := range regexp.MustCompile(`gstorm_\w+`).FindAllString(textOf(t, rules), -1) {
		if !strings.Contains(metrics, "`"+name+"`") {
			t.Errorf("the rules use %s, which is no metric", name)
		}
	}
}

func TestTheManualHasEveryDiagnosis(t *testing.T) {
	manual := textOf(t, "../../docs/operate/alerts.md")
	for _, d := range alerts.Diagnoses {
		hold := strings.NewReplacer("m0s", " min", "s", " s").Replace(d.Hold.String())
		if row := "| `" + d.Name + "` | " + d.Severity + " | " + hold + " |"; !strings.Contains(manual, row) {
			t.Errorf("alerts.md lacks %s", row)
		}
	}
}

func textOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
