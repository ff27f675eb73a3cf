package builtin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// history is the definition of the spout that reads an archive and then a live source, which are other spouts of the catalog.
func (c Catalog) history() catalog.Definition {
	return catalog.Definition{
		Name: gstorm.HistorySpout, Kind: gstorm.SpoutKind, Doc: "reads an archive, and then continues with a live source",
		Details: "`gstorm run --first` and `gstorm submit --first` put it in place of the live source for a [backfill](docs/guides/backfill.md). " +
			"Live tuples from before the archive's last timestamp are skipped. The live source must retain everything since then, as followed files, Kafka, NATS and Redis streams, and PostgreSQL tables do.",
		Options: []catalog.Option{
			{Name: "sources", Type: catalog.Mappings, Required: true, Doc: "the archive, and then the live source: two spouts as `{builtin: NAME, options: {...}}`, with the same fields"},
			{Name: "time", Type: catalog.Text, Required: true, Doc: "the event-time field, as for `gstorm.time.field`"},
			{Name: "time_format", Type: catalog.Text, Doc: "the format of that field, as for `gstorm.time.format`"},
			{Name: "time_zone", Type: catalog.Text, Doc: "the zone of times without an offset, as for `gstorm.time.zone`"},
			{Name: "lag", Type: catalog.Seconds, Default: 0, Doc: "how far tuples may be out of order, as for `gstorm.time.lag.secs`"},
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "those of both spouts", Doc: "the tuples of the archive, and then the live ones"},
			{Name: gstorm.LiveStream, Fields: "`since`", Doc: "one tuple before the first live one, with the last time in the archive"},
		},
		Promise: "The guarantees of the two spouts apply. With checkpoints it resumes where it was, in the archive or after it.",
		Example: "{time: at, sources: [{builtin: json_lines, options: {path: a.json, fields: [at, user]}}, {builtin: json_lines, options: {path: b.json, fields: [at, user], follow: true}}]}",
		Make:    c.makeHistory,
	}
}

func (c Catalog) makeHistory(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
	sources := v.Mappings("sources")
	if len(sources) != 2 {
		return catalog.Made{}, fmt.Errorf("option sources: it has %d spouts, and needs the archive and the live source", len(sources))
	}
	var made [2]catalog.Made
	var errs []error
	for i, source := range sources {
		name, _ := source["builtin"].(string)
		options, _ := source["options"].(map[string]any)
		d, err := c.Find(gstorm.SpoutKind, name)
		if err == nil && i == 1 && (options["start"] == "new" || options["start"] == "end") {
			err = errors.New("option start: it begins where the archive ends, so leave this out")
		}
		if err == nil {
			made[i], err = d.Build(options, nil)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
			continue
		}
		if rereads, ok := made[i].NewSpout().(gstorm.Rereader); i == 1 && (!ok || rereads.BeginAt(time.Time{}) != nil) {
			errs = append(errs, fmt.Errorf("%s can't begin where the archive ends, because it does not retain its data: use a followed file, kafka, a stream of nats or redis, or a table of postgres", name))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return catalog.Made{}, err
	}
	archive, live := made[0].Outputs[gstorm.DefaultStream].Fields, made[1].Outputs[gstorm.DefaultStream].Fields
	eventTime, err := eventtime.NewReader(v.Text("time"), v.Text("time_format"), v.Text("time_zone"))
	switch {
	case err != nil:
		return catalog.Made{}, err
	case !slices.Equal(archive, live):
		return catalog.Made{}, fmt.Errorf("the archive has the fields %s, and the live source %s: both need the same", archive, live)
	case !eventTime.In(archive):
		return catalog.Made{}, fmt.Errorf("option time: there is no field %q (there are: %s)", v.Text("time"), archive)
	}
	outline := made[1].Outline
	outline.Outputs = maps.Clone(outline.Outputs)
	maps.Copy(outline.Outputs, made[0].Outputs)
	outline.Outputs[gstorm.LiveStream] = gstorm.Stream{Fields: gstorm.Fields{"since"}}
	return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout {
		return &history{overlap: newOverlap(v.Duration("lag").Milliseconds()), failed: map[any]bool{}, archive: made[0].NewSpout(), live: made[1].NewSpout(), eventTime: eventTime, source: &gstorm.Source{Fields: archive}}
	}}, nil
}

