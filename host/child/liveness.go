package child

import (
	"cmp"
	"fmt"
	"time"
)

// Limits of Liveness.
const (
	// DefaultSilenceLimit is how long a child may be silent before it counts as hung, if the configuration does not set it
	// (Storm: topology.subprocess.timeout.secs, otherwise supervisor.worker.timeout.secs).
	DefaultSilenceLimit = 30 * time.Second
	// HeartbeatEvery is the silence after which a heartbeat is due, and the time between heartbeats. Storm's ShellBolt also
	// checks once a second.
	HeartbeatEvery = time.Second
	// longestStep limits the silence that one Check adds. After a host was stopped itself (a laptop slept, a SIGSTOP), its
	// children must not all count as hung.
	longestStep = 5 * time.Second
	// heartbeatSlack allows for checks that come slightly early. Otherwise every second heartbeat would be a second late.
	heartbeatSlack = 100 * time.Millisecond
	// silenceKey is the configuration key of the limit, for messages.
	silenceKey = "topology.subprocess.timeout.secs"
)

// Verdict is the result of Liveness.Check.
type Verdict int

const (
	Fine          Verdict = iota // nothing to do
	SendHeartbeat                // nothing was heard for a while: send a heartbeat (not to spouts, whose protocol has none)
	Hung                         // silent for longer than the limit: kill it
)

// Vitals is what the host knows about a child at one moment.
type Vitals struct {
	Now   time.Time
	Heard time.Time // when the last byte came from the child (Process.LastHeard); any output counts
	Sent  time.Time // when the last heartbeat was sent; zero: none yet
	// Paused stops the clock, because the host does not read (back-pressure) or the child has nothing to answer (a spout without
	// a pending command).
	Paused bool
	// Busy is how long the current handler has been running, as the child reports it (protocol extension "busy"); 0: idle or not
	// reported.
	Busy time.Duration
	// CPU is Process.CPUTime, which makes the reason more precise; CPUKnown is false if it is unknown.
	CPU      CPUTime
	CPUKnown bool
}

// CPUTime is the processor time of all threads of a process since its start.
type CPUTime struct {
	Used   time.Duration // user and system
	Queued time.Duration // ready to run and waiting for a core; 0 if the system does not count it
}

// Own returns the part of the time since a process's start that counts towards a time limit: without the time in which it waited
// for a core, but at least a tenth, so that every limit is reached at some time.
func (c CPUTime) Own(since time.Duration) time.Duration { return max(since-c.Queued, c.Used, since/10) }

func (c CPUTime) plus(d CPUTime) CPUTime  { return CPUTime{c.Used + d.Used, c.Queued + d.Queued} }
func (c CPUTime) minus(d CPUTime) CPUTime { return CPUTime{c.Used - d.Used, c.Queued - d.Queued} }

// Liveness decides from one check a second whether a child still lives. Its clock starts with the first check, after the child's
// pid message; the start has a timeout of its own. It is not safe for concurrent use.
type Liveness struct {
	Limit time.Duration // the silence that counts as hung; <= 0: never

	looked  time.Time     // time of the previous check
	heard   time.Time     // Vitals.Heard of the previous check
	cpu     CPUTime       // Vitals.CPU of the previous check
	silence time.Duration // total silence without pauses
	asked   bool          // a heartbeat was due since Heard; a child that was not asked cannot have failed to answer
	// worked is the processor time that the child has used during the silence, counted between checks. The part from Heard to the
	// next check is unknown.
	worked   CPUTime
	measured time.Duration
}

// NewLiveness returns a Liveness with a limit; 0: DefaultSilenceLimit, below 0: off.
func NewLiveness(limit time.Duration) *Liveness {
	return &Liveness{Limit: cmp.Or(limit, DefaultSilenceLimit)}
}

// Check evaluates the child's state. The reason is for people and only set for Hung.
func (l *Liveness) Check(v Vitals) (Verdict, string) {
	if l.Limit <= 0 {
		return Fine, ""
	}
	l.count(v)
	switch {
	case v.Busy > l.Limit:
		return Hung, fmt.Sprintf("hung: one handler has been running for %s (limit %s: %s)", seconds(v.Busy), seconds(l.Limit), silenceKey)
	case v.Paused:
		return Fine, ""
	case l.silence > l.Limit && l.asked:
		return Hung, fmt.Sprintf("hung: nothing heard for %s (limit %s: %s)%s", seconds(l.silence), seconds(l.Limit), silenceKey, l.effort(v))
	case due(v.Now.Sub(v.Heard)) && due(v.Now.Sub(v.Sent)):
		l.asked = true
		return SendHeartbeat, ""
	}
	return Fine, ""
}

// Silence returns how long the child has been silent by the last Check, although it had something to answer.
func (l *Liveness) Silence() time.Duration { return l.silence }

func due(since time.Duration) bool { return since >= HeartbeatEvery-heartbeatSlack }

func (l *Liveness) count(v Vitals) {
	switch {
	case l.looked.IsZero():
	case v.Heard.After(l.heard):
		l.silence = min(max(v.Now.Sub(v.Heard), 0), longestStep)
		l.worked, l.measured, l.asked = CPUTime{}, 0, false
	case !v.Paused:
		step := min(max(v.Now.Sub(l.looked), 0), longestStep)
		l.silence += step
		l.measured += step
		l.worked = l.worked.plus(v.CPU.minus(l.cpu))
	}
	l.looked, l.heard, l.cpu = v.Now, v.Heard, v.CPU
}

// effort describes whether the silent child was working or waiting, because the cures differ: a longer limit, or finding out what
// it waits for. Waiting for a core counts as working, because a child gets only a part of one on a busy machine.
func (l *Liveness) effort(v Vitals) string {
	switch {
	case !v.CPUKnown:
		return ""
	case l.worked.Used+l.worked.Queued > l.measured/2:
		return fmt.Sprintf("; it computed all the while (%s of CPU, and %s in the queue for a core): busy, so the limit may be too short",
			seconds(l.worked.Used), seconds(l.worked.Queued))
	default:
		return fmt.Sprintf("; it used %s of CPU meanwhile: it waits for something", seconds(l.worked.Used))
	}
}

func seconds(d time.Duration) string { return d.Round(100 * time.Millisecond).String() }
