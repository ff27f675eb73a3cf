package verify

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/state"
)

// outboxFile is a temporary file with values of outboxes. Each follows its component, its key and its length, which end with a NUL.
type outboxFile struct {
	file *os.File
	size int64
}

// add appends a change, if it is the value of an outbox.
func (f *outboxFile) add(c *state.Change) error {
	if c.State != state.Outbox || c.Value == nil {
		return nil
	}
	n, err := fmt.Fprintf(f.file, "%s\x00%s\x00%d\x00%s", c.Component, c.Key, len(c.Value), c.Value)
	f.size += int64(n)
	return err
}

// tuples yields those of a sink that were added so far. written has for some of its keys the number of the first group that counts.
func (f *outboxFile) tuples(sink string, written map[string]uint64) iter.Seq2[*gstorm.Tuple, error] {
	from := bufio.NewReader(io.NewSectionReader(f.file, 0, f.size))
	return func(yield func(*gstorm.Tuple, error) bool) {
		for {
			tuples, err := readOutbox(from, sink, written)
			if err != nil && !errors.Is(err, io.EOF) {
				yield(nil, err)
			}
			if err != nil || slices.ContainsFunc(tuples, func(t *gstorm.Tuple) bool { return !yield(t, nil) }) {
				return
			}
		}
	}
}

// readOutbox reads the next value that outboxFile.add has written. It returns its tuples if it is of a sink.
func readOutbox(from *bufio.Reader, sink string, written map[string]uint64) ([]*gstorm.Tuple, error) {
	component, err := from.ReadString(0)
	if err != nil {
		return nil, err
	}
	key, err := from.ReadString(0)
	if err != nil {
		return nil, err
	}
	var length int
	if _, err := fmt.Fscanf(from, "%d\x00", &length); err != nil {
		return nil, err
	}
	if component != sink+"\x00" {
		_, err := from.Discard(length)
		return nil, err
	}
	value := make([]byte, length)
	if _, err := io.ReadFull(from, value); err != nil {
		return nil, err
	}
	var waiting state.Waiting
	if err := json.Unmarshal(value, &waiting); err != nil {
		return nil, err
	}
	if next, has := written[strings.TrimSuffix(key, "\x00")]; has && !waiting.Open {
		later := min(waiting.Next-min(next, waiting.Next), uint64(len(waiting.Groups)))
		waiting.Groups = waiting.Groups[len(waiting.Groups)-int(later):]
	}
	return host.OutboxTuples(waiting)
}
