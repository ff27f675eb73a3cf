package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/multilang"
)

// maxReportedErrors is how many reported errors are kept until the component fails the tuples that they are about. A
// library sends the error right before the fail; in a batch several errors may come first.
const maxReportedErrors = 64

// ChildErrors are the last errors that a component has reported. They explain its failures, because the protocol's fail
// command has no reason. The reader of one session uses them, and after its end the task.
type ChildErrors struct {
	// Decide returns the action for an error of a call with so many tuples; nil: the component has no rules.
	Decide func(classes []string, tuples int) errorclass.Action

	list     []reportedError // oldest first
	fresh    bool            // no tuple has failed since the last one
	Answered bool            // the component has acked or failed a tuple
}

// reportedError is an error about the tuples with the IDs first to last; 0: about none.
type reportedError struct {
	first, last uint64
	thrown      bool   // the library has reported an exception, so a missing tuple ID means that it was about no tuple
	bug         string // the whole text if IsBug is true; otherwise ""
	reason      string
	file        string
	line        int
	batch       []uint64 // the sorted IDs of the tuples that fail together
	action      errorclass.Action
}

// Add records a reported error, and returns what IsBug says of it, or false if a rule matches it.
func (r *ChildErrors) Add(m *multilang.Message) (bug bool) {
	e := reportedError{reason: reasonOf(m.Msg, m.File, m.Line), file: m.File, line: m.Line, thrown: m.Class != ""}
	r.match(&e, m.Params)
	if e.action == errorclass.Default && IsBug(m.Class, m.Msg) {
		e.bug = m.Msg
	}
	if m.TupleIDOK {
		e.first, e.last = m.TupleID, max(m.TupleID, m.LastID)
	}
	if len(r.list) >= maxReportedErrors {
		r.list = slices.Delete(r.list, 0, 1)
	}
	r.list, r.fresh = append(r.list, e), true
	return e.bug != ""
}

// match applies the rules to the member "match" of an error. An invalid one matches no rule.
func (r *ChildErrors) match(e *reportedError, text []byte) {
	var match struct {
		Classes []string
		IDs     []json.Number
	}
	if r.Decide == nil || json.Unmarshal(text, &match) != nil {
		return
	}
	for _, number := range match.IDs {
		if id, err := strconv.ParseUint(string(number), 10, 64); err == nil {
			e.batch = append(e.batch, id)
		}
	}
	slices.Sort(e.batch)
	e.action = r.Decide(match.Classes, max(1, len(match.IDs)))
}

func (e *reportedError) isAbout(tuple uint64) bool {
	_, inBatch := slices.BinarySearch(e.batch, tuple)
	named := e.first != 0 && e.first <= tuple && tuple <= e.last
	return named || inBatch
}

// Explain sets reason, file and line in the cause of a failure, if the component has reported an error about that tuple. It returns
// the text of that error if IsBug is true of it, otherwise "". The classic protocol names no tuple, so there a bug explains the next failure.
func (r *ChildErrors) Explain(tuple uint64, c *acker.Cause) (bug string) {
	fresh := r.fresh
	r.fresh = false
	for _, e := range slices.Backward(r.list) {
		if e.isAbout(tuple) || fresh && e.bug != "" && !e.thrown {
			c.Reason, c.File, c.Line, c.Action = e.reason, e.file, e.line, e.action
			return e.bug
		}
		fresh = false
	}
	return ""
}

// DescribeDeath describes how the component's process has ended, as the rest of a sentence that begins with the component's name.
func (r *ChildErrors) DescribeDeath(d *child.Death, bolt bool) string {
	terminated := d.Signal == "SIGTERM" || d.ExitCode == 128+int(syscall.SIGTERM)
	killedByHost := d.Signal != "" && d.Reason != "" && !d.OOM
	if d.Phase == child.PhaseStop && (terminated || killedByHost) {
		return "had to be stopped, as it was still at work at the drain limit"
	}
	if n := len(r.list); d.Reported != "" && n > 0 {
		last := &r.list[n-1]
		how := d.How()
		if bolt && last.thrown && last.first == 0 && !r.Answered {
			how = "never got ready"
		}
		return how + ": " + withPosition(last.reason, last.file, last.line)
	}
	if d.Reason != "" {
		return d.How() + ": " + SummaryLine(d.Reason)
	}
	return d.How()
}

// LastPlace returns the file and line of the last reported error; "" if there was none.
func (r *ChildErrors) LastPlace() (file string, line int) {
	if n := len(r.list); n > 0 {
		return r.list[n-1].file, r.list[n-1].line
	}
	return "", 0
}

// LastTuple returns the ID of the one tuple that the last reported error is about; 0: there is none.
func (r *ChildErrors) LastTuple() uint64 {
	if n := len(r.list); n > 0 && r.fresh && r.list[n-1].first == r.list[n-1].last {
		return r.list[n-1].first
	}
	return 0
}

// LastReason returns the reason of the last reported error; "" if there was none.
func (r *ChildErrors) LastReason() string {
	if n := len(r.list); n > 0 {
		return r.list[n-1].reason
	}
	return ""
}

// reasonOf returns the line of an error text that names the problem, without the file and line that libraries put before it.
func reasonOf(text, file string, line int) string {
	reason := SummaryLine(text)
	if file == "" {
		return reason
	}
	rest, found := strings.CutPrefix(reason, fmt.Sprintf("%s:%d:", file, line))
	reason = strings.TrimSpace(rest)
	if found && strings.HasPrefix(reason, "in ") { // Ruby also names the method: in 'each': no such file
		if _, what, ok := strings.Cut(reason, "': "); ok {
			return what
		}
	}
	return reason
}

// withPosition appends the file and line to a reason, if they are known.
func withPosition(reason, file string, line int) string {
	if file == "" {
		return reason
	}
	return fmt.Sprintf("%s (%s:%d)", reason, file, line)
}

// longestReason limits the result of SummaryLine, in bytes.
const longestReason = 1000

// SummaryLine returns the line of an error text that names the problem: the first line, or for a Python traceback the last.
func SummaryLine(text string) string {
	text = strings.TrimSpace(text)
	line, more, _ := strings.Cut(text, "\n")
	if strings.HasPrefix(line, "Traceback (") && more != "" {
		line = more[strings.LastIndexByte(more, '\n')+1:]
	} else if strings.HasSuffix(line, ":") && strings.HasPrefix(more, "\t") { // a list of causes follows
		first, _, _ := strings.Cut(more[1:], "\n")
		line += " " + first
	}
	return stats.Beginning([]byte(strings.TrimSpace(line)), longestReason)
}

// LossReason returns the cause of a failure as the rest of a sentence that begins with the component's name.
func LossReason(c *acker.Cause) string {
	if c.Death != "" {
		return c.Death
	}
	if c.TimedOut() {
		return "held a tuple for too long: " + c.Reason
	}
	return "failed: " + withPosition(c.Reason, c.File, c.Line)
}

// CauseOf returns a failure's cause for people.
func CauseOf(kind acker.Kind, c *acker.Cause) stats.FailureCause {
	if c == nil {
		reason := "unknown cause"
		if kind == acker.TimedOut {
			reason = "it was not handled within the message timeout"
		}
		return stats.FailureCause{Reason: reason}
	}
	shown := stats.FailureCause{Component: c.Component, Task: c.Task, PID: c.PID, Tuple: c.Tuple, File: c.File, Line: c.Line, Reason: c.Reason}
	if c.Stderr != "" {
		shown.Reason += ": " + c.Stderr
	}
	shown.Reason = SummaryLine(shown.Reason)
	return shown
}
