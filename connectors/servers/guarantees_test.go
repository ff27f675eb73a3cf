package servers_test

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/servers"
)

// The manual has a row for each connector. It promises exactly-once for the spouts that have offsets and the bolts that are writers,
// which are those that the kit holds to it, and otherwise what gstorm validate does.
func TestTheManualHasTheGuaranteeOfEachConnector(t *testing.T) {
	manual, err := os.ReadFile("../../docs/guides/connectors.md")
	if err != nil {
		t.Fatal(err)
	}
	_, tables, _ := strings.Cut(string(manual), "| spout | without")
	spouts, bolts, _ := strings.Cut(tables, "| bolt | without")
	for _, d := range servers.Definitions() {
		table := map[gstorm.Kind]string{gstorm.SpoutKind: spouts, gstorm.BoltKind: bolts}[d.Kind]
		rows := regexp.MustCompile("(?m)^\\| `"+d.Name+"`(?: with `(\\w+)`)? \\| ([a-z ]+) \\| ([a-z ]+) \\|").FindAllStringSubmatch(table, -1)
		if len(rows) == 0 {
			t.Errorf("the %s %s has no row", d.Kind, d.Name)
		}
		for _, row := range rows {
			var options map[string]any
			if err := yaml.Unmarshal([]byte(d.Example), &options); err != nil {
				t.Fatal(err)
			}
			if mode := row[1]; mode != "" {
				maps.DeleteFunc(options, func(name string, _ any) bool { return name == "stream" })
				options[mode] = "orders"
			}
			outline, err := builtin.All().With(d).Outline(d.Kind, &gstorm.Implementation{Name: d.Name, Options: options}, nil)
			if err != nil {
				t.Fatal(err)
			}
			want := []string{"at least once", "at least once"}
			switch c := outline.Config; {
			case c[gstorm.Guarantee] == gstorm.AtMostOnce:
				want = []string{"at most once", "at most once"}
			case c[gstorm.Guarantee] == nil && (c[gstorm.Positions] == true || c[gstorm.Writes] == true):
				want[1] = "exactly once"
			}
			if !slices.Equal(row[2:], want) {
				t.Errorf("%s: the component has %q", row[0], want)
			}
		}
	}
}
