package broker

import (
	"testing"
	"time"

	"github.com/gstorm/gstorm"
)

func TestWideMessagesWaitForAcksButNotForEver(t *testing.T) {
	w := newWindow(gstorm.Config{gstorm.StateMemory: 64})
	wide := &Message{Data: make([]byte, 3<<20)}
	want := func(full bool) {
		t.Helper()
		if w.full() != full {
			t.Errorf("%+v: full is not %v", w, full)
		}
	}
	first := w.take(wide)
	want(false)
	w.take(wide)
	want(true)
	w.release(first)
	want(false)
	w.take(wide)
	want(true)
	w.fullSince = time.Now().Add(-windowPatience) // a bolt holds its acks
	want(false)
}
