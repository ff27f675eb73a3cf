package bundles

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
)

// The newest bundles of earlier versions are kept, within the limit. Bundles in use and missing bundles don't count towards it.
func TestKeptVersions(t *testing.T) {
	state := &fsm.State{Versions: map[string][]*fsm.Version{}}
	for i, bundle := range []string{"a1", "b1", "a2", "b1", "a3", "gone", "a4"} {
		v := &fsm.Version{At: time.Unix(int64(i), 0), Source: fsm.Source{Bundle: bundle}}
		state.Versions[bundle[:1]] = append(state.Versions[bundle[:1]], v)
	}
	size := func(h blob.Hash) (int64, bool) { return 10, h != "gone" }
	used := map[blob.Hash]bool{"a4": true}
	for most, want := range map[int64]string{0: "", 9: "", 10: "a3", 25: "a3 b1", 1000: "a1 a2 a3 b1"} {
		var got []string
		for _, h := range slices.Sorted(maps.Keys(KeptVersions(state, used, size, most))) {
			got = append(got, string(h))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("of %d bytes are kept %v, want %s", most, got, want)
		}
	}
}
