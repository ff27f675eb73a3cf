package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// Inventory sums up the values of a checkpoint. The zero value is empty.
type Inventory struct {
	description *description // nil: there is none
	components  map[string]*holdings
	letters     map[string]int // the number of dead letters that each component can replay
	progress    plan.Progress  // of the description's rebuild
	written     int64          // when the latest value was, in milliseconds since 1970
}

// holdings is what one component has stored.
type holdings struct {
	sizes    map[string]*size // by stateOf
	keyless  size             // the part of sizes[""] that has no key
	anyKey   string           // one of the keys of sizes[""]
	offsets  bool             // it has keys that only spouts have
	versions map[string]int   // by state
	timers   map[string]int   // how many there are of each name
	senders  []sender         // of the tuples that a checkpoint has carried or a timer defers

	cut        map[string]json.RawMessage // the offsets of a spout
	watermark  *int64                     // of a bolt; nil: it has none
	ended      bool                       // see plan.EndOfInputKey
	hasFloor   bool                       // see plan.FloorKey
	missed     *int64                     // late.Floor.Missed; nil: its windows lack no rows
	writtenEnd int64                      // late.Floor.Written
	behind     bool                       // see plan.BehindKey
	written    []timerange.FirstWritten   // by the tasks of a sink
}

type size struct{ values, bytes uint64 }

// sender is the source of stored tuples, as the host writes it.
type sender struct {
	Component string   `json:"component"`
	Stream    string   `json:"stream"`
	Fields    []string `json:"fields"`

	state string // that has the tuples
}

// The names of states that the user does not declare, for plans and edits.
const (
	timersState  = gstorm.Timers
	carriedState = state.Carried
	outboxState  = "gstorm.outbox"
)

// stateOf returns the state that a stored value belongs to. ok is false for what is only about its component: watermarks, ends, and the numbers
// of batches that a sink has written.
func stateOf(c *state.Change) (name string, ok bool) {
	switch c.State {
	case state.Time, state.Ended:
		return "", false
	case state.Deferred:
		return timersState, true
	case state.Version:
		var key [1]string
		_ = json.Unmarshal([]byte(c.Key), &key) // the host reports a damaged one
		return key[0], true
	}
	if w := waiting(c); w != nil {
		return outboxState, w.Tuples > 0
	}
	name, _ = c.Declared()
	return name, true
}

// waiting returns the value of an outbox; nil: it is none.
func waiting(c *state.Change) *state.Waiting {
	if c.State != state.Outbox {
		return nil
	}
	var w state.Waiting
	if json.Unmarshal(c.Value, &w) != nil || w.Groups == nil {
		return nil
	}
	return &w
}

// Add counts a stored value, which it does not keep. The error says that the description is damaged or has a newer format.
func (inv *Inventory) Add(c *state.Change) error {
	inv.written = max(inv.written, c.Written)
	switch c.Component {
	case "":
		return nil
	case state.Letters:
		inv.addLetter(c)
		return nil
	case state.Description:
		return inv.readDescription(c.Value)
	case plan.ProgressComponent:
		if err := json.Unmarshal(c.Value, &inv.progress); err != nil || inv.progress.Phase < 0 || inv.progress.Phase > plan.Rebuilt {
			return fmt.Errorf("the stored progress of a rebuild is damaged: %.100s", c.Value)
		}
		return nil
	}
	h := inv.components[c.Component]
	if h == nil {
		if h = (&holdings{sizes: map[string]*size{}, versions: map[string]int{}}); inv.components == nil {
			inv.components = map[string]*holdings{}
		}
		inv.components[strings.Clone(c.Component)] = h
	}
	h.noteForRebuild(c)
	name, ok := stateOf(c)
	switch {
	case !ok:
		return nil
	case c.State == state.Version:
		var version int
		_ = json.Unmarshal(c.Value, &version) // the host reports a damaged one
		h.versions[name] = version
		return nil
	case c.State == state.Carried || c.State == state.Deferred:
		h.addSenders(name, c)
	case c.State == timersState:
		h.addTimers(c.Value)
	case name == "" && c.Key == selection.NoKey:
		h.keyless = size{1, uint64(len(c.Key) + len(c.Value))}
	case name == "" && !strings.HasPrefix(c.Key, "["):
		h.offsets = true
	}
	if name == "" && h.anyKey == "" {
		h.anyKey = strings.Clone(c.Key)
	}
	s := h.sizes[name]
	if s == nil {
		s = &size{}
		h.sizes[strings.Clone(name)] = s
	}
	s.values, s.bytes = s.values+1, s.bytes+uint64(len(c.Key)+len(c.Value))
	return nil
}

