package sink

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/internal/value/record"
)

// history is what is known of the record that a target has of a sender. The record must lie between recorded and reach.
//
// recorded is not simply the last group that counts as written: a group whose tuples were all refused may have left no record, and released
// versions have stored none. reach is not the last group that was sealed: a run from an older copy of the state would seal its way up to the
// record. For the same reason an outbox names no groups before its own record was compared, or the next run would take them for written.
//
// A sender with another prefix than the state's is one of a savepoint, which has no history, so that a savepoint always gets past a mismatch. Or
// it is one of the first run of several workers, each of which makes a prefix. Its record can only be behind, because it names no more groups.
// The senders of a renamed sink have no history, because another sink may have their id now.
type history struct {
	target   string // digest of gstorm.Record.Target; recorded is about that target
	since    uint64 // the last group that an earlier target may have; a record above it is of this target, whatever its address is now
	recorded uint64 // the last group that is known to have left its number there
	written  uint64 // the last group that counts as written
	reach    uint64 // the last group that a sink may have got, in this run or an earlier one
	moved    bool   // the target has changed in this run
	compared bool   // in this run
}

// unlimited is the reach of a sender with another prefix. It is the largest integer that all languages read exactly.
const unlimited = 1<<53 - 1

// compare checks a record, and learns from it. warning says why the target lacks rows although the run may continue; "": it does not.
func (h *history) compare(r gstorm.Record) (warning string, m *Mismatch) {
	target, least := digest(r.Target), h.recorded
	isOther := target != h.target && r.Number <= h.since
	if isOther || r.Expires && r.Number == 0 {
		least = 0
	}
	if allowed := (record.Range{Least: least, Most: h.reach}); !allowed.Contains(r.Number) {
		return "", &Mismatch{Found: r.Number, Allowed: allowed, Reason: r.Partial}
	}
	if r.Number > 0 && r.Number <= h.written && !h.moved {
		warning = r.Gone
	}
	if isOther && r.Number < h.recorded || warning != "" && h.target != "" && target != h.target {
		warning = "the sink has another target than at the last checkpoint; the rows that it has written before are not written again, unless the plan says so"
		h.moved = true
	}
	if isOther {
		h.since = h.reach
	}
	h.target, h.recorded, h.compared = target, min(r.Number, h.written), true
	return warning, nil
}

// digest returns what is stored of a target, whose address may be a secret.
func digest(target string) string {
	if target == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(target))
	return hex.EncodeToString(sum[:8])
}

// Mismatch says that a target and the checkpoint disagree about what was written. Its text has the ways to continue.
type Mismatch struct {
	Writer  string
	Found   uint64 // the number of the record; 0: there is none
	Allowed record.Range
	Reason  string // of a gstorm.MismatchError, in place of the numbers
}

// Ahead reports whether the target has groups that the checkpoint does not know.
func (m *Mismatch) Ahead() bool { return m.Found > m.Allowed.Most }

const fromSavepoint = `
To start from a savepoint of this checkpoint:
  with --state OLD, a directory or URL: gstorm savepoint create OLD --output FILE, then gstorm run again with --state NEW --from-savepoint FILE
  in a cluster, also after a repair of the target: gstorm submit again with --from-savepoint ID, where ID is the one with the reason "failed" in gstorm savepoint list`

func (m *Mismatch) Error() string {
	if m.Ahead() {
		return fmt.Sprintf(`the target has batch %d of %s, but the checkpoint knows none after %d, so new batches would be skipped as duplicates. The state is an older copy, has lost its newest files, or a copy of it runs elsewhere.
To continue, either:
  - put back the newest state: nothing is repeated or skipped
  - start from a savepoint of this checkpoint: nothing is skipped, and all sinks write again the results of the input since the checkpoint%s`,
			m.Found, m.Writer, m.Allowed.Most, fromSavepoint)
	}
	reason := m.Reason
	switch {
	case reason != "":
	case m.Found == 0:
		reason = fmt.Sprintf("the target has no record of %s, but batch %d was written to it. The target was emptied or replaced, or its record was deleted", m.Writer, m.Allowed.Least)
	default:
		reason = fmt.Sprintf("the target has no batch of %s after %d, but batch %d was written to it. The target was restored from a backup, or has lost commits in a failover", m.Writer, m.Found, m.Allowed.Least)
	}
	return reason + `.
To continue, either:
  - put back the newest data of the target: nothing is repeated or skipped
  - for tables with a key, compute the rows again from the history: start with --rebuild NAME --write for each sink, and with --set gstorm.rebuild.id=TEXT if the last run had these flags. gstorm verify shows what differs
  - for a copy of captured tables, start with --resnapshot TABLE for each table of its spout. Add the flags above for the other sinks
  - for totals whose history is gone, start with --reset-state SINK, where SINK is the id above: SQL or a flow's table writes its stored result again. Windows and persistent_aggregate can't
  - start from an earlier savepoint, or without state: all sinks write again the results of the input since then, as far as the sources replay it. Totals whose input has partly expired are overwritten with those of the rest
  - start from a savepoint of this checkpoint: nothing is repeated, and what the target has lost stays missing` + fromSavepoint
}

