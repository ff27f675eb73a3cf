package consensus

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// bridge returns a logger for raft that writes to an slog.Logger.
func bridge(to *slog.Logger) hclog.Logger {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Level: hclog.Debug, Output: io.Discard})
	logger.RegisterSink(sink{to})
	return logger
}

// routine has the warnings that raft logs at each start or handover. The agent reports the outcome of an election itself.
var routine = map[string]bool{
	"peer has newer term, stopping replication":           true,
	"heartbeat timeout reached, starting election":        true,
	"no known peers, aborting election":                   true,
	"not part of stable configuration, aborting election": true,
	"Election timeout reached, restarting election":       true,
	"failed to get previous log":                          true, // a new member, which the leader then sends its entries
	"appendEntries rejected, sending older logs":          true,
}

type sink struct{ to *slog.Logger }

// Accept logs a record of raft.
func (s sink) Accept(_ string, level hclog.Level, message string, args ...any) {
	if routine[message] {
		level = hclog.Info
	}
	s.to.Log(context.Background(), min(slogLevel(level), highestLevel(args)), message, args...)
}

// highestLevel returns the highest level for a record with these arguments. An unreachable member is only a warning, because it
// may have been stopped. Errors that follow from a shutdown are for debugging.
func highestLevel(args []any) slog.Level {
	for _, a := range args {
		err, ok := a.(error)
		switch {
		case !ok:
		case ended(err):
			return slog.LevelDebug
		case errors.As(err, new(*net.OpError)), errors.Is(err, io.EOF), strings.Contains(err.Error(), syscall.ECONNRESET.Error()): // decoders keep only the text
			return slog.LevelWarn
		}
	}
	return slog.LevelError
}

// ended reports whether an error says that this member or another one is shut down. Errors of other members are only known by
// their text.
func ended(err error) bool {
	return strings.Contains(err.Error(), raft.ErrTransportShutdown.Error()) || strings.Contains(err.Error(), raft.ErrRaftShutdown.Error())
}

// slogLevel converts a level. Raft's information records are only useful for debugging raft, so they get the debug level.
func slogLevel(l hclog.Level) slog.Level {
	switch {
	case l >= hclog.Error:
		return slog.LevelError
	case l == hclog.Warn:
		return slog.LevelWarn
	}
	return slog.LevelDebug
}
