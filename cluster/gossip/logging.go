package gossip

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"

	"github.com/gstorm/gstorm/internal/observe/loglimit"
)

// logWriter receives the log lines of memberlist, such as "2026/01/02 15:04:05 [WARN] memberlist: text".
type logWriter struct {
	to       *slog.Logger
	logLimit *loglimit.Limiter
}

func (g *Gossip) logWriter() logWriter { return logWriter{g.log, &g.logLimit} }

// Write logs a line. Lines that come with every packet of a foreign agent are logged only once in a while.
func (l logWriter) Write(line []byte) (int, error) {
	level, text := parse(string(line))
	if strings.Contains(text, syscall.ECONNRESET.Error()) {
		level = min(level, slog.LevelWarn) // the other agent has ended
	}
	if m := meaning(text); m != "" {
		if !l.logLimit.Allow(m + " " + sender(text)) {
			level = slog.LevelDebug
		}
		text += " (" + m + ")"
	}
	if strings.Contains(text, "ignoring alive message for") {
		level = slog.LevelDebug // NotifyAlive has logged it
	}
	if strings.HasSuffix(text, net.ErrClosed.Error()) {
		level = slog.LevelDebug // this agent is ending
	}
	l.to.Log(context.Background(), level, text)
	return len(line), nil
}

// sender returns the address at the end of a line, without its port.
func sender(text string) string {
	_, from, _ := strings.Cut(text, "from=")
	host, _, _ := net.SplitHostPort(from)
	return host
}

var levels = map[string]slog.Level{"[DEBUG]": slog.LevelDebug, "[INFO]": slog.LevelDebug, "[WARN]": slog.LevelWarn, "[ERR]": slog.LevelError, "[ERROR]": slog.LevelError}

// parse splits a line of memberlist into its level and text.
func parse(line string) (slog.Level, string) {
	line = strings.TrimSpace(line)
	if at := strings.IndexByte(line, '['); at > 0 {
		line = line[at:]
	}
	prefix, text, _ := strings.Cut(line, " ")
	level, ok := levels[prefix]
	if !ok {
		return slog.LevelInfo, line
	}
	return level, "gossip: " + strings.TrimPrefix(text, "memberlist: ")
}

// meanings explain lines of memberlist to users. sign is a text in lower case that such a line contains.
var meanings = []struct{ sign, meaning string }{
	{"no installed keys could decrypt", "another agent has a different gossip key"},
	{"encryption is configured but", "another agent has no gossip key"},
	{"unacceptable label", "an agent of another cluster"},
	{"was able to connect to", "TCP works and UDP does not: is it blocked between the two machines?"},
}

func meaning(text string) string {
	text = strings.ToLower(text)
	for _, m := range meanings {
		if strings.Contains(text, m.sign) {
			return m.meaning
		}
	}
	return ""
}

// failures returns how many of the given addresses memberlist could not join.
func failures(err error) int {
	return strings.Count(err.Error(), "failed to join ") + strings.Count(err.Error(), "failed to resolve ")
}

// oneLine returns memberlist's error on one line.
func oneLine(err error) error {
	text := strings.Join(strings.Fields(err.Error()), " ")
	if _, list, many := strings.Cut(text, "occurred: * "); many {
		text = strings.ReplaceAll(list, " * ", "; ")
	}
	return errors.New(text)
}
