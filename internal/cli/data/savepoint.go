package data

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/gstorm/gstorm/internal/cli/command"
	"github.com/gstorm/gstorm/state"
)

func (g *group) exportState(of *storedState, path string) error {
	if path == "-" {
		return g.writeState(of, g.env.Stdout)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(g.writeState(of, file), file.Close())
}

// writeState writes all values as lines of JSON.
func (g *group) writeState(of *storedState, out io.Writer) error {
	buffered := bufio.NewWriterSize(out, 1<<16)
	lines := json.NewEncoder(buffered)
	lines.SetEscapeHTML(false)
	values := 0
	_, number, err := of.read(func(c *state.Change) error {
		values++
		return lines.Encode(asValue(c))
	})
	if err = cmp.Or(err, buffered.Flush()); err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.env.Stderr, "%d values of checkpoint %d exported\n", values, number)
	return err
}

func (g *group) importState(of *storedState, path string) error {
	in := g.env.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return command.Invalid(err)
		}
		defer func() { _ = file.Close() }()
		in = file
	}
	lines := bufio.NewReaderSize(in, 1<<16)
	now, values := time.Now().UnixMilli(), 0
	err := of.fill(func(add func(*state.Change) error) error {
		for number := 1; ; number++ {
			line, err := lines.ReadBytes('\n')
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
			if len(bytes.TrimSpace(line)) > 0 {
				change, invalid := readValue(line, now)
				if invalid == nil {
					invalid = add(change)
				}
				if invalid != nil {
					return command.Invalid(fmt.Errorf("%s:%d: %w", path, number, invalid))
				}
				values++
			}
			if err != nil {
				return nil
			}
		}
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.env.Stderr, "%d values imported\n", values)
	return err
}

// readValue reads a line of an import.
func readValue(line []byte, now int64) (*state.Change, error) {
	var v stateValue
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	if d.More() {
		return nil, errors.New("there is more than one value on this line")
	}
	switch {
	case v.Component == "":
		return nil, errors.New("the component is missing")
	case v.Value == nil:
		return nil, errors.New("the value is missing")
	}
	var name string
	if len(v.Key) == 0 || v.Key[0] != '"' || json.Unmarshal(v.Key, &name) != nil {
		key, err := state.Key(nil, v.Key)
		if err != nil {
			return nil, err
		}
		name = string(key)
	}
	return &state.Change{Component: v.Component, State: v.State, Key: name, Value: v.Value, Written: cmp.Or(v.Written, now)}, nil
}
