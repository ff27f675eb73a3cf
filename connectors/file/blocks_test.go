package file

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Followed files give blocks too. Each row comes once, with its file and line, wherever the spout is restarted.
func TestBlocksOfFollowedFilesResumeAtTheirOffsets(t *testing.T) {
	const lines = 500
	for name, format := range map[string]string{"json_lines": `{"at":"%s %d"}` + "\n", "csv": "%s %d\r\n"} {
		directory := t.TempDir()
		for _, file := range []string{"a", "b"} {
			var text []byte
			for n := range lines {
				text = fmt.Appendf(text, format, file, n+1)
			}
			write(t, directory, file, string(text)+format[:2]) // the last line is incomplete
		}
		options := map[string]any{"path": directory + "/*", "fields": "at", "follow": true}
		if name == "csv" {
			options["header"] = false
		}
		var positions map[string]json.RawMessage
		seen, inBlocks := map[any]int{}, 0
		for range 10 {
			s := build(t, gstorm.SpoutKind, name, options).NewSpout().(followingSpout)
			err := errors.Join(s.Open(t.Context(), connectortest.Task(t, 0, 1)), s.Seek(positions))
			var out connectortest.Recorder
			for range 3 {
				err = errors.Join(err, s.Next(t.Context(), gstorm.NewSpoutCollector(&out)))
				var block packed.Block
				from := s.NextRows(t.Context(), &block, 70)
				if block.Len() == 0 {
					continue
				}
				inBlocks += block.Len()
				for rows := block.Rows(); rows.More(); from.Line++ {
					at, _ := packed.Value(rows.Next(), 0)
					seen[at]++
					if at != fmt.Sprint(filepath.Base(from.File), " ", from.Line) || s.PartName(s.Part()) != from.File {
						t.Fatalf("%s: the row %v is from %+v", name, at, from)
					}
				}
			}
			for _, e := range out.Emitted() {
				seen[e.Values[0]]++
			}
			if err == nil {
				positions, err = s.Positions()
			}
			if err != nil {
				t.Fatal(err)
			}
			connectortest.Close(t, s)
		}
		if most := slices.Max(slices.Collect(maps.Values(seen))); len(seen) != 2*lines || most != 1 || inBlocks < lines {
			t.Errorf("%s: %d rows came up to %d times, %d of them in blocks", name, len(seen), most, inBlocks)
		}
	}
}
