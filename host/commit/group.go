package commit

import (
	"errors"
	"maps"
	"slices"
)

// Step is what the members of a group do, or ask for.
type Step uint8

// The steps, in their order. Want and Finish are requests to the leading worker.
const (
	Join Step = iota + 1
	Settle
	Pause
	Rest
	Seal
	Go
	Write
	Tell
	End     // there are no more commits
	Want    // somebody only waits for a commit
	Finish  // the member ends, and waits until what it has is stored and written
	Proceed // it is: the next stage of bolts may end
	Gather  // between Go and Write, if the commit carries tuples
)

// Member is one process of a worker.
type Member struct {
	Worker int    `json:"worker"`
	Life   string `json:"life"`
}

// Message goes from the leading worker to a member, or back with Done set.
type Message struct {
	Step Step `json:"step"`
	Done bool `json:"done,omitempty"`
	// Number is the commit with which the sender has begun. It belongs to Join.
	Number uint64 `json:"number,omitempty"`
	// Members are all of the group. They belong to Join.
	Members []Member `json:"members,omitempty"`
	// More says that the commit has tuples for writers of the sender (Seal, done), or that the sender needs a commit before it proceeds (Finish).
	More bool `json:"more,omitempty"`
	// Stop says that the sender can't do the step, and nobody will wait for that: a writer can't write what the last commit has for it (Settle,
	// done), or tuples are given up (Rest and Seal, done). There is no last commit then (End).
	Stop bool `json:"stop,omitempty"`
	// Moved says that the sender has handled or emitted something since it has rested the last time. It belongs to Rest, done.
	Moved bool `json:"moved,omitempty"`
	// Stage is which stage of bolts is to end next, from 1. It belongs to Finish and Proceed; 0: all have ended, and the last commit follows.
	Stage int `json:"stage,omitempty"`
	// Times say how far time is at each bolt that is told so: what a member has told its tasks (Pause, done), or what all have to tell them
	// (Rest).
	Times map[string]int64 `json:"times,omitempty"`
	// Carry says that the sender can carry tuples (Join, done), that another run may finish its tuples (Finish), that the commit carries
	// them (Settle to Gather), that the sender has stored some (Gather, done), and that the last commit has some (End).
	Carry bool `json:"carry,omitempty"`
	// Last says that all members have finished, and only wait for the commit. It belongs to Settle.
	Last bool `json:"last,omitempty"`
	// Busy says that the sender can't be stored at this moment, so the commit is attempted again. It belongs to Rest and Gather, done.
	Busy bool `json:"busy,omitempty"`
	// Throttle says that this lasts until tuples are answered (with Busy), and that spouts have to pause therefore (Settle).
	Throttle bool `json:"throttle,omitempty"`
	// Keeps says that a bolt of the sender (Rest, done), or of any member (Seal), answers its tuples only when more have come.
	Keeps bool `json:"keeps,omitempty"`
	// Close is a stage of bolts, from 1: the first in which the sender has bolts that must close before the last commit (Gather, done), or the
	// one whose bolts close now (Settle). 0: none.
	Close int `json:"close,omitempty"`
}

// Letter is a message with its receiver, which may be the sender.
type Letter struct {
	To Member
	Message
}

// ErrAnew says that the process can't go on with what it knows, and has to begin again with the last commit.
var ErrAnew = errors.New("another process of the topology has ended: all workers restart from the last checkpoint")

