package deadletters

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

// Journal has the dead letters of one worker's tasks in a run with checkpoints. It implements Queue, and any goroutine may use it.
//
// A letter that is stored apart from the checkpoints disagrees with them after a crash: its tuple is handled again, and a replay then repeats
// it. So letters are state. But users list, replay and drop them by the topology's name, also while no worker runs, and only a worker can
// change a checkpoint. So a List has a copy of each letter, and takes these requests.
//
// The invariants:
//
//   - A tuple becomes a letter, and leaves by a replay, in the same checkpoint as its other effects.
//   - The list only shows what a stored checkpoint has. It is repaired from the checkpoint at each start, and whenever a copy is missing.
//   - A request stays in the list until a stored checkpoint has its outcome. A request for a copy whose letter is gone has no effect.
//
// The steps are Restore for each stored value, Open, and then Seal and Publish for each checkpoint. Changed reads the requests.
//
// The alternative is to read letters from the checkpoint itself. That needs the place of the state and all of its files for each listing,
// and still a second place for requests.
type Journal struct {
	JournalOptions
	rebuild *Rebuild // nil: the run has none

	listing sync.Mutex // is held while List is used, and taken before mu
	unread  error      // why the last requests could not be read; listing guards it

	mu          sync.Mutex         // guards all below
	letters     map[string]*Letter // by ID
	restored    map[string]bool    // IDs of the stored letters of all workers, until Open
	unsealed    map[string]bool    // IDs of the letters that have changed or left since the last Seal
	unpublished map[string]*Letter // as they were sealed; nil: it has left
	reread      map[row][]*Letter  // the letters whose rows the rebuild may read again
	imported    []Letter           // see Imported
	changed     bool               // see Changed
	added       int                // number of letters that this run has added
}

// JournalOptions connect a Journal with its worker.
type JournalOptions struct {
	List       Store
	Submission string // see Letter.Submission
	// Home returns the task of this worker that a letter belongs to; 0: another worker has it. All workers must agree. It may change the component.
	Home func(*Letter) int
	// Checkpoint asks for a checkpoint.
	Checkpoint func()
}

// NewJournal returns an empty journal.
func NewJournal(o JournalOptions) *Journal {
	return &Journal{JournalOptions: o, letters: map[string]*Letter{}, restored: map[string]bool{}, unsealed: map[string]bool{}, unpublished: map[string]*Letter{}}
}

// Restore takes a value of state.Letters. It is called before the journal is shared.
func (j *Journal) Restore(c *state.Change) error {
	l, err := decodeStored(c.Value)
	if err != nil {
		return err
	}
	j.restored[l.ID] = true
	if l.Task = j.Home(l); l.Task != 0 {
		j.letters[l.ID], j.unpublished[l.ID], j.changed = l, new(*l), true
	}
	return nil
}

// Open makes the list agree with the restored letters. fresh says that the run begins with empty state, so that the listed letters are of
// another one. These stay in the list, because that state may be gone.
func (j *Journal) Open(fresh bool) error {
	entries, err := j.List.Entries()
	if err != nil {
		return err
	}
	var u Update
	for _, e := range entries {
		switch {
		case fresh && e.Storage != InList:
			if e.IsCopy() && e.Asked { // the request was for the other state, and this run may read the row again
				e.Asked, e.Replays = false, e.Replays+1
			}
			u.Release(e)
		case e.IsCopy() && !e.Dropped && !j.restored[e.ID]: // another state may still need the request to drop its letter
			u.Gone = append(u.Gone, e.ID)
		}
	}
	j.restored = nil
	return cmp.Or(j.List.Apply(u), j.Publish())
}

// Put implements Queue. The letters are durable with the next checkpoint, so the caller must be inside its task's gate. A letter
// that is back after a replay keeps its ID, and always has room.
func (j *Journal) Put(most int, letters ...*Letter) (added int, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, l := range letters {
		if l.Known = j.isKnown(l); l.Known {
			added++
			continue
		}
		if isBack := l.Replays > 0 && j.letters[l.ID] == nil; !isBack {
			if len(j.letters) >= most {
				return added, &FullError{"in the checkpoint", most}
			}
			l.ID = newID(j.letters)
		}
		j.add(*l)
		added++
	}
	return added, nil
}

// PutNow is Put for letters that must survive a crash before the next checkpoint. The next run then imports them.
func (j *Journal) PutNow(most int, letters ...*Letter) (added int, err error) {
	j.listing.Lock()
	defer j.listing.Unlock()
	added, full := j.Put(most, letters...)
	var u Update
	var undo stats.LetterChoice
	for _, l := range letters[:added] {
		if l.Known {
			continue
		}
		l.Storage = Unclaimed
		u.Put, undo.IDs = append(u.Put, *l), append(undo.IDs, l.ID)
	}
	if err := j.List.Apply(u); err != nil {
		_, _ = j.Drop(undo) // it has no errors
		return 0, err
	}
	return added, full
}

func (j *Journal) add(l Letter) {
	l.Storage, l.Values, l.Packed = InCheckpoint, slices.Clone(l.Values), slices.Clone(l.Packed) // the memory of tuples is reused
	j.added++
	l.Sequence = j.added
	j.letters[l.ID], j.unsealed[l.ID] = &l, true
}

// Drop implements Queue, for the IDs of letters. The error is always nil.
func (j *Journal) Drop(c stats.LetterChoice) (n int, _ error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range c.IDs {
		if j.letters[id] != nil {
			delete(j.letters, id)
			j.unsealed[id] = true
			n++
		}
	}
	j.changed = true
	return n, nil
}

