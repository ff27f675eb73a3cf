package gstorm_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
)

func TestParseSpout(t *testing.T) {
	for text, want := range map[string]any{
		"tweets=json_lines path=archive/*.gz":  map[string]any{"builtin": "json_lines", "options": map[string]any{"path": "archive/*.gz"}},
		` tweets = lines  path=a  follow=true`: map[string]any{"builtin": "lines", "options": map[string]any{"path": "a", "follow": true}},
		`tweets=lines {"path": "my file"}`:     map[string]any{"builtin": "lines", "options": map[string]any{"path": "my file"}},
		"tweets=generate":                      map[string]any{"builtin": "generate", "options": map[string]any{}},
		"tweets":                               nil,
		"=lines":                               nil,
		"tweets=":                              nil,
		"tweets=path=a":                        nil,
		"tweets=lines my file":                 nil,
		`tweets=lines {"path": `:               nil,
		`tweets={"builtin": "lines"}`:          nil,
	} {
		id, by, err := gstorm.ParseSpout(text)
		if want == nil {
			if err == nil {
				t.Errorf("%s is taken for %s, %v", text, id, by)
			}
			continue
		}
		if err != nil || id != "tweets" || !cmp.Equal(any(by), want) {
			t.Errorf("%s: %q, %v, %v", text, id, by, err)
		}
	}
}