// hasHistory reports whether the record of a sender is compared. The caller holds the lock.
func (o *Outbox) hasHistory(s *sender) bool {
	_, task, _ := strings.Cut(s.name, "/")
	return o.compares && strings.HasPrefix(task, o.component+"/") && (!o.isForeign(s) || s.recorded > 0)
}

// isForeign reports whether a sender has another prefix than the state.
func (o *Outbox) isForeign(s *sender) bool { return !strings.HasPrefix(s.name, o.folder()) }

// ExpectCorrection says that a rebuild will write the rows of the target again, so its record may be behind at the start. It is called
// before the run starts.
func (o *Outbox) ExpectCorrection() { o.corrected = true }

// ExpectSnapshots says that the sink copies captured tables, and that the request with an ID takes a new snapshot of each. So its record may be
// behind at the first start with that ID. It is called before the run starts.
func (o *Outbox) ExpectSnapshots(id string) { o.snapshots = id }

// Uncompared returns the name of a sender whose record has to be compared before anything is written; "": there is none.
func (o *Outbox) Uncompared() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.uncompared()
}

func (o *Outbox) uncompared() string {
	for _, s := range o.senders {
		if !s.compared && o.hasHistory(s) {
			return s.name
		}
	}
	return ""
}

// Compares reports whether the record of a sender is compared with the checkpoint.
func (o *Outbox) Compares(writer string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.hasHistory(o.sender(writer))
}

// The warnings of Compare for a target that is behind, and gets its rows again.
const (
	restoredTarget          = "the target lacks batches that were written to it, as after a restore; the run continues, because "
	restoredBeforeSnapshots = restoredTarget + "its new snapshots write the rows again"
	restoredBeforeRebuild   = restoredTarget + "its rebuild writes the rows again. " +
		"With --since, earlier rows stay as they were restored: choose a time before the oldest row that has changed since the backup"
)

// Compare checks the record that a target has of a sender. The error is a *Mismatch. The caller logs the warning, unless it is "".
func (o *Outbox) Compare(writer string, r gstorm.Record) (warning string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.sender(writer)
	before := s.history
	getsSnapshots := o.snapshots != "" && o.snapshots != s.snapshots
	getsRowsAgain := o.corrected || getsSnapshots
	isRestored := getsRowsAgain && !s.compared && r.Number < s.recorded
	if isRestored {
		s.recorded = r.Number
	}
	warning, m := s.compare(r)
	if isRestored && warning == "" {
		warning = restoredBeforeRebuild
		if getsSnapshots {
			warning = restoredBeforeSnapshots
		}
	}
	if m != nil {
		m.Writer = writer
		return "", m
	}
	if getsSnapshots {
		s.snapshots, s.changed = o.snapshots, true
	}
	s.changed = s.changed || s.recorded != before.recorded || o.isForeign(s) // it can be deleted now
	if !before.compared {
		o.trouble = ""
		notify.Send(o.wrote)
		notify.Send(o.Room)
	}
	return warning, nil
}

// Allowed returns the numbers that the record of a sender may have, for a sink that names no target and whose records do not expire.
func (o *Outbox) Allowed(writer string) record.Range {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.sender(writer)
	if s.target != "" { // it was a built-in sink before
		return record.Range{Most: s.reach}
	}
	return record.Range{Least: s.recorded, Most: s.reach}
}

// Attempt notes that the sink gets a group, so its target may have the number from now on.
func (o *Outbox) Attempt(c gstorm.Commit) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.sender(c.Writer)
	s.reach = max(s.reach, c.Number)
}

// Recorded notes that the sink has written a tuple of a group, so its target has the number.
func (o *Outbox) Recorded(c gstorm.Commit) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.succeeded = true
	if s := o.sender(c.Writer); o.hasHistory(s) {
		s.recorded = c.Number
	}
}

// Withdraw takes back the names of the groups that the sink has not got, because another run uses them. The next checkpoint stores their tuples
// as parts. Otherwise a restart, or a run from a savepoint, would skip them as written.
func (o *Outbox) Withdraw() {
	o.mu.Lock()
	defer o.mu.Unlock()
	kept := len(o.sealed) - int(o.own.next-1-o.own.reach) // they are the newest ones
	o.batching.prepend(o.sealed[kept:])
	o.sealed, o.ready = o.sealed[:kept], min(o.ready, kept)
	o.own.next, o.own.changed, o.own.compared = o.own.reach+1, true, false
	o.withdrawn = true
	notify.Send(o.wrote)
}
