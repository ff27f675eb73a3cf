package builtin

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	goyaml "github.com/goccy/go-yaml"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters/flux"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/servers"
)

// whole is the catalog of the program gstorm.
func whole() Catalog { return All().With(servers.Definitions()...) }

// TestAllPackagesAreListed: the definitions of each package with components are in All or in package servers.
func TestAllPackagesAreListed(t *testing.T) {
	files, err := filepath.Glob("../*/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	var list []byte
	for _, file := range []string{"builtin.go", "../servers/servers.go"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, text...)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		call := filepath.Base(filepath.Dir(file)) + ".Definitions()"
		if call == "servers.Definitions()" {
			continue
		}
		if strings.Contains(string(text), "\nfunc Definitions() []catalog.Definition") && !strings.Contains(string(list), call) {
			t.Errorf("neither builtin.All nor servers.Definitions has %s", call)
		}
	}
}

var optionName = regexp.MustCompile(`^[a-z]+(_[a-z0-9]+)*$`)

func TestDefinitionsAreWhole(t *testing.T) {
	seen := map[string]bool{}
	for _, d := range whole() {
		id := string(d.Kind) + " " + d.Name
		if seen[id] {
			t.Errorf("there are two of %s", id)
		}
		seen[id] = true
		if d.Doc == "" || strings.HasSuffix(d.Doc, ".") || d.Promise == "" || d.Make == nil {
			t.Errorf("%s does not say all that it has to", id)
		}
		// What is a keyword in a language, or says something else about every component there, is no name for an option.
		names := map[string]bool{
			"as": true, "from": true, "in": true, "with": true, "is": true, "class": true, "import": true, "return": true, "if": true, "not": true,
			"name": true, "inputs": true, "par": true, "tasks": true, "config": true, "outputs": true,
		}
		for _, o := range d.Options {
			if !optionName.MatchString(o.Name) || names[o.Name] || o.Doc == "" || strings.HasSuffix(o.Doc, ".") || o.Required && o.Default != nil {
				t.Errorf("%s: option %q", id, o.Name)
			}
			names[o.Name] = true
		}
	}
}

// TestExamplesAreValid reads each component's example as a topology, and makes the component as for a run. Ticks must be no data for bolts.
func TestExamplesAreValid(t *testing.T) {
	for _, d := range whole() {
		if d.Example == "" && len(d.Options) > 0 {
			t.Errorf("%s %s has no example", d.Kind, d.Name)
		}
		yaml := "name: t\nspouts: [{id: s, builtin: generate, options: {fields: [{word: a}, {count: 1}]}}"
		if d.Kind == gstorm.SpoutKind {
			yaml += ", {id: it, builtin: " + d.Name + ", options: " + flow(d.Example) + "}]\n"
		} else {
			yaml += "]\nbolts: [{id: it, builtin: " + d.Name + ", options: " + flow(d.Example) + "}]\n" +
				"streams: [{from: s, to: it, grouping: {type: SHUFFLE}}]\n"
			if d.Name == "state_query" { // which needs a component with state
				yaml = strings.Replace(yaml, "bolts: [", "bolts: [{id: counts, builtin: count}, ", 1)
				yaml = strings.Replace(yaml, "streams: [", "streams: [{from: s, to: counts, grouping: {type: SHUFFLE}}, ", 1)
			}
			if d.Name == "join" { // which needs two inputs
				yaml = strings.Replace(yaml, "}]\nbolts:", "}, {id: other, builtin: generate, options: {fields: [{word: a}]}}]\nbolts:", 1)
				yaml = strings.Replace(yaml, "streams: [", "streams: [{from: other, to: it, grouping: {type: SHUFFLE}}, ", 1)
			}
		}
		file := filepath.Join(t.TempDir(), "t.yaml")
		if err := os.WriteFile(file, []byte(yaml), 0o666); err != nil {
			t.Fatal(err)
		}
		topology, err := (flux.Loader{}).Load(file)
		if err != nil {
			t.Fatal(err)
		}
		topology.SettleBuiltins(whole().Outline)
		if problems := topology.Validate(whole().Outline); len(problems) > 0 {
			t.Errorf("%s %s: %v\n%s", d.Kind, d.Name, problems, yaml)
		}
		of, err := topology.Lookup("it")
		if err != nil {
			t.Fatal(err)
		}
		_, bolt, err := whole().New(d.Kind, &of.Implementation)
		if err != nil {
			t.Errorf("%s %s is valid, but can't run: %v", d.Kind, d.Name, err)
		} else if bolt != nil && d.Name != "LogInfoBolt" { // which logs ticks too, as in Storm
			if _, ok := bolt().(gstorm.Ticker); !ok {
				t.Errorf("%s gets ticks as tuples: embed catalog.NoTicks, or write a method Tick", d.Name)
			}
		}
	}
}

// TestOutputsNeedNoInputs: what the host makes of a component, it makes without knowing the inputs.
func TestOutputsNeedNoInputs(t *testing.T) {
	all := Catalog{{Name: "a", Kind: gstorm.BoltKind, Options: []catalog.Option{{Name: "n", Type: catalog.Integer, Required: true, Doc: "it"}},
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			if inputs != nil {
				t.Error("there are inputs")
			}
			return catalog.Made{NewBolt: func() gstorm.Bolt { return nil }}, nil
		}}}
	spout, bolt, err := all.New(gstorm.BoltKind, &gstorm.Implementation{Name: "a", Options: map[string]any{"n": 1}})
	if spout != nil || bolt == nil || err != nil {
		t.Errorf("%v", err)
	}
	for name, options := range map[string]map[string]any{"a": nil, "b": {"n": 1}} {
		if _, _, err := all.New(gstorm.BoltKind, &gstorm.Implementation{Name: name, Options: options}); err == nil {
			t.Errorf("%s %v was made", name, options)
		}
	}
}

// Platforms hand out a whole URL as one secret, which validation does not have.
func TestAURLMayBeASecret(t *testing.T) {
	address := regexp.MustCompile(`url: "[^"]*"`)
	for _, d := range whole() {
		if !address.MatchString(d.Example) {
			continue
		}
		var options map[string]any
		if err := goyaml.Unmarshal([]byte(address.ReplaceAllLiteralString(d.Example, `url: "$secret:URL"`)), &options); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Build(options, nil); err != nil && strings.Contains(err.Error(), "url") {
			t.Errorf("%s %s: %v", d.Kind, d.Name, err)
		}
	}
}
