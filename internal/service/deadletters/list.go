package deadletters

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/durable"
)

// worthwhile is how many bytes about removed letters the file must have before it is rewritten. They must also be most of the
// file.
const worthwhile = 1 << 20

// mostDamaged limits the invalid lines that a rewritten file keeps count of, so that they alone are not worth another rewrite.
const mostDamaged = 1000

// FullError says that the list is full.
type FullError struct {
	Path string
	Most int
}

// Error names the file.
func (e *FullError) Error() string {
	return fmt.Sprintf("the list %s is full: it has %d dead letters", e.Path, e.Most)
}

// List is a list of dead letters. Its methods may be called from any goroutine. Other processes may use the same file.
type List struct {
	path       string
	worthwhile int64

	mu     sync.Mutex // guards all below
	file   *os.File   // nil if it is not open
	read   int64      // how many bytes of the file are in index
	torn   bool       // an incomplete line follows
	intact bool       // that line lacks only its line feed
	named  bool       // the name of file is synced
	index  *index
	seen   fs.FileInfo // result of the last call of Changed

	counted atomic.Int64 // the last result of Count; not guarded
}

// At returns the list in a file. The file is created only when there are letters.
func At(path string) *List { return &List{path: path, worthwhile: worthwhile} }

// Path returns the path of the file.
func (l *List) Path() string { return l.path }

// Close closes the file. The list can be used again.
func (l *List) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leave()
}

func (l *List) leave() error {
	if l.file == nil {
		return nil
	}
	err := l.file.Close()
	l.file, l.index, l.read, l.torn, l.named = nil, nil, 0, false, false
	return err
}

// Changed reports whether the file may have changed since the last call. It only reads the file's attributes.
func (l *List) Changed() bool {
	now, err := os.Stat(l.path)
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.seen
	if err != nil {
		l.seen = nil
		return before != nil
	}
	l.seen = now
	return before == nil || !os.SameFile(before, now) || before.Size() != now.Size() || !before.ModTime().Equal(now.ModTime())
}

// All returns the letters, the oldest first, and the number of invalid lines in the file. The caller may modify the letters, but
// not their values.
func (l *List) All() (all []Letter, damaged int, err error) {
	err = l.with(false, func() error {
		for _, letter := range l.index.all() {
			all = append(all, *letter)
		}
		damaged = l.index.damaged
		if l.torn {
			damaged++
		}
		return nil
	})
	return all, damaged, err
}

// Count returns the number of letters. It reads what is new in the file, and does not wait for other users of the list: then it returns
// the number from before.
func (l *List) Count() int {
	if !l.mu.TryLock() {
		return int(l.counted.Load())
	}
	defer l.mu.Unlock()
	if err := l.look(); err != nil {
		return int(l.counted.Load())
	}
	count := len(l.index.all())
	l.counted.Store(int64(count))
	return count
}

// look updates the index. It returns an error if another process is writing to the file, because that can still take back what it has written.
func (l *List) look() error {
	there, err := os.Stat(l.path)
	if errors.Is(err, fs.ErrNotExist) {
		err := l.leave()
		l.index = newIndex()
		return err
	}
	if err != nil {
		return err
	}
	if l.file != nil {
		if mine, err := l.file.Stat(); err != nil || !os.SameFile(mine, there) {
			if err := l.leave(); err != nil {
				return err
			}
		}
	}
	if l.file == nil {
		if l.file, err = os.OpenFile(l.path, os.O_RDWR|os.O_APPEND, 0); err != nil {
			l.file = nil
			return err
		}
	}
	if err := unix.Flock(int(l.file.Fd()), unix.LOCK_SH|unix.LOCK_NB); err != nil {
		return err
	}
	return errors.Join(l.refresh(), flock(l.file, unix.LOCK_UN))
}

// Show returns the newest letters in a form for people, at most last. most is the maximum number of letters in the list; 0: not
// known.
func (l *List) Show(last, most int) (stats.DeadLetters, error) {
	all, damaged, err := l.All()
	shown := Show(all, damaged, last)
	shown.Full = most > 0 && len(all) >= most
	return shown, err
}

// Show is List.Show for the results of List.All.
func Show(all []Letter, damaged, last int) stats.DeadLetters {
	shown := stats.DeadLetters{Total: len(all), Damaged: damaged, Letters: []stats.DeadLetter{}}
	for i := len(all) - 1; i >= 0; i-- {
		l := &all[i]
		if len(shown.Letters) < last {
			shown.Letters = append(shown.Letters, l.Show())
		}
		shown.Causes = stats.AddCause(shown.Causes, stats.CauseGroup{ID: l.Cause.ID(), Cause: l.Cause, Tuples: 1, First: l.First, Last: l.Last})
	}
	return shown
}

