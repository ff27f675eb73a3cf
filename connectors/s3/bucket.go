package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

const (
	// atOnce is how many rows are received at once.
	atOnce = 500
	// folder has the positions of spouts.
	folder = ".gstorm/"
	// storeEvery is how often a position is stored.
	storeEvery = 5 * time.Second
	// objectEnd is the End of a position behind all rows of its object.
	objectEnd = 1 << 62
)

// row is a row of an object.
type row struct {
	position
	number int64
	later  int64 // see bucket.later
}

// String implements fmt.Stringer.
func (r row) String() string { return fmt.Sprintf("object %s, line %d", r.Object, r.number) }

// LineNumber is called by package broker for the dead letter of an invalid row.
func (r row) LineNumber() int64 { return r.number }

// bucket reads the objects of a bucket. It implements broker.Log.
type bucket struct {
	broker.GroupStart
	broker.Loading
	replay     *replay // nil: it reads the live bucket
	isExport   bool    // see export
	namesOne   bool    // see isOfExport
	values     catalog.Values
	decoder    *codec.Decoder
	usual      *codec.Decoder // see usualDecoder; nil: it was not needed yet
	client     *minio.Client
	task       *gstorm.TaskContext
	file       string           // name of the object with the position
	sought     *offset          // from Seek; nil: the group has the position
	begun      bool             // last is valid
	mark       bool             // Receive has to say where it begins
	last       position         // behind what was received
	listed     []ledger.Pending // the next objects
	poller     ledger.Poller
	polled     time.Time       // when the last poll began
	changed    bool            // last has changed without a row, and has to be stored
	host       eventtime.Files // nil: nothing depends on event time
	bounds     []int64         // with host: for each object of the last listing, the lowest first event time from there on
	later      int64           // with host: the lowest first event time of the objects after the current one
	object     *download       // nil: none is open
	rows       rows            // of the object; nil: next opens one
	line       int64           // number of its last row
	warned     []string        // fields that an object lacks
	unverified bool            // ledger.Findings.Unverified was logged

	overwritten []overwrites     // not yet reported
	hasDoubted  bool             // see warnOfDecimalDoubt
	times       map[string]int64 // see timed
	keyed       *keyedlog.Check  // nil: the rows have no key

	mu       sync.Mutex // guards all below
	handled  broker.Sequence[position]
	stored   position
	at       time.Time // when it was stored
	readOnly bool      // the key may not store it
}

// download reads an object, and tells errors of the service from those of the content.
type download struct {
	*minio.Object
	failed bool
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	n, err := d.Object.Read(p)
	if err == nil || err == io.EOF { // a wrapped one is a closed connection
		return n, err
	}
	if d.failed = true; errors.Is(err, io.EOF) { // callers would take it for the end of the object
		err = fmt.Errorf("%s: %w", err.Error(), io.ErrUnexpectedEOF)
	}
	return n, err
}

// SetDecoder is called by package broker.
func (b *bucket) SetDecoder(d *codec.Decoder) { b.decoder = d }

// StartsOver is the result of broker.Spout.StartsOver.
func (b *bucket) StartsOver(task *gstorm.TaskContext) bool {
	return b.isExport || broker.Groupless(b.values, task)
}

// Connect implements broker.Client.
func (b *bucket) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Tasks > 1 {
		return broker.Permanent(errors.New("only one task can read a bucket: set the component's parallelism to 1"))
	}
	b.leave() // it goes on behind the last row that was received
	if b.begun {
		return nil
	}
	var err error
	if b.client, err = connect(ctx, b.values); err != nil && code(err) != accessDenied { // a key for one prefix may not ask for the bucket
		return err
	}
	b.task, b.file, b.keyed = task, folder+broker.Group(b.values, task), checkOf(b.values)
	if err := b.begin(ctx); err != nil {
		return explainOrder(err)
	}
	b.begun, b.mark = true, task.Commits
	b.poller = ledger.NewPoller(b.last.read, b.host != nil)
	return nil
}

