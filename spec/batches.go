package spec

import (
	"encoding/json"
	"fmt"
)

// batch is a frame with the command batch, which a component may send where that was agreed on.
type batch struct {
	Command string
	Emits   []struct {
		Stream, Task json.RawMessage
		Tuples       [][]json.RawMessage
	}
	Position    json.RawMessage
	Shapes      [][]json.RawMessage
	Puts        [][]json.RawMessage
	Timers      [][]json.RawMessage
	Fails, Acks []json.RawMessage
	Sync        bool
}

// unpack makes of a batch the classic messages that would say the same, so that cases need not know how a component divides
// what it has to say among frames. Any other frame stays as it is. The changes go to the memory of the host, if the component has state.
func unpack(frame []byte, kind string, states *memory) ([][]byte, error) {
	var b batch
	if json.Unmarshal(frame, &b) != nil || b.Command != "batch" {
		return [][]byte{frame}, nil
	}
	if err := b.expand(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, cut(string(frame)))
	}
	head := "anchors"
	if kind == Spout {
		head = "id"
	}
	if states != nil {
		if err := states.take(&b); err != nil {
			return nil, fmt.Errorf("%w: %s", err, cut(string(frame)))
		}
	}
	var messages [][]byte
	for _, group := range b.Emits {
		for _, row := range group.Tuples {
			if len(row) < 2 {
				return nil, fmt.Errorf("each of the tuples of a batch is anchors or an id, and then values: %s", cut(string(frame)))
			}
			for _, values := range row[1:] {
				message := map[string]any{"command": "emit", head: row[0], "tuple": values, "need_task_ids": false}
				if group.Stream != nil {
					message["stream"] = group.Stream
				}
				if group.Task != nil {
					message["task"] = group.Task
				}
				text, err := json.Marshal(message)
				if err != nil {
					return nil, fmt.Errorf("unpack batch: %w", err)
				}
				messages = append(messages, text)
			}
		}
	}
	if b.Position != nil {
		messages = append(messages, fmt.Appendf(nil, `{"command":"position","position":%s}`, b.Position))
	}
	for _, change := range b.Puts {
		message := map[string]any{"command": "put", "state": change[0], "key": change[1]}
		if len(change) > 2 {
			message["value"] = change[2]
		}
		text, err := json.Marshal(message)
		if err != nil {
			return nil, fmt.Errorf("unpack batch: %w", err)
		}
		messages = append(messages, text)
	}
	for _, timer := range b.Timers {
		message := map[string]any{"command": "timer", "timer": timer[0], "key": timer[1]}
		if len(timer) > 3 {
			message["id"], message["after"] = timer[2], timer[3]
		}
		text, err := json.Marshal(message)
		if err != nil {
			return nil, fmt.Errorf("unpack batch: %w", err)
		}
		messages = append(messages, text)
	}
	for _, list := range []struct {
		command string
		ids     []json.RawMessage
	}{{"fail", b.Fails}, {"ack", b.Acks}} {
		for _, id := range list.ids {
			first, last, err := bounds(id)
			if err != nil {
				return nil, err
			}
			for ; first <= last; first++ {
				messages = append(messages, fmt.Appendf(nil, `{"command":%q,"id":%d}`, list.command, first))
			}
		}
	}
	if b.Sync {
		messages = append(messages, []byte(`{"command":"sync"}`))
	}
	return messages, nil
}

// bounds are the first and the last id of an element of acks or fails.
func bounds(element json.RawMessage) (first, last int, err error) {
	pair := []int{}
	if json.Unmarshal(element, &first) == nil {
		return first, first, nil
	}
	if json.Unmarshal(element, &pair) != nil || len(pair) != 2 || pair[1] < pair[0] || pair[1]-pair[0] > waiting {
		return 0, 0, fmt.Errorf("%s is neither the id of a tuple nor the first and last of several", cut(string(element)))
	}
	return pair[0], pair[1], nil
}
