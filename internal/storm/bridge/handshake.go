package bridge

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

// EndStream is a stream beside those of the topology, from each component to all tasks of those that subscribe to it. A spout that has finished
// emits one tuple on it when all its tuples are handled. A bolt that has one from every task before it closes its component, which may emit a
// last time, and then emits one itself. Components don't see the stream.
const EndStream = "gstorm-end"

// EndField is the only field of the stream. Its value is always true.
const EndField = "end"

// hiddenPrefix begins the names of the streams that only bridges know.
const hiddenPrefix = "gstorm-"

// handshake is the first message of the host.
type handshake struct {
	PidDir    string           `json:"pidDir"`
	Conf      gstorm.Config    `json:"conf"`
	Context   taskContext      `json:"context"`
	Extension *json.RawMessage `json:"gstorm"` // set if the host is gstorm

	// The streams that have ExactField, which Context leaves out.
	exactOutputs map[string]bool
	exactSources map[string]map[string]bool // by component
}

// taskContext is what Storm says about the task.
type taskContext struct {
	TaskID          int                                      `json:"taskid"`
	ComponentID     string                                   `json:"componentid"`
	TaskComponents  map[int]string                           `json:"task->component"`
	Streams         []string                                 `json:"streams"`
	OutputFields    map[string][]string                      `json:"stream->outputfields"`
	Targets         map[string]map[string]multilang.Grouping `json:"stream->target->grouping"`
	SourceGroupings map[string]map[string]multilang.Grouping `json:"source->stream->grouping"`
	SourceFields    map[string]map[string][]string           `json:"source->stream->fields"`
}

func readHandshake(text []byte) (*handshake, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	h := &handshake{}
	if err := d.Decode(h); err != nil {
		return nil, fmt.Errorf("read the handshake of Storm: %w", err)
	}
	h.exactOutputs, h.exactSources = cutExact(h.Context.OutputFields), map[string]map[string]bool{}
	for component, streams := range h.Context.SourceFields {
		h.exactSources[component] = cutExact(streams)
	}
	return h, nil
}

// cutExact removes ExactField from the fields of streams, and returns which of them had it.
func cutExact(streams map[string][]string) map[string]bool {
	had := map[string]bool{}
	for id, fields := range streams {
		if last := len(fields) - 1; last >= 0 && fields[last] == ExactField {
			streams[id], had[id] = fields[:last], true
		}
	}
	return had
}

// notePID leaves the file by which Storm's supervisor finds processes that were left running.
func (h *handshake) notePID() error {
	if h.PidDir == "" {
		return nil
	}
	return os.WriteFile(filepath.Join(h.PidDir, strconv.Itoa(os.Getpid())), nil, 0o644)
}

// endsBefore returns how many tasks tell this one of their end.
func (h *handshake) endsBefore() int {
	n := 0
	for _, component := range h.Context.TaskComponents {
		if _, tells := h.Context.SourceGroupings[component][EndStream]; tells {
			n++
		}
	}
	return n
}

// tellsEnd reports whether other components are told when this one has ended.
func (h *handshake) tellsEnd() bool { return len(h.Context.Targets[EndStream]) > 0 }

// forComponent returns the handshake for the component, without what only bridges know. A raw component (Options.Raw) knows all but EndStream.
func (h *handshake) forComponent(kind gstorm.Kind, raw bool) *multilang.Handshake {
	c := h.Context
	hidden := func(id string) bool { return id == EndStream || !raw && strings.HasPrefix(id, hiddenPrefix) }
	shown := func(of map[string][]string) map[string][]string {
		fields := map[string][]string{}
		for id, names := range of {
			if hidden(id) {
				continue
			}
			if hasTime(names) && !raw {
				names = names[:len(names)-1]
			}
			fields[id] = names
		}
		return fields
	}
	c.Streams = slices.DeleteFunc(slices.Clone(c.Streams), hidden)
	targets, groupings, sources := map[string]map[string]multilang.Grouping{}, map[string]map[string]multilang.Grouping{}, map[string]map[string][]string{}
	for id, to := range c.Targets {
		if !hidden(id) {
			targets[id] = to
		}
	}
	for component, streams := range c.SourceGroupings {
		of := maps.Clone(streams)
		maps.DeleteFunc(of, func(id string, _ multilang.Grouping) bool { return hidden(id) })
		groupings[component] = of
	}
	for component, streams := range c.SourceFields {
		sources[component] = shown(streams)
	}
	offer := multilang.Offer()
	if kind == gstorm.BoltKind {
		offer = offer.With(multilang.FeatureColumns)
	}
	if kind == gstorm.BoltKind && h.Conf[gstorm.States] != nil {
		offer = offer.With(multilang.FeatureState).With(multilang.FeatureRecords)
	}
	return &multilang.Handshake{Conf: h.Conf, Extension: offer, Context: multilang.Context{
		TaskID: c.TaskID, ComponentID: c.ComponentID, TaskComponents: c.TaskComponents, Streams: c.Streams, OutputFields: shown(c.OutputFields), Targets: targets,
		SourceGroupings: groupings, SourceFields: sources,
	}}
}