// Receive implements broker.Client.
func (b *bucket) Receive(ctx context.Context) ([]broker.Message, error) {
	part := b.values.Text("bucket")
	if b.mark {
		b.mark = false
		return []broker.Message{{Place: row{position: b.last}, Part: part, Mark: true}}, nil
	}
	var err error
	if b.rows == nil {
		var found bool
		if found, err = b.next(ctx); err == nil && len(b.overwritten) > 0 {
			return b.overwriteLosses(), nil
		}
		if err == nil && !found {
			if b.changed {
				b.changed = false
				return b.markAt(row{position: b.last, later: eventtime.Unbounded}), nil
			}
			b.NoteEnd(b.replay == nil && !b.values.Bool("stop_at_end")) // otherwise it finishes
			if marker := b.LoadedMarker(); marker != nil {
				return marker, nil
			}
			return nil, b.wait(ctx)
		}
	}
	var messages []broker.Message
	var at row
	last := b.last // b.last stays at an error, so that no row is left out
	for len(messages) < atOnce && err == nil {
		var r codec.Row
		if r, err = b.nextRow(last); err != nil {
			break
		}
		b.checkOrder(r)
		b.line = r.Number
		last.End = r.End
		at = row{last, r.Number, b.later}
		m := broker.Message{Values: r.Values, Place: at, Extra: b.metadata(at), Part: part}
		if r.Err != nil {
			m.Values, m.Data, m.Err = nil, []byte(r.Text), r.Err
		}
		messages = append(messages, m)
	}
	switch {
	case err == nil, errors.Is(err, io.EOF) && b.rows != nil:
	case broker.IsPermanent(err), b.object == nil, b.object.failed && code(err) != archived:
		return nil, err
	case errors.Is(err, line.ErrLong), b.values.Text("on_error") == "fail":
		return nil, broker.Permanent(err)
	default: // reading it again would not help
		at = row{last, b.line + 1, b.later}
		messages = append(messages, broker.Message{Part: part, Err: fmt.Errorf("the rest of the object can't be read: %w", err)})
	}
	b.last = last
	if err != nil { // the last row is the place behind the whole object, which may be removed now
		b.last.End = objectEnd
		b.noteContent()
		b.leave()
		at.position, at.later = b.last, b.later
		if len(messages) == 0 {
			return b.markAt(at), nil
		}
		messages[len(messages)-1].Place = at
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range messages {
		b.handled.Receive(m.Place.(row).position)
	}
	return messages, nil
}

// markAt returns the message that moves the offset without a row. The group's offset follows once all earlier rows are handled.
func (b *bucket) markAt(at row) []broker.Message {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.handled.Receive(at.position)
	b.handled.Handle(at.position)
	return []broker.Message{{Place: at, Part: b.values.Text("bucket"), Mark: true}}
}

// next opens the next object, or the one in which the position is.
func (b *bucket) next(ctx context.Context) (found bool, err error) {
	if b.host != nil && len(b.listed) == 0 && b.last.isWithinObject() {
		if err := b.list(ctx); err != nil {
			return false, err
		}
		b.noteLater()
	}
	for {
		if !b.last.isWithinObject() {
			if found, err := b.advance(ctx); !found || err != nil {
				return false, err
			}
		}
		why := "is gone now"
		switch err := b.enter(ctx); {
		case errors.Is(err, errOverwritten):
			why = "was overwritten since"
		case code(err) == accessDenied:
			return true, fmt.Errorf("%w; later objects wait for this one, so allow the key to read it, or move it out of the prefix", err)
		case code(err) != noSuchKey:
			return true, err
		}
		b.leave()
		needsAll, isPartlyStored := b.replay != nil || b.isExport, b.last.End > 0 && b.task.Commits
		if needsAll || isPartlyStored {
			if err := b.gap(why); err != nil {
				return false, err
			}
		}
		b.task.Logger.Warn("an object was deleted or overwritten before the spout had read it to its end, so rows are missing", slog.String("object", b.last.Object))
		b.last.End, b.changed = objectEnd, true // whoever has removed it did not wait for the spout
	}
}

// advance moves the position to the beginning of the next object, if there is one.
func (b *bucket) advance(ctx context.Context) (found bool, err error) {
	if len(b.listed) == 0 {
		if err := b.list(ctx); err != nil || len(b.listed) == 0 {
			return false, err
		}
	}
	b.checkDate(b.listed[0].Name)
	b.last, b.listed = b.last.then(b.listed[0]), b.listed[1:]
	if b.replay == nil {
		b.last.read = b.last.read.Take()
	}
	b.noteLater()
	return true, nil
}

// errOverwritten says that the bytes before the position are of another object.
var errOverwritten = errors.New("the object was overwritten")

// checkVersion returns errOverwritten if a partly read object has other content now.
func (b *bucket) checkVersion(ctx context.Context) error {
	if b.last.version == 0 {
		return nil
	}
	info, err := b.client.StatObject(ctx, b.values.Text("bucket"), b.last.Object, minio.StatObjectOptions{})
	if err == nil && ledger.VersionOf(info.ETag) != b.last.version {
		return errOverwritten
	}
	return explain(err)
}

// enter opens the object of the position, and goes to it.
func (b *bucket) enter(ctx context.Context) error {
	object, err := b.client.GetObject(ctx, b.values.Text("bucket"), b.last.Object, minio.GetObjectOptions{})
	if err != nil {
		return explain(err)
	}
	b.object, b.line = &download{Object: object}, 0
	var opened rows
	if b.values.Text("format") == parquet {
		opened, err = b.openParquet()
	} else {
		opened, err = b.decoder.ReadLike("object "+b.last.Object, b.object, func() (*codec.Decoder, error) { return b.usualDecoder(ctx) })
	}
	if err != nil {
		return explain(err)
	}
	if b.rows = opened; b.last.End == 0 {
		b.warnOfDecimalDoubt()
		return nil
	}
	if err := b.checkVersion(ctx); err != nil { // after the download has begun, so that no overwrite comes between
		b.leave()
		return err
	}
	err = b.rows.Skip(b.last.End)
	switch {
	case errors.Is(err, io.EOF) && b.task.Commits:
		return b.gap("is shorter now")
	case errors.Is(err, io.EOF):
		return nil // all that it has now was handled
	}
	return err
}

// gap returns the error for an object whose rest can't be read, unless the user accepts that.
func (b *bucket) gap(why string) error {
	unit := "byte"
	if b.values.Text("format") == parquet {
		unit = "row"
	}
	return broker.Gap(b.task, b.values.Text("bucket"), fmt.Sprintf("the object %s was read up to %s %d, and %s", b.last.Object, unit, b.last.End, why))
}

// leave closes the object.
func (b *bucket) leave() {
	if columns, is := b.rows.(parquetRows); is {
		columns.Close()
	}
	if b.object != nil {
		_ = b.object.Close() // it was only read
	}
	b.object, b.rows = nil, nil
}

func (b *bucket) wait(ctx context.Context) error {
	if b.replay != nil {
		return b.endReplay()
	}
	if b.values.Bool("stop_at_end") {
		return gstorm.ErrFinished
	}
	return broker.Wait(ctx, b.values.Duration("every"))
}

func (b *bucket) metadata(at row) []any {
	names := b.values.Texts("metadata")
	values := make([]any, len(names))
	for i, name := range names {
		if values[i] = any(at.Object); name == "line" {
			values[i] = at.number
		}
	}
	return values
}

// Close implements broker.Client.
func (b *bucket) Close() error {
	b.leave()
	if !b.begun {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), storeEvery)
	defer cancel()
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.store(ctx)
}