// Put adds letters as long as the list has no more than most, and sets missing IDs. When it returns, the letters are on the disk.
// If there is not enough space, it adds the first ones, and the error is a *FullError. After any other error nothing was added. A
// letter with an existing ID is replaced.
func (l *List) Put(most int, letters ...*Letter) (added int, err error) {
	err = l.with(true, func() error {
		var text []byte
		room := most - len(l.index.letters)
		for _, letter := range letters {
			if letter.ID == "" {
				letter.ID = newID(l.index.letters)
			}
			if l.index.letters[letter.ID] == nil {
				if room <= 0 {
					break
				}
				room--
			}
			var err error
			if text, err = appendRecord(text, putRecord(letter)); err != nil {
				return err
			}
			added++
		}
		return l.append(text)
	})
	if err != nil {
		return 0, err
	}
	if added < len(letters) {
		return added, &FullError{l.path, most}
	}
	return added, nil
}

// newID returns an unused ID.
func newID(used map[string]*Letter) string {
	for {
		var b [6]byte
		_, _ = rand.Read(b[:]) // never returns an error
		if id := hex.EncodeToString(b[:]); used[id] == nil {
			return id
		}
	}
}

// Ask marks letters to be replayed, and returns how many. It skips letters for which misfit returns a reason. If no letter is
// left, the error has that reason. misfit may be nil.
func (l *List) Ask(c stats.LetterChoice, misfit func(*Letter) string) (n int, err error) {
	why := ""
	n, err = l.mark(c, func(letter *Letter) bool {
		if misfit == nil {
			return true
		}
		if no := misfit(letter); no != "" {
			why = no
			return false
		}
		return true
	}, func(ids []string) *record { return &record{Asked: ids} })
	if err == nil && n == 0 && why != "" {
		err = &MisfitError{why}
	}
	return n, err
}

// MisfitError says why the running topology can't replay letters.
type MisfitError struct{ Why string }

// Error returns the reason.
func (e *MisfitError) Error() string { return e.Why }

// Drop removes letters, and returns how many. With all letters, it removes the invalid lines too.
func (l *List) Drop(c stats.LetterChoice) (n int, err error) {
	n, err = l.mark(c, nil, func(ids []string) *record {
		r := &record{}
		for _, id := range ids {
			if l.index.letters[id].IsCopy() {
				r.Dropped = append(r.Dropped, id)
			} else {
				r.Gone = append(r.Gone, id)
			}
		}
		return r
	})
	if err != nil || !c.All {
		return n, err
	}
	return n, l.with(false, func() error {
		if l.index.damaged == 0 && !l.torn {
			return nil
		}
		l.index.damaged, l.index.dead, l.torn = 0, 0, false
		return l.rewrite()
	})
}

func (l *List) mark(c stats.LetterChoice, may func(*Letter) bool, as func(ids []string) *record) (n int, err error) {
	err = l.with(false, func() error {
		chosen := map[string]bool{}
		for _, id := range c.IDs {
			chosen[id] = true
		}
		var ids []string
		for _, letter := range l.index.all() {
			if (c.All || chosen[letter.ID] || chosen[letter.Cause.ID()]) && (may == nil || may(letter)) {
				ids = append(ids, letter.ID)
			}
		}
		n = len(ids)
		if n == 0 {
			return nil
		}
		text, err := appendRecord(nil, as(ids))
		if err != nil {
			return err
		}
		return l.append(text)
	})
	if err != nil {
		return 0, err
	}
	return n, nil
}

// Failed notes that the replay of a letter has failed. The letter waits again.
func (l *List) Failed(id string, at time.Time, cause stats.FailureCause) error {
	return l.with(false, func() error {
		if l.index.letters[id] == nil {
			return nil // it was dropped meanwhile
		}
		text, err := appendRecord(nil, &record{Failed: &failure{id, at, cause}})
		if err != nil {
			return err
		}
		return l.append(text)
	})
}

// with calls a function while the file is locked and the index is up to date. If the file does not exist and create is false, the
// index is empty and the function must not append anything.
func (l *List) with(create bool, do func() error) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.lock(create); err != nil {
		if !create && errors.Is(err, fs.ErrNotExist) {
			l.index = newIndex()
			return do()
		}
		return err
	}
	defer func() {
		if l.file != nil {
			err = errors.Join(err, wrap("unlock", l.path, flock(l.file, unix.LOCK_UN)))
		}
	}()
	if err := l.refresh(); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	if l.file != nil && l.index.dead > l.worthwhile && 2*l.index.dead > l.index.bytes {
		return l.rewrite()
	}
	return nil
}

