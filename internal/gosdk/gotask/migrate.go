package gotask

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// migrated is the answer to the command migrate.
type migrated struct {
	Command string            `json:"command"`
	New     []json.RawMessage `json:"new"`
	gstorm.Position
}

// migrate converts the values that gstorm sends, until it closes the connection. The bolt is not created.
func (c *conversation) migrate(migrations map[string]map[int]gstorm.Migration) error {
	if err := c.greet(); err != nil {
		return err
	}
	for {
		text, _, err := c.in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var asked struct {
			State string
			From  int
			Old   []json.RawMessage
		}
		if err := json.Unmarshal(text, &asked); err != nil {
			return fmt.Errorf("a frame from gstorm can't be parsed: %w", err)
		}
		m, ok := migrations[asked.State][asked.From]
		if !ok {
			return c.failed(errors.New("the bolt has no such function: declare it with gstorm.Versioned"), 0)
		}
		c.out.say(c.convert(m, asked.Old))
		c.out.flush()
	}
}

// convert returns the results up to the first error, which it reports.
func (c *conversation) convert(m gstorm.Migration, values []json.RawMessage) migrated {
	answer := migrated{Command: "migrated", New: make([]json.RawMessage, 0, len(values)), Position: m.At}
	err := guard.Call(func() error {
		for _, old := range values {
			value, err := m.Convert(old)
			if err != nil {
				return err
			}
			answer.New = append(answer.New, value)
		}
		return nil
	})
	if err != nil {
		r := report{Command: "error", Msg: err.Error()}
		if file, line := guard.Position(err); line > 0 {
			r.File, r.Line = filepath.Base(file), line
		}
		c.out.say(r)
	}
	return answer
}
