package native

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// Converter returns the converter of a bolt in Go.
func Converter(t *task.Task) task.Converter { return converter(t.Component.Implementation.Migrations) }

type converter map[string]map[int]gstorm.Migration

// Convert implements task.Converter. When ctx ends it abandons a function that does not return, as the end of a run does with all Go code.
func (c converter) Convert(ctx context.Context, state string, from int, values []json.RawMessage) ([]json.RawMessage, gstorm.Position, error) {
	m, ok := c[state][from]
	if !ok {
		return nil, m.At, errors.New("the bolt has no such function: declare it with gstorm.Versioned")
	}
	results, ended := make([]json.RawMessage, 0, len(values)), make(chan error, 1)
	go func() {
		err := errors.New("it has called runtime.Goexit")
		defer func() { ended <- err }()
		err = guard.Call(func() error {
			for _, old := range values {
				value, err := m.Convert(old)
				if err != nil || ctx.Err() != nil {
					return errors.Join(err, ctx.Err())
				}
				results = append(results, value)
			}
			return nil
		})
	}()
	select {
	case <-ctx.Done():
		return nil, m.At, ctx.Err()
	case err := <-ended:
		if file, line := guard.Position(err); line > 0 {
			return results, gstorm.Position{File: filepath.Base(file), Line: line}, err
		}
		return results, m.At, err
	}
}

// Close implements task.Converter.
func (converter) Close() {}