// Group is what one worker knows of its group.
type Group struct {
	self  Member
	began uint64 // the commit that the process has begun with

	members  []Member // sorted: the first one leads
	whole    bool     // the members have all tasks of the topology
	ready    bool     // Begin was called since the members have changed
	joined   bool     // what the members do from now on depends on each other
	ended    bool     // there are no more commits
	broken   bool     // the process has to begin again
	mayCarry bool     // see AllowCarrying
	asked    *Message // a Join that came before its members were known here

	finishing *Message // a Finish that waits until the group has begun; nil: there is none

	// Only the leading worker uses these.
	step     Step            // which all are doing; 0: none
	left     map[Member]bool // members that have not done it
	times    map[string]int64
	finished map[Member]Message // the Finish of the members that wait for Proceed or End
	ending   bool               // stages of bolts end, so there are only commits that all members wait for
	last     bool               // no commit follows the current one before Proceed or End, but for more
	more     bool               // the current commit has tuples for writers, which the next one will know to be written
	moved    bool               // a member has not rested since all have done so the last time
	rests    int                // how often all have rested for the current commit

	carriers  int  // members that can carry tuples
	carry     bool // the current commit does
	finishes  bool // all members wait for it
	carried   bool // and has some
	busy      bool // a member can't be stored in the current attempt
	throttle  bool // and has to have tuples answered first
	keeps     bool // a member has said Keeps
	throttles int  // attempts for the current commit that have failed for that reason

	unclosed int // the lowest Close that members have answered for the current commit
	closing  int // the last Close that was ordered
}

// patientAttempts is how often a commit is attempted before spouts pause for it. Most tuples that can't be carried are answered at once.
const patientAttempts = 3

// mostRests limits how often the members rest for a commit, because bolts may emit at every tick.
const mostRests = 50

// New returns the group of a process that has begun with a commit. It has no members.
func New(self Member, began uint64) *Group {
	return &Group{self: self, began: began, finished: map[Member]Message{}}
}

// AllowCarrying lets the next commits carry tuples, if this worker leads and all members can. Without it, commits wait until no tuple is
// in flight, as those of earlier versions do.
func (g *Group) AllowCarrying(allowed bool) { g.mayCarry = allowed }

// Leads reports whether this worker leads the group.
func (g *Group) Leads() bool { return len(g.members) > 0 && g.members[0] == g.self }

// Joined reports whether what this process knows depends on that of the others.
func (g *Group) Joined() bool { return g.joined }

// Ended reports whether there are no more commits.
func (g *Group) Ended() bool { return g.ended }

// Alone reports whether this worker has all tasks, so the group needs no other member.
func (g *Group) Alone() bool { return len(g.members) == 1 && g.whole && !g.broken }

// SetMembers says which processes run the topology, and whether these have all its tasks. The error is ErrAnew if the group has lost or got
// a member. The caller must not connect this process with new ones then: they would get tuples of a run that is over.
func (g *Group) SetMembers(list []Member, whole bool) ([]Letter, error) {
	if g.broken {
		return nil, ErrAnew
	}
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b Member) int { return a.Worker - b.Worker })
	g.whole = whole
	if slices.Equal(list, g.members) {
		return g.join(), nil
	}
	g.members = list
	if g.ended {
		return nil, nil
	}
	if g.joined {
		g.broken = true
		return nil, ErrAnew
	}
	g.step, g.ready = 0, false // or a member could join that does not know yet who is new, and would have to begin again when it hears of that
	clear(g.finished)          // it comes again with the next Join
	if g.asked != nil && !g.Leads() {
		letters, _, err := g.receiveOrder(list[0], *g.asked)
		return letters, err
	}
	return g.join(), nil
}

// Begin says that the workers may begin: all are ready, and know the members. It may be called again, and has to be when the members have changed.
func (g *Group) Begin() []Letter {
	g.ready = true
	return g.join()
}

func (g *Group) join() []Letter {
	if !g.ready || !g.whole || g.joined || g.ended || g.broken || g.step != 0 || !g.Leads() {
		return nil
	}
	g.carriers = 0
	return g.order(Message{Step: Join, Number: g.began, Members: g.members})
}

// Due returns what begins the next commit. It is nil if there is nothing to do here: another worker leads, or a commit is being made.
func (g *Group) Due() []Letter {
	if g.ending {
		return nil
	}
	return g.begin()
}

