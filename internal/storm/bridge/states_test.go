package bridge

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

func TestTheBridgeAppliesTheEditsOfCollections(t *testing.T) {
	s := newStates(gstorm.Config{gstorm.States: map[string]any{"m": map[string]any{"collection": "map", "ttl": 3600}}})
	put := func(edits string) error {
		return s.change(&multilang.Message{Name: "m", ID: []byte(`["u"]`), Tuple: []byte(edits)})
	}
	for _, edits := range []string{`[[],["b",1],["c",2]]`, `[["a",3],["c"]]`} {
		if err := put(edits); err != nil {
			t.Fatal(err)
		}
	}
	if err := put(`[[7,1]]`); err == nil || !strings.Contains(err.Error(), `state "m" of key ["u"]`) {
		t.Errorf("a number as a key: %v", err)
	}
	got := string(s.answer(&multilang.Message{Params: []byte(`[["other"],["u"]]`)}))
	if want := `[{},{"m":[["b",1],["a",3]],"gstorm.expires.m":`; !strings.Contains(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}
