package postgres

import (
	"testing"

	"github.com/jackc/pglogrepl"
)

// The server must keep a transaction until all its changes, and all before it, are handled. It sends some again after a lost connection.
func TestTheServerKeepsWhatIsNotHandled(t *testing.T) {
	var p progress
	want := func(done pglogrepl.LSN) {
		t.Helper()
		if got := p.done(); got != done {
			t.Errorf("done up to %d, want %d", got, done)
		}
	}
	first, second, later := change{at: 10, number: 1}, change{at: 10, number: 2}, change{at: 20, number: 1}
	p.receive(first, false)
	p.receive(second, false)
	p.end(11)
	p.receive(later, false)
	p.end(21)
	p.end(11)
	p.sentAll(30)
	p.handle(second)
	want(0)
	p.handle(first)
	want(11)
	p.handle(later)
	want(30)
}

func TestWhatASnapshotHasSeen(t *testing.T) {
	s := segment{Seen: "4294967290:4294967300:4294967292,4294967297", Until: 100} // the IDs wrap around at 4294967296
	for xid, want := range map[uint32]bool{4294967289: true, 4294967291: true, 4294967292: false, 1: false, 3: true, 4: false, 900: false} {
		if s.saw(xid, 100) != want || s.saw(xid, 101) {
			t.Errorf("transaction %d: want %v, and false after the snapshot's position", xid, want)
		}
	}
}
