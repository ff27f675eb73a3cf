package rawpipe

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"
)

func open(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return r, w
}

func TestMoreThanAPipeHoldsArrivesWhole(t *testing.T) {
	for _, blocking := range []bool{false, true} {
		r, w := open(t)
		if blocking && errors.Join(syscall.SetNonblock(int(r.Fd()), false), syscall.SetNonblock(int(w.Fd()), false)) != nil {
			t.Fatal("the pipe can't be made blocking")
		}
		sent := make([]byte, 3<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
		var writer sync.WaitGroup
		writer.Go(func() {
			if n, err := New(w).Write(sent); n != len(sent) || err != nil {
				t.Errorf("Write returned %d, %v", n, err)
			}
			_ = w.Close()
		})
		got, err := io.ReadAll(New(r))
		writer.Wait()
		if err != nil || !bytes.Equal(got, sent) {
			t.Errorf("blocking %v: read %d of %d bytes, %v", blocking, len(got), len(sent), err)
		}
	}
}

func TestADeadlineEndsARead(t *testing.T) {
	r, _ := open(t)
	if err := r.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := New(r).Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("Read returned %v", err)
	}
}

func TestAWriteFailsWhenEitherEndIsClosed(t *testing.T) {
	for _, own := range []bool{false, true} {
		r, w := open(t)
		var reader sync.WaitGroup
		reader.Go(func() {
			_, _ = r.Read(make([]byte, 1)) // the write has begun
			if own {
				_ = w.Close()
			} else {
				_ = r.Close()
			}
		})
		if n, err := New(w).Write(make([]byte, 3<<20)); err == nil || n == 0 {
			t.Errorf("own end %v: Write returned %d, %v", own, n, err)
		}
		reader.Wait()
	}
}