func (g *Group) begin() []Letter {
	if !g.joined || g.step != 0 || g.ended || g.broken || !g.Leads() {
		return nil
	}
	g.carry, g.throttles, g.throttle = g.mayCarry && g.carriers == len(g.members), 0, false
	if g.finishes = len(g.finished) == len(g.members); g.finishes {
		for _, m := range g.finished {
			g.carry = g.carry && m.Carry
		}
	}
	return g.attempt()
}

// attempt begins the current commit, or begins it again.
func (g *Group) attempt() []Letter {
	if g.throttle {
		g.throttles++
	}
	g.times, g.more, g.moved, g.rests, g.carried, g.busy, g.throttle = nil, false, false, 0, false, false, false
	g.unclosed = 0
	return g.order(Message{Step: Settle, Carry: g.carry, Throttle: g.throttles >= patientAttempts, Last: g.finishes, Close: g.closing})
}

// Ask returns a request to the leading worker: Want or Finish. A Finish waits until the group has begun.
func (g *Group) Ask(m Message) []Letter {
	m.Done = true
	if m.Step == Finish && !g.joined {
		g.finishing = &m
		return nil
	}
	if len(g.members) == 0 {
		return nil
	}
	return []Letter{{g.members[0], m}}
}

// Done says that this worker has done the step of m.
func (g *Group) Done(m Message) []Letter {
	m.Done = true
	return []Letter{{g.members[0], m}}
}

// Fail says that the last commit can't be stored, so that none is waited for.
func (g *Group) Fail() []Letter { return g.order(Message{Step: End, Stop: true}) }

// Receive takes a message. do is what the worker has to do now; its Step is 0 if there is nothing. The caller calls Done after a Settle,
// Pause, Rest, Seal, Gather and Write. Want asks it to call Due soon. The error is ErrAnew if this process knows less than another one.
func (g *Group) Receive(from Member, m Message) (letters []Letter, do Message, err error) {
	switch {
	case g.ended, g.broken: // the others must not commit without what a missing one knew
		return nil, do, nil
	case m.Step == Want:
		return nil, m, nil
	case m.Done:
		letters, err = g.receiveDone(from, &m)
	default:
		letters, do, err = g.receiveOrder(from, m)
	}
	g.broken = g.broken || err != nil
	return letters, do, err
}

func (g *Group) receiveOrder(from Member, m Message) (letters []Letter, do Message, err error) {
	g.asked = nil
	switch {
	case m.Step == Join && !slices.Equal(m.Members, g.members):
		g.asked = &m // the members will be known here soon, or the leading worker will hear of others
	case len(g.members) == 0 || from != g.members[0]:
	case m.Step != Join:
		g.ended = g.ended || m.Step == End
		return nil, m, nil
	case g.began < m.Number:
		return nil, do, ErrAnew
	default:
		g.joined = g.joined || !g.Leads() // others may send tuples before the next order comes, but none before the leading worker says so
		letters = []Letter{{from, Message{Step: Join, Done: true, Number: g.began, Carry: true}}}
		if g.finishing != nil && !g.Leads() {
			letters = append(letters, Letter{from, *g.finishing})
		}
		return letters, do, nil
	}
	return nil, do, nil
}

func (g *Group) receiveDone(from Member, m *Message) ([]Letter, error) {
	if !slices.Contains(g.members, from) || !g.Leads() {
		return nil, nil
	}
	switch m.Step {
	case Finish:
		g.finished[from] = *m
		return g.finish(), nil
	case Join:
		if m.Number > g.began {
			return nil, ErrAnew
		}
	case Pause:
		for bolt, time := range m.Times {
			if g.times == nil {
				g.times = map[string]int64{}
			}
			if known, ok := g.times[bolt]; !ok || time > known {
				g.times[bolt] = time
			}
		}
	}
	if m.Step != g.step || !g.left[from] {
		return nil, nil
	}
	if m.Stop {
		return g.order(Message{Step: End, Stop: true}), nil
	}
	g.more, g.moved, g.keeps = g.more || m.More, g.moved || m.Moved, g.keeps || m.Keeps
	g.busy, g.throttle, g.carried = g.busy || m.Busy, g.throttle || m.Throttle, g.carried || m.Step == Gather && m.Carry
	if m.Close > 0 && (g.unclosed == 0 || m.Close < g.unclosed) {
		g.unclosed = m.Close
	}
	if m.Step == Join && m.Carry {
		g.carriers++
	}
	if delete(g.left, from); len(g.left) > 0 {
		return nil, nil
	}
	return g.next(), nil
}

