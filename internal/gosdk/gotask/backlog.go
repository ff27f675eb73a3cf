package gotask

import "sync"

// backlogBytes limits how much is read ahead of the component. It is enough that the component rarely waits for
// gstorm. It is also large enough to read the heartbeats behind tuples that the component has not begun with, even if
// the frames are small.
const backlogBytes = 256 << 10

// frameCost is the memory that a frame takes besides its tuples.
const frameCost = 128

// backlog is the queue of frames for the component. One goroutine puts, and one takes.
type backlog struct {
	mu     sync.Mutex // guards all below
	change sync.Cond
	frames []frame
	bytes  int
	closed bool // no more frames will be put
	ended  bool // no more frames will be taken
	lifted bool // there is no limit
}

func newBacklog() *backlog {
	b := &backlog{}
	b.change.L = &b.mu
	return b
}

// put waits for room and adds a frame. It returns false if the component takes no more frames.
func (b *backlog) put(f frame) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.bytes >= backlogBytes && !b.lifted && !b.ended {
		b.change.Wait()
	}
	if b.ended {
		return false
	}
	b.frames = append(b.frames, f)
	b.bytes += frameCost + len(f.tuples)
	b.change.Signal()
	return true
}

// take waits for frames and returns all that are in the queue, in the memory of frames. It returns none at the end.
func (b *backlog) take(frames []frame) []frame {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.frames) == 0 && !b.closed {
		b.change.Wait()
	}
	clear(frames)
	taken := b.frames
	b.frames, b.bytes = frames[:0], 0
	b.change.Signal()
	return taken
}

// empty reports whether no frame is waiting.
func (b *backlog) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.frames) == 0
}

// lift removes the limit, or restores it. The component lifts it while it waits for a frame that may be behind many others.
func (b *backlog) lift(lifted bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lifted = lifted
	b.change.Broadcast()
}

// close records that no more frames will be put.
func (b *backlog) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.change.Broadcast()
}

// end records that no more frames will be taken.
func (b *backlog) end() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ended = true
	b.change.Broadcast()
}