// stage is how far a history is.
type stage int

const (
	reading   stage = iota // the archive
	read                   // all of it; its last tuples are still being handled
	announced              // the tuple of the stream live is being handled
	live
)

// history emits the tuples of an archive, and then those of a live source that the archive does not have. It implements gstorm.Positioned and
// gstorm.Partitioned.
type history struct {
	archive, live gstorm.Spout
	eventTime     *eventtime.Reader
	source        *gstorm.Source // of the default stream

	task    *gstorm.TaskContext
	ctx     context.Context // of Open: the spouts are opened later, because Seek says which one is next
	open    bool
	sought  map[string]json.RawMessage // positions for the next spout
	out     *gstorm.SpoutCollector
	inner   *gstorm.SpoutCollector
	pending int          // tuples with an ID that are not acked
	failed  map[any]bool // IDs of tuples that come again
	rested  bool         // there was a commit in this stage, and nothing was emitted since then
	dropped []any        // IDs of live tuples that the archive had

	read    int64 // tuples of the archive since the start
	stage   stage
	overlap *overlap
	gone    []string // names of positions in the archive
}

// parted is implemented by spouts whose source has several parts, such as the partitions of a topic, each with an order of its own.
type parted interface {
	// Part returns the part of the tuple that is being emitted for the first time.
	Part() string
}

// ofArchive is the name of the position that says how far the history is. With a slash behind it, it begins the names of positions in the archive, and
// with a colon those of the overlap.
const ofArchive = "archive"

// stored is that position.
type stored struct {
	Stage stage          `json:"stage"`
	Until int64          `json:"until"`
	Over  []string       `json:"over,omitempty"` // the parts in overlap.over
	Had   map[string]int `json:"had,omitempty"`  // of earlier versions: tuples that the live source can have once more, as JSON
}

// Open implements gstorm.Opener.
func (h *history) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Tasks > 1 {
		return errors.New("one task has to read the archive, so that it is clear where it ends: set the spout's parallelism to 1")
	}
	h.ctx, h.task = ctx, task
	h.inner = gstorm.NewSpoutCollector(h)
	return nil
}

// now returns the spout whose tuples come in this stage.
func (h *history) now() gstorm.Spout {
	if h.stage == live {
		return h.live
	}
	return h.archive
}

// begin opens the spout of this stage.
func (h *history) begin() error {
	s := h.now()
	if h.stage == live {
		if err := s.(gstorm.Rereader).BeginAt(time.UnixMilli(h.overlap.until - h.overlap.lag)); err != nil {
			return err
		}
	}
	if opener, ok := s.(gstorm.Opener); ok {
		if err := opener.Open(h.ctx, h.task); err != nil {
			return err
		}
	}
	if positioned, ok := s.(gstorm.Positioned); ok && len(h.sought) > 0 {
		if err := positioned.Seek(h.sought); err != nil {
			return err
		}
	}
	h.open, h.sought = true, nil
	return nil
}

