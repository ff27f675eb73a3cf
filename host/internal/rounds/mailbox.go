// Package rounds carries the messages between the tasks of a lockstep.Bolt, and has them agree on each round.
//
// A round begins with a vote, in which every task sends every task one message, as in each exchange that follows. So messages need no numbers.
// A task votes from inside its checkpoint gate, and stays there until the round is over. It would wait for ever for a task whose gate a checkpoint
// has closed. So the mailbox of a task that is away declines for it, and the task asks for another vote when it is back.
package rounds

import (
	"context"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/host/internal/notify"
)

// Mailbox has the messages for one task. Any goroutine may call Deliver, and the task's calls the other methods.
type Mailbox struct {
	// Wake holds one element when a message may have come.
	Wake chan struct{}

	send     func(to int, message []byte)
	received [][]byte

	mu        sync.Mutex // guards all below
	queues    [][][]byte // by sender
	filled    int        // queues that are not empty
	ignored   []int      // by sender: messages of declined votes that have yet to come
	absence   Flags      // the answer to votes; 0: the task is here
	owes      bool       // a vote was declined
	declining int        // answers that are being sent
	declined  sync.Cond  // signalled after each
}

// NewMailbox returns the mailbox of one of so many tasks, which is away. send has the task with an index get a message, in order and without waiting.
func NewMailbox(tasks int, send func(to int, message []byte)) *Mailbox {
	m := &Mailbox{
		Wake: make(chan struct{}, 1), send: send, received: make([][]byte, tasks),
		queues: make([][][]byte, tasks), ignored: make([]int, tasks), absence: Declines,
	}
	m.declined.L = &m.mu
	return m
}

// Deliver takes a message from the task with an index.
func (m *Mailbox) Deliver(from int, message []byte) {
	m.mu.Lock()
	if m.ignored[from] > 0 {
		m.ignored[from]--
		m.mu.Unlock()
		return
	}
	if len(m.queues[from]) == 0 {
		m.filled++
	}
	m.queues[from] = append(m.queues[from], message)
	wakes := m.filled == len(m.queues) || m.filled == 1
	m.declineAndUnlock()
	if wakes {
		notify.Send(m.Wake)
	}
}

// declineAndUnlock answers the votes that have come, if the task is away. It sends without the lock, because the answer can have the
// mailbox of another task decline too.
func (m *Mailbox) declineAndUnlock() {
	defer m.mu.Unlock()
	for m.absence != 0 && m.filled > 0 {
		for from := range m.queues {
			if len(m.queues[from]) == 0 {
				m.ignored[from]++
			} else {
				m.take(from)
			}
		}
		m.owes = true
		m.declining++
		answer := Vote{Flags: m.absence}.encode()
		m.mu.Unlock()
		for to := range m.queues {
			m.send(to, answer)
		}
		m.mu.Lock()
		m.declining--
		m.declined.Broadcast()
	}
}

func (m *Mailbox) take(from int) []byte {
	queue := m.queues[from]
	message := queue[0]
	m.queues[from] = slices.Delete(queue, 0, 1)
	if len(queue) == 1 {
		m.filled--
	}
	return message
}

// Leave has all votes answered with Declines or HasEnded, until Return. The task must not be in a round.
func (m *Mailbox) Leave(answer Flags) {
	m.mu.Lock()
	m.absence = answer
	m.declineAndUnlock()
}

// Return ends an absence, and reports whether a vote was declined. The task then has to begin the next one.
func (m *Mailbox) Return() (owes bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.absence = 0
	for m.declining > 0 { // or the task's next vote could overtake the answer
		m.declined.Wait()
	}
	owes, m.owes = m.owes, false
	return owes
}

// Called reports whether another task has begun a vote. The task must not be in a round.
func (m *Mailbox) Called() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.filled > 0
}

// Exchange is lockstep.Peers.Exchange. It only fails if ctx ends.
func (m *Mailbox) Exchange(ctx context.Context, messages [][]byte) ([][]byte, error) {
	for to, message := range messages {
		m.send(to, message)
	}
	for !m.takeAll() {
		select {
		case <-m.Wake:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return m.received, nil
}

func (m *Mailbox) takeAll() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.filled < len(m.queues) {
		return false
	}
	for from := range m.queues {
		m.received[from] = m.take(from)
	}
	return true
}