// AddSection counts the values that are left in their files, by estimates. Add has got the first value of their section, and a plan only depends
// on one value of the states that are read in place.
func (inv *Inventory) AddSection(section *spill.Section) {
	_, name := state.CollectionOf(section.State)
	s := cmp.Or(inv.components[section.Component].sizes[cmp.Or(name, section.State)], &size{}) // a state may have the name of an outbox
	s.values += uint64(section.Entries)
	for _, sampled := range section.Sample {
		s.bytes += uint64(sampled.Size) << section.SampleZeros
	}
}

func (inv *Inventory) readDescription(value []byte) error {
	var head struct{ Format int }
	d := &description{}
	err := json.Unmarshal(value, &head)
	if err == nil && head.Format > rangeFormat {
		return fmt.Errorf("the description of the stored state has format %d, but this gstorm reads format %d: a newer gstorm is needed", head.Format, rangeFormat)
	}
	if err = json.Unmarshal(value, d); err != nil || !d.valid() {
		return fmt.Errorf("the description of the stored state is damaged: to match the state by id, export it with gstorm state, and import it without the line of %s", state.Description)
	}
	inv.description = d
	return nil
}

func damaged(d *part) bool {
	return d == nil || d.Query != nil && !d.Query.Valid()
}

func (h *holdings) addSenders(name string, c *state.Change) {
	_, _ = mapSenders(c, func(s *sender) { // the host reports damaged tuples
		s.state = name
		if !slices.ContainsFunc(h.senders, func(known sender) bool {
			return known.Component == s.Component && known.Stream == s.Stream && known.state == name && slices.Equal(known.Fields, s.Fields)
		}) {
			h.senders = append(h.senders, *s)
		}
	})
}

// mapSenders calls f with the senders of the tuples in a value of state.Carried or state.Deferred, and returns the value with the components that f has set.
func mapSenders(c *state.Change, f func(*sender)) (json.RawMessage, error) {
	var chunk map[string]json.RawMessage
	list := c.Value
	if c.State == state.Carried {
		if err := json.Unmarshal(c.Value, &chunk); err != nil || chunk["tuples"] == nil {
			return c.Value, err // it lists the chunks
		}
		list = chunk["tuples"]
	}
	var elements []json.RawMessage
	if err := json.Unmarshal(list, &elements); err != nil {
		return nil, err
	}
	changed := false
	for i, element := range elements {
		var s sender
		var members map[string]json.RawMessage
		if element[0] != '{' || json.Unmarshal(element, &s) != nil {
			continue
		}
		before := s.Component
		if f(&s); s.Component != before && json.Unmarshal(element, &members) == nil {
			members["component"], changed = encode(s.Component), true
			elements[i] = encode(members)
		}
	}
	switch {
	case !changed:
		return c.Value, nil
	case chunk == nil:
		return encode(elements), nil
	}
	chunk["tuples"] = encode(elements)
	return encode(chunk), nil
}

// encode returns the JSON text of a value that has one. Raw parts stay as they are.
func encode(v any) json.RawMessage {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	_ = e.Encode(v)
	return json.RawMessage(strings.TrimSuffix(text.String(), "\n"))
}