// Next implements gstorm.Spout.
func (h *history) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	h.out = out
	if !h.open {
		if err := h.begin(); err != nil {
			return err
		}
	}
	switch h.stage {
	case reading:
		err := h.archive.Next(ctx, h.inner)
		if errors.Is(err, gstorm.ErrFinished) {
			h.enter(read)
			return nil
		}
		return err
	case read:
		if len(h.failed) > 0 {
			if err := h.archive.Next(ctx, h.inner); !errors.Is(err, gstorm.ErrFinished) {
				return err
			}
			clear(h.failed)
		}
		if h.atRest() {
			h.enter(announced)
			h.announce()
		}
		return nil
	case announced:
		if !h.atRest() {
			return nil
		}
		if err := h.close(h.archive); err != nil {
			return err
		}
		h.enter(live)
		h.overlap.live()
		h.open = false
		h.task.Logger.Info("the archive is read, and the live part begins")
		return nil
	}
	err := h.live.Next(ctx, h.inner)
	for _, id := range h.dropped {
		if a, ok := h.live.(gstorm.Acknowledger); ok {
			a.Ack(id)
		}
	}
	h.dropped = h.dropped[:0]
	return err
}

func (h *history) enter(s stage) { h.stage, h.rested = s, false }

// atRest reports whether everything that was emitted is handled.
func (h *history) atRest() bool {
	if h.task.Commits {
		return h.rested
	}
	return h.pending == 0
}

// announcement is the ID of the tuple of the stream live.
type announcement struct{}

func (h *history) announce() {
	since := time.UnixMilli(h.overlap.until).UTC().Format(time.RFC3339Nano)
	if h.task.Commits {
		h.out.EmitTo(gstorm.LiveStream, since)
		return
	}
	h.pending++
	h.out.EmitID(announcement{}, gstorm.LiveStream, since)
}

// Emit implements gstorm.SpoutSink, for the two spouts.
func (h *history) Emit(stream string, _ int, values gstorm.Values) { h.EmitID(nil, stream, values) }

// EmitID implements gstorm.SpoutSink.
func (h *history) EmitID(id any, stream string, values gstorm.Values) {
	if id != nil && h.failed[id] { // it was looked at before
		delete(h.failed, id)
	} else if stream == gstorm.DefaultStream && !h.isNew(values) {
		if id != nil {
			h.dropped = append(h.dropped, id)
		}
		return
	}
	if id != nil {
		h.pending++
	}
	h.rested = false
	h.out.EmitID(id, stream, values...)
}

// Lost implements gstorm.LossSink.
func (h *history) Lost(err error) { h.out.Lost(err) }

// isNew notes a tuple of the archive. It returns false for a live one that the archive had.
func (h *history) isNew(values gstorm.Values) bool {
	part := ""
	if h.stage == live {
		if p, ok := h.live.(parted); ok {
			part = p.Part()
		}
		if h.overlap.over[part] {
			return true
		}
	}
	at, err := h.eventTime.Read(h.source.Fields, &gstorm.Tuple{Source: h.source, Values: values})
	if err != nil {
		return true
	}
	if h.stage == live {
		return h.overlap.isNew(part, at, values)
	}
	h.read++
	h.overlap.archived(at, values)
	return true
}

// Backfill implements gstorm.Backfiller.
func (h *history) Backfill() (tuples, until int64, done bool) {
	return h.read, max(h.overlap.until, 0), h.stage == live
}

// SetFiles implements eventtime.FileSpout.
func (h *history) SetFiles(host eventtime.Files) {
	if archive, ok := h.archive.(eventtime.FileSpout); ok {
		archive.SetFiles(host)
	}
}

// PartitionsKnown implements eventtime.Growing.
func (h *history) PartitionsKnown(waiting bool) (time.Time, bool) {
	if growing, ok := h.now().(eventtime.Growing); ok && h.open {
		return growing.PartitionsKnown(waiting)
	}
	return time.Time{}, false
}

// Part implements gstorm.Partitioned.
func (h *history) Part() string {
	if p, ok := h.now().(gstorm.Partitioned); ok {
		return p.Part()
	}
	return ""
}

// Line returns the file and the line of the tuple that is being emitted, if it is from a file.
func (h *history) Line() (file string, number int64) {
	if lines, ok := h.now().(interface{ Line() (string, int64) }); ok {
		return lines.Line()
	}
	return "", 0
}

