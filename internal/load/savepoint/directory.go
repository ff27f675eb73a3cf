package savepoint

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// Directory is the directory of gstorm run --state. It keeps savepoints as savepoints/ID.savepoint.
type Directory string

const suffix = ".savepoint"

// OriginFile is the name of the file with the ID of the savepoint from which the state in the directory was started.
const OriginFile = "from-savepoint"

// Path returns the file of the savepoint with an ID.
func (d Directory) Path(id string) string {
	return filepath.Join(string(d), "savepoints", filepath.Base(id)+suffix)
}

// Create writes a savepoint of the last checkpoint, also while a run uses the directory. path is its file; "": Path of its ID.
func (d Directory) Create(path string) (h *Header, err error) {
	err = disk.View(string(d), func(topology string, number uint64, values Values) error {
		if number == 0 {
			return fmt.Errorf("%s has no checkpoint yet", d)
		}
		h = &Header{ID: NewID(topology), Topology: topology, Checkpoint: number, At: time.Now().UTC()}
		if path == "" {
			path = d.Path(h.ID)
			if err := durable.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				return err
			}
		}
		dropped, err := deadletters.DroppedKeys(string(d), topology)
		if err != nil {
			return err
		}
		return WriteFile(path, h, without(dropped, values))
	})
	return h, err
}

// without returns values without the dead letters that have some keys.
func without(letters map[string]bool, values Values) Values {
	return func(visit func(*state.Change) error) error {
		return values(func(c *state.Change) error {
			if c.Component == state.Letters && letters[c.Key] {
				return nil
			}
			return visit(c)
		})
	}
}

// Files returns the files of the savepoints.
func (d Directory) Files() (files []string, err error) {
	entries, err := os.ReadDir(filepath.Dir(d.Path("any")))
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(string(d))
	}
	for _, entry := range entries {
		if id, ok := strings.CutSuffix(entry.Name(), suffix); ok {
			files = append(files, d.Path(id))
		}
	}
	return files, err
}

// List returns the savepoints, the oldest first. The error is about those whose headers can't be read; the list has the others.
func (d Directory) List() ([]*Header, error) {
	files, failed := d.Files()
	list := []*Header{}
	for _, file := range files {
		h, _, err := Open(file)
		if failed = errors.Join(failed, err); err == nil {
			h.ID = strings.TrimSuffix(filepath.Base(file), suffix) // the user may have renamed the file
			list = append(list, h)
		}
	}
	sortByAge(list)
	return list, failed
}

func sortByAge(list []*Header) {
	slices.SortFunc(list, func(a, b *Header) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID)) })
}

func notFound(id, place string) error {
	return &InvalidError{fmt.Sprintf("there is no savepoint %q in %s: gstorm savepoint list %[2]s lists them", id, place)}
}

// Find returns the file of the savepoint with an ID. The error says that there is none.
func (d Directory) Find(id string) (string, error) {
	if _, err := os.Stat(d.Path(id)); err != nil {
		return "", notFound(id, string(d))
	}
	return d.Path(id), nil
}

// Start fills a directory without state from a savepoint, which is a file or the ID of one of its own, and returns what to tell the user.
// If the state was started from the same savepoint before, it stays as it is, so that a command line can be repeated after a crash.
// Any other state is an error. After an error the directory has the state that it had.
func (d Directory) Start(from string, p *plan.Plan) (notice string, err error) {
	path := from
	if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
		if path, err = d.Find(from); err != nil {
			return "", &InvalidError{fmt.Sprintf("there is no file %s, and no such savepoint in %s; gstorm savepoint export writes one of a cluster to a file", from, d)}
		}
	}
	h, values, err := Open(path)
	if err != nil {
		return "", err
	}
	origin := filepath.Join(string(d), OriginFile)
	if disk.Has(string(d)) {
		if id, _ := os.ReadFile(origin); string(id) != h.ID { // without the file, it was started otherwise
			return "", &InvalidError{fmt.Sprintf("%s has state already, and nothing was changed: to start from the savepoint, use a new directory: --state NEW --from-savepoint %s", d, path)}
		}
		return fmt.Sprintf("%s was started from savepoint %s before: the run resumes from its last checkpoint. To go back to the savepoint, use a new directory", d, h.ID), nil
	}
	if _, err := Check(p, from, values); err != nil {
		return "", err
	}
	if err := durable.MkdirAll(string(d), 0o700); err != nil {
		return "", err
	}
	if err := replacefile.Write(origin, []byte(h.ID)); err != nil {
		return "", err
	}
	if err := disk.Import(string(d), Resumable(values)); err != nil {
		return "", errors.Join(err, os.Remove(origin))
	}
	return h.Notice() + "\n" + SinksWarning("gstorm run FILE --state "+string(d)+" --rebuild SINK"), nil
}
