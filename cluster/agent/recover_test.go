package agent

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// The copy of the log is complete or missing, and it is not overwritten with a copy of a log that was changed later.
func TestTheLogIsKeptBeforeItIsChanged(t *testing.T) {
	data := t.TempDir()
	log, kept := filepath.Join(data, "log"), filepath.Join(data, "log-id")
	if err := keepLog(log, kept); err == nil {
		t.Error("a log that is not there was copied")
	}
	if _, err := os.Stat(kept); err == nil {
		t.Fatal("half a copy counts as one")
	}
	for i, text := range []string{"before", "after"} {
		if err := os.MkdirAll(filepath.Join(log, "snapshots"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(log, "snapshots", "state"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := keepLog(log, kept); err != nil {
			t.Fatal(i, err)
		}
	}
	if text, err := os.ReadFile(filepath.Join(kept, "snapshots", "state")); err != nil || string(text) != "before" {
		t.Errorf("%v: the copy has %q", err, text)
	}
}

// An agent that rejoins keeps copies of all its earlier logs, and becomes a new node.
func TestRejoinKeepsTheLog(t *testing.T) {
	data := t.TempDir()
	for name, text := range map[string]string{"cluster.json": `{"name":"gstorm","id":"old"}`, "node-id": "node", "log/raft.db": "new", "log-old/raft.db": "copy"} {
		path := filepath.Join(data, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // it can be repeated
		if err := Rejoin(data, &LeftBehindError{Cluster: "old.1.aaaa"}, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"cluster.json": `{"name":"gstorm","id":"old.1.aaaa"}`, "log-old/raft.db": "copy", "log-old-2/raft.db": "new"} {
		if text, err := os.ReadFile(filepath.Join(data, name)); err != nil || string(text) != want {
			t.Errorf("%s is %s (%v), want %s", name, text, err, want)
		}
	}
	for _, name := range []string{"node-id", "log"} {
		if _, err := os.Stat(filepath.Join(data, name)); err == nil {
			t.Errorf("%s is still there", name)
		}
	}
}
