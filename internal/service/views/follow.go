package views

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/service/functions"
)

const (
	// look is how often it is checked whether a view still shows the same.
	look = time.Second
	// quiet is after what time without a change the client gets a sign of life.
	quiet = 15 * time.Second
)

// event is the data of a server-sent event.
type event struct {
	Key json.RawMessage `json:"key"`
	Row json.RawMessage `json:"row"` // null: it was deleted
}

// follow sends what is there, and then each change, as server-sent events. The answer ends with the event "moved" when the name stands for
// something else, or for nothing. A browser then asks again.
func follow(source Source, name string, found *Found, q *question, w http.ResponseWriter, r *http.Request) error {
	s := found.Shape
	first := slices.Concat(q.keys...)
	wanted := map[string]bool{}
	for _, key := range first {
		wanted[key] = true
	}
	changes := found.Table.follow(func(stored string) (string, bool) {
		key, ok := s.keyOf(stored)
		return key, ok && (wanted[key] || slices.ContainsFunc(q.begins, func(begin string) bool { return strings.HasPrefix(key, begin) }))
	})
	defer changes.leave()
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	control := http.NewResponseController(w)
	var text bytes.Buffer
	add := func(from *snapshot, keys []string, all bool) error {
		for _, key := range keys {
			row, err := s.row(from, key)
			if err != nil {
				return err
			}
			if row == nil && !all {
				continue
			}
			data, err := json.Marshal(event{found.Secrets.HideJSON([]byte(key)), found.Secrets.HideJSON(row)})
			if err != nil {
				return err
			}
			fmt.Fprintf(&text, "id: %d\ndata: %s\n\n", from.number, data)
		}
		return nil
	}
	send := func(keys []string, all bool) error {
		if len(keys) > 0 {
			if err := found.Table.read(func(from *snapshot) error { return add(from, keys, all) }); err != nil {
				return err
			}
		}
		_, err := w.Write(text.Bytes())
		text.Reset()
		if err != nil {
			return err
		}
		return control.Flush()
	}
	for _, begin := range q.begins {
		err := found.Table.read(func(from *snapshot) error {
			keys, _, err := s.page(from, begin, q.after, q.limit)
			first = append(first, keys...)
			return err
		})
		if err != nil {
			return err
		}
	}
	text.WriteString(": " + found.Of + "\n\n")
	if err := send(first, false); err != nil {
		return nil // the client has left
	}
	check := time.NewTicker(look)
	defer check.Stop()
	for last := time.Now(); ; {
		select {
		case <-r.Context().Done():
			return nil
		case <-changes.wake:
			keys, late := changes.take()
			if late {
				return nil // the client asks again, and gets what is there
			}
			if send(slices.Sorted(maps.Keys(keys)), true) != nil {
				return nil
			}
			last = time.Now()
		case <-check.C:
			now, err := source.Find(name)
			if err != nil || now.Table != found.Table {
				data, _ := json.Marshal(movedTo(now, err)) // a text can always be encoded
				fmt.Fprintf(&text, "event: moved\ndata: %s\n\n", data)
				_ = send(nil, false)
				return nil
			}
			found = now // secrets may have changed
			if time.Since(last) > quiet {
				last = time.Now()
				text.WriteString(":\n\n")
				if send(nil, false) != nil {
					return nil
				}
			}
		}
	}
}

func movedTo(now *Found, err error) map[string]string {
	if err != nil {
		if e, ok := err.(*functions.Error); ok {
			return map[string]string{"error": e.Message}
		}
		return map[string]string{"error": err.Error()}
	}
	return map[string]string{"view": now.Of}
}
