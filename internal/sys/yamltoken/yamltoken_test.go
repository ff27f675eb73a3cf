package yamltoken

import (
	"encoding/json"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/parser"
)

func TestColonsInFlowStyle(t *testing.T) {
	for text, want := range map[string]string{
		`{a: [10.0.0.1:9092, host:9092]}`:             `{"a":["10.0.0.1:9092","host:9092"]}`,
		`{a: [http://h:80/x?y=1:2, redis://u:p@h:1]}`: `{"a":["http://h:80/x?y=1:2","redis://u:p@h:1"]}`,
		`{a: [12:30:00, ::1, $secret:key, a:*]}`:      `{"a":["12:30:00","::1","$secret:key","a:*"]}`,
		`{a: &x h:1, b: *x, c: h:2}`:                  `{"a":"h:1","b":"h:1","c":"h:2"}`,
		"{a: [\n  h:1, # b:2\n  'c:3']}":              `{"a":["h:1","c:3"]}`,
		`{a: [n: count(), {m:1}, {"k":2}]}`:           `{"a":[{"n":"count()"},{"m":1},{"k":2}]}`,
		`{a:1, b:[h:1]}`:                              `{"a":1,"b":["h:1"]}`,
		"a: |\n  {x: [h:1]}\nb: {c: [h:2]}":           `{"a":"{x: [h:1]}\n","b":{"c":["h:2"]}}`,
	} {
		var value any
		file, err := parser.Parse(Tokenize(text), 0)
		if err == nil {
			err = yaml.NodeToValue(file.Docs[0].Body, &value)
		}
		if got, _ := json.Marshal(value); string(got) != want || err != nil {
			t.Errorf("%s is %s, %v; want %s", text, got, err, want)
		}
	}
}
