// Package letters copies the dead letters of a node to the cluster's bucket, and gives those of lost nodes to a running one. It leaves out the
// letters that checkpoints have.
//
//	PREFIX/NAME/dead-letters/OWNER.NODE.VERSION.letters  the list of one node, in the format of package deadletters
//	PREFIX/NAME/dead-letters/OWNER.NODE.VERSION.adopted  a receipt, as JSON: another node has adopted these letters of that list
//	PREFIX/NAME/dead-letters/OWNER.NODE.VERSION.damaged  an adopted list that had invalid lines
//
// OWNER identifies the node's directory of lists, which outlasts the ID of the NODE when a cluster is recovered. VERSION is the time of the upload in
// seconds since 1970, and a random suffix.
//
// No list is ever replaced, so a late request can't overwrite a later one. A node uploads a new version, and then deletes its earlier ones. A node that
// adopts a list uploads its own with these letters, writes the receipt, and then deletes the adopted list. So a failure at any point can duplicate a
// letter, and can't lose it. An owner that returns removes the letters of its receipts.
package letters

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

const (
	keysDir = "dead-letters/"
	// The kinds of objects.
	listKind, receiptKind, damagedKind = "letters", "adopted", "damaged"
	// receiptFormat is that of the receipts that are written, and the newest one that is read.
	receiptFormat = 1
	// ownerFile is the name of the file with OWNER, in the directory of the lists.
	ownerFile = "owner"
	// keepReceipts is how long a receipt waits for its owner.
	keepReceipts = 30 * 24 * time.Hour
	// receiptsEvery is how often a node with unchanged letters looks for receipts.
	receiptsEvery = time.Minute
	// turnWithin limits the wait for an earlier upload or adoption. These take as long as their requests make progress.
	turnWithin = 2 * time.Minute
)

// object is the parsed key of an object.
type object struct{ owner, node, version, kind string }

func (o object) key() string {
	return keysDir + o.owner + "." + o.node + "." + o.version + "." + o.kind
}

func (o object) as(kind string) object {
	o.kind = kind
	return o
}

func (o object) age() time.Duration {
	digits, _, _ := strings.Cut(o.version, "-")
	seconds, _ := strconv.ParseInt(digits, 10, 64) // without them it counts as old
	return time.Since(time.Unix(seconds, 0))
}

func newVersion() string { return fmt.Sprintf("%d-%.10s", time.Now().Unix(), rand.Text()) }

// receipt is the content of a receipt.
type receipt struct {
	Format  int            `json:"gstorm_adopted"`
	Letters map[string]int `json:"letters"` // the argument of deadletters.List.Yield
}

// Mirror keeps a copy of a node's lists in a bucket. Its methods may be called from any goroutine. Those of a nil Mirror do nothing.
type Mirror struct {
	dir, node, owner string
	open             func(topology string) (bucket.Objects, error)
	log              *slog.Logger

	mu    sync.Mutex // guards lists
	lists map[string]*mirrored
}

// mirrored is the list of one topology.
type mirrored struct {
	turn    chan struct{} // has an element while the fields below are in use
	list    *deadletters.List
	objects bucket.Objects // nil: it is not open yet
	behind  bool           // the bucket may have other letters than the list
	looked  time.Time      // when receipts were last looked for; zero: the list is empty
}

// NewMirror returns the Mirror of the lists in a directory, and makes no request. node is the node's ID, and open returns the prefix of a topology's
// name. If open is nil, the cluster has no bucket, and the Mirror is nil.
func NewMirror(dir, node string, open func(topology string) (bucket.Objects, error), log *slog.Logger) (*Mirror, error) {
	if err := deadletters.SetMirrored(dir, open != nil); err != nil || open == nil {
		return nil, err
	}
	path := filepath.Join(dir, ownerFile)
	owner, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(owner) == 0 {
		owner = []byte(rand.Text()[:16])
		err = replacefile.Write(path, owner)
	}
	if err != nil {
		return nil, err
	}
	return &Mirror{dir: dir, node: node, owner: string(owner), open: open, log: log, lists: map[string]*mirrored{}}, nil
}

// with calls f while no other goroutine uses the list of a topology.
func (m *Mirror) with(ctx context.Context, topology string, f func(context.Context, *mirrored) error) (err error) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	l := m.lists[topology]
	if l == nil {
		l = &mirrored{turn: make(chan struct{}, 1), list: deadletters.In(m.dir, topology)}
		m.lists[topology] = l
	}
	m.mu.Unlock()
	waiting, cancel := context.WithTimeout(ctx, turnWithin)
	defer cancel()
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-waiting.Done():
		return fmt.Errorf("an earlier upload of dead letters is still in progress: %w", waiting.Err())
	}
	if l.objects == nil {
		if l.objects, err = m.open(topology); err != nil {
			return err
		}
	}
	return errors.Join(f(ctx, l), l.list.Close())
}

// Store returns nil when the bucket has what the list of a topology had at the time of the call. It makes no request if that has not changed, except
// to look once a minute for receipts, and whether its object was deleted.
func (m *Mirror) Store(ctx context.Context, topology string) error {
	return m.with(ctx, topology, func(ctx context.Context, l *mirrored) error {
		if l.behind = l.list.Changed() || l.behind; !l.behind && !l.looked.IsZero() && time.Since(l.looked) > receiptsEvery {
			l.looked = time.Now()
			all, err := l.all(ctx) // the bucket has the letters, so a failure can wait for the next look
			l.behind = err == nil && (len(m.own(all, receiptKind)) > 0 || len(m.own(all, listKind)) == 0)
		}
		if !l.behind {
			return nil
		}
		return m.upload(ctx, l)
	})
}

