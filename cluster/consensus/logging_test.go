package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// Stopping agents causes no errors in the log. Other errors of raft are still logged as errors.
func TestStoppedMembersAreNoError(t *testing.T) {
	var text bytes.Buffer
	log := bridge(slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{Level: slog.LevelDebug})))
	for _, tc := range []struct {
		message string
		err     error
		want    string
	}{
		{"failed to heartbeat to", &net.OpError{Op: "dial", Err: errors.New("connection refused")}, "WARN"},
		{"failed to appendEntries to", fmt.Errorf("read: %w", io.EOF), "WARN"},
		{"failed to heartbeat to", errors.New("msgpack decode error [pos 19203]: read tcp 127.0.0.1:1->127.0.0.1:2: read: connection reset by peer"), "WARN"},
		{"failed to decode incoming command", raft.ErrTransportShutdown, "DEBUG"},
		{"failed to make requestVote RPC", errors.New(raft.ErrRaftShutdown.Error()), "DEBUG"},
		{"peer has newer term, stopping replication", nil, "DEBUG"},
		{"heartbeat timeout reached, starting election", nil, "DEBUG"},
		{"failed to commit logs", errors.New("no space left on device"), "ERROR"},
		{"failed to commit logs", nil, "ERROR"},
	} {
		text.Reset()
		log.Error(tc.message, "error", tc.err)
		if !strings.Contains(text.String(), "level="+tc.want+" ") {
			t.Errorf("want %s: %s", tc.want, text.String())
		}
	}
}
