package slots

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
)

// A slot and its publication belong to one state, because a second reader would take changes from the first. The state's offsets and the
// server's record have the same random ID. A job without checkpoints has no place for an ID, so its name stands for it.
//
// The server and the checkpoint can't be written atomically. The record comes first and is pending; it is confirmed when a checkpoint has
// the ID. A slot whose record is pending is free once its run has ended, so a crash in between needs nobody. Each run holds an advisory
// lock to show that it has not ended, because a slot is not active during a snapshot.

// Holder is the part of an offset that names the slot and the state.
type Holder struct {
	Slot  string `json:"slot"`
	State string `json:"state"` // a random ID
	// Instead is the spout's own name for a slot, if it reads one of another name. The offset applies to Slot while the spout has that name.
	Instead string `json:"instead,omitempty"`
}

func (h Holder) ownName() string { return cmp.Or(h.Instead, h.Slot) }

// Evidence is what a stored offset says about the slot that its state has read.
type Evidence struct {
	Holder                // zero: the offset is from 0.4 or earlier
	Reached pglogrepl.LSN // the slot has not passed it, unless the state is old or another one has read
	System  string        // the server's identifier; "": unknown
}

// Claim is the right of some spouts to their slot. The zero value is that of spouts without offsets. Check, Record, NeedsConfirmation and
// Confirm must not run concurrently.
type Claim struct {
	stored   *Evidence // nil: there is no offset
	slot     string
	own      record
	holder   Holder
	recorded bool // the slot has been the spout's in this run
	pending  bool // the server's record is

	checkpointed atomic.Bool
	lost         atomic.Bool
}

// grace is how long Check waits for the server to notice the end of an earlier connection, and lookEvery how often it asks.
const (
	grace     = 2 * time.Second
	lookEvery = 20 * time.Millisecond
)

// Check returns nil if the spout may alter, read and drop a slot and its publication, and nobody reads the slot. The error is permanent if
// they are another's. conn must stay open while the spout uses them. lacksOffset says that a job without checkpoints would have an offset
// in the database if it had run before, and has none.
func (c *Claim) Check(ctx context.Context, conn *pgconn.PgConn, task *gstorm.TaskContext, slot string, lacksOffset bool) error {
	c.identify(task, slot)
	s, v, err := c.await(ctx, conn, task, lacksOffset)
	switch {
	case err != nil:
		return err
	case s.elsewhere:
		return broker.Permanent(fmt.Errorf("replication slot %s does not belong to this database, and the databases of a server share the names of slots: set the option group to a new name", slot))
	case v == unclaimed:
		return fmt.Errorf("replication slot %s: another run is starting with it, and the spout waits to see whether that keeps it", slot)
	case v != owned:
		return c.refusal(s)
	case s.active:
		return fmt.Errorf("replication slot %s is active for another connection: the spout waits until that ends", slot)
	}
	if changesOwner := s.exists && s.owner.Format != 0 && !s.owner.Pending && !c.matches(s.owner); changesOwner {
		task.Logger.Info("the spout takes over a replication slot", slog.String("slot", slot), slog.String("from_job", s.owner.Job))
	}
	return nil
}

// CheckJob returns the error of Check for another slot whose name has a prefix, if that belongs to a state of the task's job, and the task has
// no checkpoints. Each spout of such a run has its own slot. They must not create any when one of them is refused.
func (c *Claim) CheckJob(ctx context.Context, conn *pgconn.PgConn, task *gstorm.TaskContext, prefix string) error {
	if task.Commits || task.Config[gstorm.SlotTakeover] != nil {
		return nil
	}
	names, err := query(ctx, conn, `SELECT slot_name FROM pg_replication_slots WHERE starts_with(slot_name, $1) AND database = current_database()
		AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $2) ORDER BY 1`, prefix, c.slot)
	if err != nil {
		return err
	}
	for _, name := range names {
		other := &Claim{slot: string(name[0])}
		s, err := readStatus(ctx, conn, other.slot)
		if err != nil {
			return err
		}
		if belongsToState := s.owner.Job == task.Topology && s.owner.State != "" && !s.owner.Pending; belongsToState {
			return other.refusal(s)
		}
	}
	return nil
}

// identify sets who claims which slot, at the first connection.
func (c *Claim) identify(task *gstorm.TaskContext, slot string) {
	if c.slot != "" {
		return
	}
	c.slot, c.own = slot, record{Format: recordFormat, Job: task.Topology}
	if !task.Commits {
		return
	}
	if c.stored != nil && c.stored.Slot == slot {
		c.own.State = c.stored.State
		c.checkpointed.Store(true)
	} else {
		c.own.State = rand.Text()
	}
	c.holder = Holder{Slot: slot, State: c.own.State}
}

// await returns the status of the slot and the verdict, when no other run is in the way or the grace has passed. If the spout is alone, the
// verdict is owned or refused.
func (c *Claim) await(ctx context.Context, conn *pgconn.PgConn, task *gstorm.TaskContext, lacksOffset bool) (status, verdict, error) {
	takeovers, _, _ := task.Config.Strings(gstorm.SlotTakeover) // the configuration was validated
	for begin := time.Now(); ; {
		locked, err := one(ctx, conn, "SELECT 1 WHERE pg_try_advisory_lock(hashtext('gstorm'), hashtext($1))", c.slot)
		if err != nil {
			return status{}, refused, err
		}
		s, err := c.read(ctx, conn)
		if err != nil {
			return s, refused, err
		}
		v := c.judge(s, lacksOffset)
		alone := locked != nil && !s.active
		if v != refused && alone || slices.Contains(takeovers, c.takeover(s)) {
			v = owned
		}
		if v == refused || v == owned && !s.active || time.Since(begin) > grace {
			return s, v, nil
		}
		if err := broker.Wait(ctx, lookEvery); err != nil {
			return s, refused, err
		}
	}
}

