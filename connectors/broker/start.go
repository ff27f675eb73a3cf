package broker

import (
	"encoding/json"
	"log/slog"
	"maps"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
)

// GroupStart is embedded by a Log whose server keeps the offsets of a group. It says whether these apply to a part without a stored offset.
// The spout sets it before Connect.
type GroupStart struct {
	reset    map[string]bool // by part
	stateful bool            // a bolt of the topology has state
}

// grouped is a Log that embeds GroupStart.
type grouped interface{ groupStart() *GroupStart }

func (g *GroupStart) groupStart() *GroupStart { return g }

// WasReset reports whether a part is read from its beginning, whatever the group and the option start say.
func (g *GroupStart) WasReset(part string) bool { return g.reset[part] }

// LacksHistory reports whether a start at the group's offsets leaves state without the messages before them. The client then calls WarnOfSkipped.
func (g *GroupStart) LacksHistory(task *gstorm.TaskContext) bool {
	return task.Commits || g.stateful && !Paced(task) // the only state of a paced query is the count of its LIMIT
}

// WarnOfSkipped logs that a spout begins at its group's offsets. skipped is what the source has before them, such as "50 messages".
func WarnOfSkipped(task *gstorm.TaskContext, group, skipped string) {
	fix := "set the option group to a new name"
	if task.Commits {
		fix = "add --reset-state " + task.Component + ", and --rebuild NAME for each query or bolt with state that it feeds"
	}
	task.Logger.Warn("the spout has no checkpoint and resumes at the offsets of its group, so it skips "+skipped+" that the state lacks; to read all, "+fix,
		slog.String("group", group))
}

// FeedsState is called by the host before Open if a bolt of the topology has state.
func (s *logSpout) FeedsState() {
	if log, ok := s.log.(grouped); ok {
		log.groupStart().stateful = true
	}
}

// withoutResets returns the offsets that are not history.Reset, and the parts of the others.
func withoutResets(positions map[string]json.RawMessage) (offsets map[string]json.RawMessage, reset map[string]bool) {
	offsets, reset = maps.Clone(positions), map[string]bool{}
	for part, at := range positions {
		if string(at) == history.Reset {
			reset[part] = true
			delete(offsets, part)
		}
	}
	return offsets, reset
}
