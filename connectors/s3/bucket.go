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
	"github.com/gstorm/gstorm/connectors/line"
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
	// listAtOnce is how many names are kept of a listing. S3 returns as many for one request.
	listAtOnce = 1000
)

// position is behind a row of an object.
type position struct {
	Object string `json:"object"`
	End    int64  `json:"end"`              // in bytes of the unpacked text, or in rows of Parquet
	Number int64  `json:"number,omitempty"` // of the object among all that the spout has passed, from 1; 0: unknown
}

// then returns the position at the beginning of the next object.
func (p position) then(object string) position {
	if p.Object != "" && p.Number == 0 {
		return position{Object: object}
	}
	return position{Object: object, Number: p.Number + 1}
}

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
	replay  *replay // nil: it reads the live bucket
	values  catalog.Values
	decoder *codec.Decoder
	client  *minio.Client
	task    *gstorm.TaskContext
	file    string          // name of the object with the position
	sought  *storedPosition // from Seek; nil: the group has the position
	begun   bool            // last is valid
	mark    bool            // Receive has to say where it begins
	last    position        // behind what was received
	listed  []string        // names of the next objects
	host    eventtime.Files // nil: nothing depends on event time
	bounds  []int64         // with host: for each name of the last listing, the lowest first event time from there on
	later   int64           // with host: the lowest first event time of the objects after the current one
	object  *download       // nil: none is open
	rows    rows            // of the object; nil: next opens one
	line    int64           // number of its last row
	warned  []string        // fields that an object lacks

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
func (b *bucket) StartsOver(task *gstorm.TaskContext) bool { return broker.Groupless(b.values, task) }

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
	b.task, b.file = task, folder+broker.Group(b.values, task)
	if err := b.begin(ctx); err != nil {
		return err
	}
	b.begun, b.mark = true, task.Commits
	return nil
}

// names returns the names of the objects after one, in order. For a replay they end at the cut.
func (b *bucket) names(ctx context.Context, after string) func(yield func(string, error) bool) {
	return func(yield func(string, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		list := b.client.ListObjects(ctx, b.values.Text("bucket"), minio.ListObjectsOptions{Prefix: b.values.Text("prefix"), StartAfter: after, Recursive: true})
		defer func() {
			cancel()
			for range list { // so the library's goroutine ends
			}
		}()
		for o := range list {
			if o.Err != nil {
				yield("", explain(o.Err))
				return
			}
			if b.replay != nil && o.Key > b.replay.cut.Object {
				return
			}
			if b.isData(o.Key) && !yield(o.Key, nil) {
				return
			}
		}
	}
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
		if found, err = b.next(ctx); err == nil && !found {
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
		b.leave()
		at.position, at.later = b.last, b.later
		if len(messages) == 0 {
			return []broker.Message{{Place: at, Part: part, Mark: true}}, nil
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

// next opens the next object, or the one in which the position is.
func (b *bucket) next(ctx context.Context) (found bool, err error) {
	if b.host != nil && len(b.listed) == 0 && b.last.Object != "" && b.last.End != objectEnd { // it resumes within an object
		if err := b.list(ctx); err != nil {
			return false, err
		}
		b.noteLater()
	}
	for {
		if b.last.Object == "" || b.last.End == objectEnd {
			name, err := b.following(ctx)
			if name == "" || err != nil {
				return false, err
			}
			b.last = b.last.then(name)
		}
		err := b.enter(ctx)
		if code(err) != noSuchKey {
			return true, err
		}
		b.leave()
		if b.last.End > 0 && b.task.Commits || b.replay != nil {
			if err := b.gap("is gone now"); err != nil {
				return false, err
			}
		}
		b.task.Logger.Warn("an object was deleted before the spout had read it to its end, so rows are missing", slog.String("object", b.last.Object))
		b.last.End = objectEnd // whoever has removed it did not wait for the spout
	}
}

// following returns the name of the object behind the last one; "": there is none.
func (b *bucket) following(ctx context.Context) (string, error) {
	if len(b.listed) == 0 {
		if err := b.list(ctx); err != nil {
			return "", err
		}
	}
	if len(b.listed) == 0 {
		return "", nil
	}
	name := b.listed[0]
	b.listed = b.listed[1:]
	b.noteLater()
	return name, nil
}

// list lists the next objects. With event time it lists all, because any of them may have the earliest rows.
func (b *bucket) list(ctx context.Context) (err error) {
	var names []string
	for name, err := range b.names(ctx, b.last.Object) {
		if err != nil {
			return err
		}
		names = append(names, name)
		if len(names) == listAtOnce && b.host == nil {
			break
		}
	}
	if b.host != nil {
		if b.bounds, err = b.boundsOf(ctx, names); err != nil {
			return err
		}
	}
	b.listed = names
	return nil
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
		opened, err = b.decoder.Read("object "+b.last.Object, b.object)
	}
	if err != nil {
		return explain(err)
	}
	if b.rows = opened; b.last.End == 0 {
		return nil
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