// lock locks the file that is currently at the path.
func (l *List) lock(create bool) error {
	for {
		if l.file == nil {
			file, err := os.OpenFile(l.path, os.O_RDWR|os.O_APPEND, 0)
			if create && errors.Is(err, fs.ErrNotExist) {
				file, err = l.create()
			}
			if err != nil {
				return err
			}
			l.file = file
		}
		if err := flock(l.file, unix.LOCK_EX); err != nil {
			return wrap("lock", l.path, err)
		}
		mine, err := l.file.Stat()
		if err != nil {
			return errors.Join(err, l.leave())
		}
		if there, err := os.Stat(l.path); err == nil && os.SameFile(mine, there) {
			return nil
		}
		if err := l.leave(); err != nil { // the file was replaced or removed meanwhile
			return err
		}
	}
}

// create creates the file and its folder.
func (l *List) create() (*os.File, error) {
	if err := durable.MkdirAll(filepath.Dir(l.path), 0o700); err != nil {
		return nil, err
	}
	return os.OpenFile(l.path, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
}

// refresh reads the new lines. A last line without a line feed is incomplete for good, because the lock excludes other writers.
func (l *List) refresh() error {
	info, err := l.file.Stat()
	if err != nil {
		return err
	}
	if l.index == nil || info.Size() < l.read {
		l.index, l.read = newIndex(), 0
	}
	text := make([]byte, info.Size()-l.read)
	n, err := l.file.ReadAt(text, l.read)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	whole := bytes.LastIndexByte(text[:n], '\n') + 1
	l.index.read(text[:whole])
	l.read += int64(whole)
	l.torn = whole < n
	_, l.intact = readRecord(text[whole:n])
	return nil
}

// append writes complete lines to the file, syncs it, and adds the lines to the index. If that fails, nothing is added.
func (l *List) append(text []byte) error {
	if len(text) == 0 {
		return nil
	}
	if !l.named { // the process that has created or replaced the file may have been killed
		if err := durable.SyncDir(filepath.Dir(l.path)); err != nil {
			return err
		}
		l.named = true
	}
	if l.torn && l.intact { // the line becomes valid, but lines after it may have been cut off
		text = append([]byte("damaged\n"), text...)
	}
	if l.torn {
		text = append([]byte{'\n'}, text...)
	}
	before, err := l.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err = l.file.Write(text); err == nil {
		err = durable.Sync(l.file)
	}
	if err != nil {
		// If Truncate fails too, the rest in the file is either invalid or a complete letter. In the second case the letter
		// stays, although its spout was told that the message has failed. That is better than losing it.
		return errors.Join(err, l.file.Truncate(before))
	}
	return l.refresh()
}

// rewrite replaces the file by one that only has the current letters, and a short invalid line for each one that it had.
func (l *List) rewrite() error {
	text := bytes.Repeat([]byte("damaged\n"), min(l.index.damaged, mostDamaged))
	if l.torn {
		text = append(text, "damaged\n"...)
	}
	for _, letter := range l.index.entries() {
		var err error
		if text, err = appendRecord(text, putRecord(letter)); err != nil {
			return err
		}
	}
	next := l.path + ".new"
	file, err := os.OpenFile(next, os.O_RDWR|os.O_APPEND|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err == nil {
		err = durable.Sync(file)
	}
	if err == nil {
		err = os.Rename(next, l.path)
	}
	if err != nil {
		return errors.Join(err, file.Close(), os.Remove(next))
	}
	return errors.Join(l.leave(), file.Close()) // the lock belonged to the old file
}

const (
	// patience is how long to wait for a lock. Other processes hold it only while they write a few lines, unless they hang.
	patience = 10 * time.Second
	tryEvery = 2 * time.Millisecond
)

// flock locks or unlocks a file. The system call has no time limit, so flock tries without waiting, again and again.
func flock(f *os.File, how int) error {
	for until := time.Now().Add(patience); ; time.Sleep(tryEvery) {
		err := unix.Flock(int(f.Fd()), how|unix.LOCK_NB)
		if err != unix.EINTR && err != unix.EWOULDBLOCK || time.Now().After(until) {
			return err
		}
	}
}

func wrap(op, path string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: path, Err: err}
}
