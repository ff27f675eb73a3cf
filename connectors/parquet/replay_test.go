package parquet

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sourcetest"
)

func TestHistory(t *testing.T) {
	dir := t.TempDir()
	sourcetest.History(t, connectortest.Retained{
		New: func() gstorm.Spout { return newSpout(t, map[string]any{"path": dir, "fields": []string{"value"}}) },
		Send: func(texts ...string) {
			write(t, filepath.Join(dir, texts[0]), texts...)
			if texts[0] == "e" { // after the cut
				check(t, os.Rename(dir+"/b", dir+"/b2"))
			}
		},
		Trim: func() {
			write(t, dir+"/a", "other")
			check(t, os.Remove(dir+"/b2"))
		},
		Gap: "a is gone or was replaced",
	})
}