// StoreAll calls Store for all lists.
func (m *Mirror) StoreAll(ctx context.Context) error {
	if m == nil {
		return nil
	}
	names, err := deadletters.Topologies(m.dir)
	for _, name := range names {
		err = errors.Join(err, m.Store(ctx, name))
	}
	return err
}

// Remove removes the list of a topology from the bucket, and then from the node. A nil Mirror does nothing.
func (m *Mirror) Remove(ctx context.Context, topology string) error {
	return m.with(ctx, topology, func(ctx context.Context, l *mirrored) error {
		l.behind = true
		all, err := l.all(ctx)
		if err == nil {
			err = l.delete(ctx, m.own(all, listKind)...)
		}
		if err != nil {
			return err
		}
		return os.Remove(l.list.Path())
	})
}

func (m *Mirror) own(all []object, kind string) []object {
	return slices.DeleteFunc(slices.Clone(all), func(o object) bool { return o.owner != m.owner || o.kind != kind })
}

// upload replaces this node's versions of a list by the current one.
func (m *Mirror) upload(ctx context.Context, l *mirrored) error {
	l.behind = true
	all, err := l.all(ctx)
	if err != nil {
		return err
	}
	receipts := m.own(all, receiptKind)
	for _, o := range receipts {
		if err := l.yield(ctx, o); err != nil {
			return err
		}
	}
	l.list.Changed() // what is read next is uploaded
	letters, _, err := l.list.All()
	if err != nil {
		return err
	}
	letters = slices.DeleteFunc(letters, func(l deadletters.Letter) bool { return l.IsCopy() })
	if l.looked = (time.Time{}); len(letters) > 0 {
		text, err := deadletters.Encode(letters)
		if err == nil {
			err = l.put(ctx, object{m.owner, m.node, newVersion(), listKind}, text)
		}
		if err != nil {
			return err
		}
		l.looked = time.Now()
	}
	if err := l.delete(ctx, append(m.own(all, listKind), receipts...)...); err != nil {
		return err
	}
	l.behind = false
	return nil
}

// Adopt moves the letters of a topology that the bucket has of other nodes to this node's list, and returns how many. It leaves those of the nodes with
// the IDs in running. It may be repeated after a failure.
func (m *Mirror) Adopt(ctx context.Context, topology string, running []string) (adopted int, err error) {
	err = m.with(ctx, topology, func(ctx context.Context, l *mirrored) error {
		all, err := l.all(ctx)
		for _, o := range all {
			n := 0
			switch {
			case err != nil || o.owner == m.owner:
			case o.kind == listKind && !slices.Contains(running, o.node):
				n, err = m.adopt(ctx, l, o)
			case o.kind == receiptKind && o.age() > keepReceipts:
				err = l.delete(ctx, o)
			}
			adopted += n
		}
		return err
	})
	return adopted, err
}

func (m *Mirror) adopt(ctx context.Context, l *mirrored, from object) (int, error) {
	text, err := l.get(ctx, from)
	if errors.Is(err, bucket.ErrMissing) { // its owner has replaced it, or another node has adopted it
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	letters, damaged := deadletters.Decode(text)
	if damaged > 0 {
		kept := from.as(damagedKind)
		if err := l.put(ctx, kept, text); err != nil {
			return 0, err
		}
		m.log.Warn("a list of dead letters in the bucket has invalid lines, which are skipped", "lines", damaged, "kept_as", l.objects.URL(kept.key()))
	}
	r := receipt{Format: receiptFormat, Letters: map[string]int{}}
	for i := range letters {
		r.Letters[letters[i].ID] = letters[i].Adoptions
	}
	if text, err = json.Marshal(r); err != nil {
		return 0, err
	}
	if err := l.list.Adopt(letters); err != nil {
		return 0, err
	}
	if err := m.upload(ctx, l); err != nil {
		return 0, err
	}
	if err := l.put(ctx, object{from.owner, from.node, newVersion(), receiptKind}, text); err != nil {
		return 0, err
	}
	return len(letters), l.delete(ctx, from)
}

// yield removes the letters of a receipt from the list. If the receipt is invalid they stay, and exist twice.
func (l *mirrored) yield(ctx context.Context, o object) error {
	text, err := l.get(ctx, o)
	if errors.Is(err, bucket.ErrMissing) {
		return nil
	} else if err != nil {
		return err
	}
	var r receipt
	if valid := json.Unmarshal(text, &r) == nil && r.Format == receiptFormat; !valid {
		return nil
	}
	return l.list.Yield(r.Letters)
}

// all returns the objects of all nodes.
func (l *mirrored) all(ctx context.Context) (all []object, err error) {
	keys, err := l.objects.List(ctx, keysDir)
	for _, key := range keys {
		if parts := strings.Split(strings.TrimPrefix(key, keysDir), "."); len(parts) == 4 {
			all = append(all, object{parts[0], parts[1], parts[2], parts[3]})
		}
	}
	return all, err
}

func (l *mirrored) get(ctx context.Context, o object) ([]byte, error) {
	content, _, err := l.objects.Get(ctx, o.key())
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(content)
	if err = errors.Join(err, content.Close()); err != nil {
		return nil, fmt.Errorf("%s: %w", l.objects.URL(o.key()), err)
	}
	return text, nil
}

func (l *mirrored) put(ctx context.Context, o object, text []byte) error {
	_, err := l.objects.Put(ctx, o.key(), bytes.NewReader(text), int64(len(text)), "")
	return err
}

func (l *mirrored) delete(ctx context.Context, all ...object) error {
	for _, o := range all {
		if err := l.objects.Delete(ctx, o.key()); err != nil {
			return err
		}
	}
	return nil
}