// Loaded reports whether the live part has emitted all that its source had when it was opened.
func (h *history) Loaded() bool {
	source, tells := h.live.(interface{ Loaded() bool })
	return h.stage == live && h.open && tells && source.Loaded()
}

// Unread implements gstorm.Partitioned.
func (h *history) Unread() []string {
	if p, ok := h.now().(gstorm.Partitioned); ok && h.open {
		return p.Unread()
	}
	return nil
}

// Reachable implements gstorm.Remote.
func (h *history) Reachable() bool {
	remote, ok := h.now().(gstorm.Remote)
	return !ok || h.open && remote.Reachable()
}

// Ack implements gstorm.Acknowledger.
func (h *history) Ack(id any) {
	h.pending--
	if a, ok := h.now().(gstorm.Acknowledger); ok && id != any(announcement{}) {
		a.Ack(id)
	}
}

// Fail implements gstorm.Acknowledger.
func (h *history) Fail(id any) {
	h.pending--
	if id == any(announcement{}) {
		h.enter(read) // Next announces it again
		return
	}
	h.failed[id] = true
	if a, ok := h.now().(gstorm.Acknowledger); ok {
		a.Fail(id)
	}
}

// Positions implements gstorm.Positioned. It is called at a commit. Behind the archive, the positions are those of the live source alone.
func (h *history) Positions() (map[string]json.RawMessage, error) {
	if !h.open {
		return nil, nil
	}
	h.rested = true
	all := map[string]json.RawMessage{}
	if positioned, ok := h.now().(gstorm.Positioned); ok {
		positions, err := positioned.Positions()
		if err != nil {
			return nil, err
		}
		for name, at := range positions {
			if h.stage != live {
				name = ofArchive + "/" + name
				h.gone = append(h.gone, name)
			}
			all[name] = at
		}
	}
	if h.stage == live {
		for _, name := range h.gone {
			all[name] = nil
		}
	} else {
		slices.Sort(h.gone)
		h.gone = slices.Compact(h.gone)
	}
	text, err := json.Marshal(stored{Stage: h.stage, Until: h.overlap.until, Over: slices.Sorted(maps.Keys(h.overlap.over))})
	all[ofArchive] = text
	return all, errors.Join(err, h.overlap.store(all, ofArchive+":"))
}

// Seek implements gstorm.Positioned.
func (h *history) Seek(positions map[string]json.RawMessage) error {
	h.sought = map[string]json.RawMessage{}
	at := stored{Stage: live, Until: never}
	if text, ok := positions[ofArchive]; ok {
		if err := json.Unmarshal(text, &at); err != nil {
			return fmt.Errorf("the offset %s: %w", text, err)
		}
	}
	h.stage, h.overlap.until = at.Stage, at.Until
	if h.stage == announced {
		h.stage = read // the tuple was not emitted before this commit for sure
	}
	for _, part := range at.Over {
		h.overlap.over[part] = true
	}
	if err := h.overlap.restore(positions, ofArchive+":", h.stage == live); err != nil {
		return err
	}
	h.overlap.upgrade(at.Had)
	for name, position := range positions {
		own, archived := strings.CutPrefix(name, ofArchive+"/")
		if archived {
			h.gone = append(h.gone, name)
		}
		if name != ofArchive && !strings.HasPrefix(name, ofArchive+":") && archived == (h.stage != live) {
			h.sought[own] = position
		}
	}
	return nil
}

func (h *history) close(s gstorm.Spout) error {
	if closer, ok := s.(gstorm.Closer); ok {
		return closer.Close(h.ctx, nil)
	}
	return nil
}

// Close implements gstorm.Closer.
func (h *history) Close(ctx context.Context, out *gstorm.Collector) error {
	if closer, ok := h.now().(gstorm.Closer); ok && h.open {
		return closer.Close(ctx, out)
	}
	return nil
}
