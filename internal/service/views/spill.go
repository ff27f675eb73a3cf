package views

import (
	"fmt"
	"log/slog"

	"github.com/google/btree"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
)

// pacedEvery is after how many writes it is checked whether the disk is behind.
const pacedEvery = 256

// makeRoom returns a snapshot with the same state as one, which is the current one if there is any. Above the budget it moves all items to disk.
func (t *Table) makeRoom(s *snapshot) (_ *snapshot, err error) {
	if t.spill == nil || s.bytes <= t.spill.Resident() {
		return s, nil
	}
	if t.disk == nil {
		t.log.Info("the state of a view exceeds its memory budget, so it spills to disk", slog.String("component", t.component))
		if t.disk, err = t.spill.Open(t.spill.Budget / 4); err != nil {
			return nil, err
		}
	}
	t.awaitReaders() // those of earlier snapshots would see later values; s hides what is written
	var name, record []byte
	n := 0
	s.items.Ascend(func(i item) bool {
		if name = i.appendName(name[:0]); i.value == nil {
			err = t.disk.Delete(name)
		} else {
			record = i.appendRecord(record[:0])
			err = t.disk.Set(name, record)
		}
		if n++; err == nil && n%pacedEvery == 1 {
			err = t.pace()
		}
		return err == nil
	})
	return &snapshot{number: s.number, items: btree.NewG(degree, item.less), disk: t.disk}, err
}

// awaitReaders waits for the calls of read that have begun.
func (t *Table) awaitReaders() {
	t.reading.Lock()
	defer t.reading.Unlock()
}

// pace waits while the disk is behind. A full one is an error, because commits would pile up in memory.
func (t *Table) pace() error {
	if full := spill.Await(t.disk, t.Ended); full != nil {
		return fmt.Errorf("the disk to which it spills is full: free some space, or change %s or %s: %w", gstorm.StateSpillDir, gstorm.StateMemory, full)
	}
	return t.over.Err()
}

// closeDisk frees the disk space of a table that has ended.
func (t *Table) closeDisk() {
	if t.disk == nil {
		return
	}
	t.reading.Lock()
	defer t.reading.Unlock()
	t.current.Store(nil)
	if err := t.disk.Close(); err != nil {
		t.log.Error("the spilled state of a view can't be removed", "error", err)
	}
}