// next returns the orders that follow when all members have done a step.
func (g *Group) next() []Letter {
	switch g.step {
	case Join:
		g.joined = true
		if g.finishing != nil {
			g.finished[g.self] = *g.finishing
		}
		letters := g.order(Message{Step: Go})
		return append(letters, g.finish()...)
	case Settle:
		return g.order(Message{Step: Pause, Carry: g.carry})
	case Pause:
		return g.order(Message{Step: Rest, Times: maps.Clone(g.times), Carry: g.carry})
	case Rest:
		if g.busy {
			return append(g.order(Message{Step: Go}), g.attempt()...)
		}
		if g.rests++; g.moved && g.rests < mostRests {
			g.moved = false
			return g.order(Message{Step: Rest, Times: maps.Clone(g.times)})
		}
		return g.order(Message{Step: Seal, Carry: g.carry, Keeps: g.keeps})
	case Seal:
		letters := g.order(Message{Step: Go})
		if g.carry {
			return append(letters, g.order(Message{Step: Gather, Carry: true})...)
		}
		return append(letters, g.write())
	case Gather:
		if g.busy {
			return g.attempt()
		}
		return []Letter{g.write()}
	case Write:
		letters := g.order(Message{Step: Tell})
		return append(letters, g.afterCommit()...)
	}
	return nil
}

// afterCommit returns the orders that follow a stored commit.
func (g *Group) afterCommit() []Letter {
	switch {
	case !g.last || g.more:
		return g.finish()
	case !g.carried && g.closing == 0: // a closed bolt could not handle what the stages before it emit at their end
		return g.proceed()
	case g.unclosed > 0:
		g.closing = g.unclosed
		return g.finish()
	}
	return g.order(Message{Step: End, Carry: true})
}

func (g *Group) write() Letter {
	g.step, g.left = Write, map[Member]bool{g.self: true}
	return Letter{g.self, Message{Step: Write}}
}

// finish begins a commit if all members wait for it, or lets them go on if none of them needs one.
func (g *Group) finish() []Letter {
	if g.step != 0 || !g.joined || len(g.finished) < len(g.members) {
		return nil
	}
	needed := g.last
	for _, m := range g.finished {
		needed = needed || m.More || m.Stage == 0
	}
	if !needed {
		return g.proceed()
	}
	letters := g.begin()
	g.last = letters != nil
	return letters
}

// proceed lets all members end the next stage of bolts, or says that there are no more commits.
func (g *Group) proceed() []Letter {
	next := Message{Step: Proceed}
	for _, m := range g.finished {
		if next.Stage = m.Stage; m.Stage == 0 { // a member may be of a version that ends its bolts behind the last commit
			next.Step = End
			break
		}
	}
	clear(g.finished)
	g.ending, g.last = true, false
	return g.order(next)
}

// order returns an order for all members. Only the steps that bring the next one wait for answers.
func (g *Group) order(m Message) (letters []Letter) {
	g.step, g.left = 0, nil
	if m.Step <= Seal || m.Step == Gather {
		g.step, g.left = m.Step, map[Member]bool{}
	}
	for _, to := range g.members {
		if g.left != nil {
			g.left[to] = true
		}
		letters = append(letters, Letter{to, m})
	}
	return letters
}