// read returns the status of the slot, with the server's identifier if the user may know it.
func (c *Claim) read(ctx context.Context, conn *pgconn.PgConn) (status, error) {
	s, err := readStatus(ctx, conn, c.slot)
	if err != nil {
		return s, err
	}
	allowed, err := one(ctx, conn, "SELECT 1 WHERE has_function_privilege('pg_control_system()', 'EXECUTE')")
	if allowed == nil {
		return s, err
	}
	row, err := one(ctx, conn, "SELECT system_identifier + CASE WHEN system_identifier < 0 THEN 2::numeric ^ 64 ELSE 0 END::numeric(20) FROM pg_control_system()") // offsets have it without a sign
	if row != nil {
		s.system = string(row[0])
	}
	return s, err
}

// verdict says whether a spout may use a slot.
type verdict int

const (
	refused   verdict = iota
	unclaimed         // it may, when no other run uses the slot
	inherited         // it may, but is refused if another run uses the slot
	owned
)

// matches reports whether a record names the spout.
func (c *Claim) matches(r record) bool {
	return r.Format != 0 && r.State == c.own.State && (r.State != "" || r.Job == c.own.Job)
}

func (c *Claim) judge(s status, lacksOffset bool) verdict {
	hasState, hasRecord := c.own.State != "", s.owner.Format != 0
	switch {
	case s.elsewhere:
		return refused
	case c.matches(s.owner), c.recorded && !hasRecord:
		return owned
	case !s.exists, s.intended, s.owner.Pending:
		return unclaimed
	case hasRecord && s.owner.State == "" && s.owner.Job == c.own.Job: // the job has got checkpoints
		return inherited
	case hasRecord && hasState && c.fitsWithoutID(s): // no checkpoint has followed the adoption, or 0.4 has run since
		return inherited
	case hasRecord:
		return refused
	case hasState && c.hasRead(s), !hasState && !lacksOffset:
		return owned
	}
	return refused
}

// hasRead reports whether the stored offset can be one of the slot.
func (c *Claim) hasRead(s status) bool {
	if c.stored == nil {
		return false
	}
	otherSlot := c.stored.Slot != "" && c.stored.Slot != c.slot
	otherServer := c.stored.System != "" && s.system != "" && c.stored.System != s.system
	return !otherSlot && !otherServer
}

// fitsWithoutID reports whether the stored offset is from 0.4 or earlier, and nobody has read from the slot since.
func (c *Claim) fitsWithoutID(s status) bool {
	return c.hasRead(s) && c.stored.State == "" && s.confirmed <= c.stored.Reached
}

// takeover returns the entry of gstorm.SlotTakeover for the slot. It has the position, so that an entry that is left in a configuration or
// copied to another job takes nothing later.
func (c *Claim) takeover(s status) string { return fmt.Sprintf("%s@%s", c.slot, s.confirmed) }

func (c *Claim) refusal(s status) error {
	owner := "another job or state"
	switch {
	case s.owner.State != "":
		owner = "a state of the job " + s.owner.Job + " that this run does not have"
	case s.owner.Format != 0:
		owner = "the job " + s.owner.Job + ", which runs without --state"
	}
	return broker.Permanent(fmt.Errorf("replication slot %s belongs to %s. To run beside it, set the option group to a new name. "+
		"After a takeover, a copy with start: first needs --resnapshot TABLE to remove deleted rows, and a table makes no events of the unread changes. "+
		"If that owner is gone for good, take the slot over with --set %s=%s", c.slot, owner, gstorm.SlotTakeover, c.takeover(s)))
}

// Record stores the spout as the owner. It follows Check, and the publication must exist.
func (c *Claim) Record(ctx context.Context, conn *pgconn.PgConn) error {
	s, err := readStatus(ctx, conn, c.slot)
	if err != nil {
		return err
	}
	next := c.own
	outlastsCrash := next.State == "" || c.checkpointed.Load() || s.exists && c.fitsWithoutID(s)
	next.Pending = !outlastsCrash
	if unchanged := c.matches(s.owner) && s.owner.Pending == next.Pending; !unchanged {
		if err := next.write(ctx, conn, c.slot, s.home); err != nil {
			return err
		}
	}
	c.recorded, c.pending = true, next.Pending && s.home != nowhere
	return nil
}

// Checkpointed notes that a checkpoint has the Holder. Any goroutine may call it.
func (c *Claim) Checkpointed() { c.checkpointed.Store(true) }

// NeedsConfirmation reports whether Confirm is due.
func (c *Claim) NeedsConfirmation() bool { return c.pending && c.checkpointed.Load() }

// Confirm makes a pending record final, unless another run has replaced it.
func (c *Claim) Confirm(ctx context.Context, conn *pgconn.PgConn) error {
	s, err := readStatus(ctx, conn, c.slot)
	if err != nil {
		return err
	}
	if s.owner.Format != 0 && !c.matches(s.owner) {
		c.lost.Store(true)
	} else if err := c.own.write(ctx, conn, c.slot, s.home); err != nil {
		return err
	}
	c.pending = false
	return nil
}

// Lost returns an error once if Confirm has found another owner. The spout then connects again. Any goroutine may call it.
func (c *Claim) Lost() error {
	if c.lost.Swap(false) {
		return fmt.Errorf("replication slot %s: another run has taken it", c.slot)
	}
	return nil
}