// Failed implements Queue.
func (j *Journal) Failed(id string, at time.Time, cause stats.FailureCause) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if l := j.letters[id]; l != nil {
		l.noteFailure(at, cause)
		j.unsealed[id] = true
	}
	j.changed = true
	return nil
}

// Replays implements Queue. The error is about the last call of Changed.
func (j *Journal) Replays() (asked []Letter, _ error) {
	j.listing.Lock()
	defer j.listing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, l := range j.letters {
		if l.Asked && (j.rebuild == nil || !j.rebuild.Supersedes(l)) {
			asked = append(asked, *l)
		}
	}
	slices.SortFunc(asked, byAge)
	return asked, j.unread
}

// All returns the letters, the oldest first, whether or not a checkpoint has them.
func (j *Journal) All() []Letter {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.updateOf(j.letters).Put
}

// Imported returns copies of the unclaimed letters that were imported since the last Seal, by component.
func (j *Journal) Imported() map[string][]*Letter {
	j.mu.Lock()
	defer j.mu.Unlock()
	imported := map[string][]*Letter{}
	for _, l := range j.imported {
		imported[l.Component] = append(imported[l.Component], &l)
	}
	return imported
}

// Has reports whether there is a letter with an ID.
func (j *Journal) Has(id string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.letters[id] != nil
}

// Outdate sets Letter.Outdated, if there is a letter with the ID.
func (j *Journal) Outdate(id string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if l := j.letters[id]; l != nil && !l.Outdated {
		l.Cause.Reason = "outdated by a newer row of its key; " + l.Cause.Reason
		l.Outdated, j.unsealed[id], j.changed = true, true, true
	}
}

// IsOutdated returns Letter.Outdated as it is now. j may be nil.
func (j *Journal) IsOutdated(id string) bool {
	if j == nil {
		return false
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.letters[id] != nil && j.letters[id].Outdated
}

func byAge(a, b Letter) int {
	return cmp.Or(a.First.Compare(b.First), cmp.Compare(a.Sequence, b.Sequence))
}

// Changed implements Queue. It first reads the requests in the list.
func (j *Journal) Changed() bool {
	j.listing.Lock()
	defer j.listing.Unlock()
	if j.List.Changed() || j.unread != nil {
		var entries []Letter
		if entries, j.unread = j.List.Entries(); j.unread == nil {
			j.unread = j.List.Apply(j.take(entries))
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	changed := j.changed || j.unread != nil
	j.changed = false
	return changed
}

// take carries out the requests in the entries of the list, and imports letters. It returns the copies that the list lacks.
func (j *Journal) take(entries []Letter) (missing Update) {
	j.mu.Lock()
	defer j.mu.Unlock()
	unlisted := maps.Clone(j.letters)
	for _, e := range entries {
		if e.IsCopy() {
			delete(unlisted, e.ID)
		}
		own := j.letters[e.ID]
		switch {
		case own == nil && j.imports(&e):
			e.Task, e.MaybeHandled = j.Home(&e), true
			j.add(e)
			if e.Storage == Unclaimed {
				j.imported = append(j.imported, e)
			}
		case own == nil:
			continue
		case e.Dropped:
			delete(j.letters, e.ID)
		case !own.Asked && e.asksFor(own):
			own.Asked = true
		default:
			continue
		}
		j.unsealed[e.ID], j.changed = true, true
		j.Checkpoint()
	}
	maps.DeleteFunc(unlisted, func(id string, _ *Letter) bool { return j.isPending(id) })
	return j.updateOf(unlisted)
}

// imports reports whether an entry of the list that the journal lacks becomes one of its letters.
func (j *Journal) imports(e *Letter) bool {
	wanted := e.Storage == Unclaimed || e.Storage == InList && e.Asked
	return wanted && !j.isPending(e.ID) && j.Home(e) != 0
}

// IsPending reports whether the list does not show the last change of a letter yet.
func (j *Journal) IsPending(id string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.isPending(id)
}

func (j *Journal) isPending(id string) bool {
	_, sealed := j.unpublished[id]
	return sealed || j.unsealed[id]
}

// Seal calls add with the changes since its last call, while the tasks are stopped. now is in milliseconds since 1970.
func (j *Journal) Seal(now int64, add func(state.Change)) (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for id := range j.unsealed {
		change := state.Change{Component: state.Letters, Key: keyOf(id), Written: now}
		j.unpublished[id] = nil
		if l := j.letters[id]; l != nil {
			if change.Value, err = encodeStored(l); err != nil {
				return fmt.Errorf("a dead letter of %q can't be stored: %w", l.Component, err)
			}
			j.unpublished[id] = new(*l)
		}
		add(change)
	}
	clear(j.unsealed)
	j.imported = nil
	return nil
}

// Publish writes the sealed changes to the list. The caller of Seal calls it when their checkpoint is stored. After an error the next call writes them.
func (j *Journal) Publish() error {
	j.mu.Lock()
	u := j.updateOf(j.unpublished)
	j.mu.Unlock()
	if len(u.Put)+len(u.Gone) == 0 {
		return nil
	}
	j.listing.Lock()
	defer j.listing.Unlock()
	if err := j.List.Apply(u); err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.unpublished)
	return nil
}

// updateOf returns the update that lists letters, and removes those that are nil.
func (j *Journal) updateOf(letters map[string]*Letter) (u Update) {
	for id, l := range letters {
		if l == nil {
			u.Gone = append(u.Gone, id)
			continue
		}
		listed := *l
		listed.Submission = j.Submission
		u.Put = append(u.Put, listed)
	}
	slices.SortFunc(u.Put, byAge)
	return u
}
