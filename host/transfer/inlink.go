package transfer

import (
	"bufio"
	"encoding/binary"
	"maps"
	"net"
	"slices"
	"sync"
)

// inlink receives from one process of a peer, over successive connections.
type inlink struct {
	reading sync.Mutex // held by the connection that is being read

	mu       sync.Mutex // guards all below
	conn     net.Conn   // the newest connection; nil: there was none
	closed   bool       // the peer's process has ended: nothing more is accepted from it
	received uint64     // number of frames since the link began
	told     uint64     // number of frames that were confirmed
	changed  map[int]bool
	wake     chan struct{} // holds one element when there is something to tell the peer
}

func newInlink() *inlink { return &inlink{changed: map[int]bool{}, wake: make(chan struct{}, 1)} }

// take makes conn the current connection and closes the previous one. It returns with reading locked, or false if the peer's
// process has ended.
func (in *inlink) take(conn net.Conn) bool {
	in.mu.Lock()
	before := in.conn
	in.conn = conn
	in.mu.Unlock()
	if before != nil {
		_ = before.Close()
	}
	in.reading.Lock()
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.closed || in.conn != conn {
		in.reading.Unlock()
		return false
	}
	return true
}

// close accepts nothing more.
func (in *inlink) close() {
	in.mu.Lock()
	in.closed = true
	conn := in.conn
	in.mu.Unlock()
	if conn != nil {
		_ = conn.Close()
	}
}

// begin returns how many frames have come, for the answer to a greeting. That answer also lists the full queues, so earlier news
// about them is dropped.
func (in *inlink) begin() uint64 {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.told = in.received
	clear(in.changed)
	return in.received
}

// count records that a frame was handled. It returns false if the peer's process has ended in the meantime.
func (in *inlink) count() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.received++
	return !in.closed
}

// tell sends the peer a change of a queue.
func (in *inlink) tell(task int, full bool) {
	in.mu.Lock()
	in.changed[task] = full
	in.mu.Unlock()
	in.signal()
}

func (in *inlink) signal() {
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

// news appends what the peer has to be told; nothing if there is none.
func (in *inlink) news(dst []byte) []byte {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.received > in.told {
		in.told = in.received
		dst = binary.AppendUvarint(append(dst, receivedNews), in.received)
	}
	for _, task := range slices.Sorted(maps.Keys(in.changed)) {
		kind := roomyNews
		if in.changed[task] {
			kind = fullNews
		}
		dst = binary.AppendUvarint(append(dst, kind), uint64(task))
	}
	clear(in.changed)
	return dst
}

// confirmEvery is the number of bytes after which frames are confirmed, even if more are waiting to be read.
const confirmEvery = 256 << 10

// read handles frames until the connection breaks.
func (in *inlink) read(from *bufio.Reader, handle func(kind byte, body []byte)) error {
	since, awaited := 0, false
	for {
		kind, body, err := readFrame(from)
		if err != nil {
			return err
		}
		handle(kind, body)
		if !in.count() {
			return errEnded
		}
		since += len(body)
		awaited = awaited || !isPost(kind)
		if since >= confirmEvery || awaited && from.Buffered() == 0 {
			since, awaited = 0, false
			in.signal()
		}
	}
}

// write sends news to the peer until the connection breaks or stop is closed.
func (in *inlink) write(conn net.Conn, stop <-chan struct{}) {
	var news []byte
	for {
		select {
		case <-stop:
			return
		case <-in.wake:
		}
		if news = in.news(news[:0]); len(news) == 0 {
			continue
		}
		if _, err := conn.Write(news); err != nil {
			_ = conn.Close() // this also ends the reader
			return
		}
	}
}
