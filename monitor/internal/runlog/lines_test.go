package runlog

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestLinesAreKept(t *testing.T) {
	lines := NewLines("here")
	for range keptLines {
		lines.Add(LogLine{Level: "INFO", Message: "old"})
	}
	log := slog.New(lines.Handler(slog.LevelInfo)).With("topology", "words", "component", "split", "task", 3)
	log.Warn("slow", "took", "3s")
	log.Debug("nobody wants that")
	if kept, total, _ := lines.Since(0); len(kept) != keptLines || total != keptLines+1 {
		t.Errorf("%d of %d lines are kept", len(kept), total)
	}
	if strings.Contains(cut(strings.Repeat("é", lineBytes)), "\uFFFD") {
		t.Error("a line is cut within a letter")
	}
}

// TestLongLinesTakeNoMoreMemory: of lines that are as long as can be, fewer are kept; they stay in their order.
func TestLongLinesTakeNoMoreMemory(t *testing.T) {
	lines := NewLines("here")
	const n = 2 * keptLines
	for i := range n {
		lines.Add(LogLine{Message: fmt.Sprint(i), Attributes: []Attribute{{"value", strings.Repeat("x", lineBytes)}}})
	}
	kept, total, _ := lines.Since(0)
	if total != n || len(kept) > keptBytes/lineBytes || len(kept) < keptBytes/lineBytes/2 {
		t.Errorf("%d of %d lines are kept", len(kept), total)
	}
	for i, line := range kept {
		if line.Message != fmt.Sprint(n-len(kept)+i) {
			t.Fatalf("line %d of those that are kept is %s", i, line.Message)
		}
	}
	for range keptLines {
		lines.Add(LogLine{Message: "short"})
	}
	if kept, _, _ := lines.Since(0); len(kept) != keptLines || kept[0].Message != "short" {
		t.Errorf("%d lines are kept, the first is %s", len(kept), kept[0].Message)
	}
	if lines.bytes != keptLines*(&LogLine{Message: "short"}).size() {
		t.Errorf("they are thought to take %d bytes", lines.bytes)
	}
}
