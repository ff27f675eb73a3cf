package s3

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
)

// writeLimit limits how long the service may take to store an object.
const writeLimit = time.Minute

// sink collects rows, and writes them as an object.
type sink struct {
	values  catalog.Values
	encoder *codec.Encoder
	task    *gstorm.TaskContext
	client  *minio.Client
	rows    []byte
	held    []*gstorm.Held // the tuples of the rows
	began   time.Time      // when the first of them came
	pause   broker.Pause
}

// Open implements gstorm.Opener.
func (s *sink) Open(ctx context.Context, task *gstorm.TaskContext) error {
	s.task = task
	timeout, ok, err := task.Config.Seconds(gstorm.TopologyMessageTimeout)
	if err == nil && ok && !task.Commits && s.values.Duration("every") >= timeout {
		return fmt.Errorf("option every (%s) must be less than %s (%s), or all tuples time out", s.values.Duration("every"), gstorm.TopologyMessageTimeout, timeout)
	}
	if err = s.connect(ctx); err != nil && !broker.IsPermanent(err) {
		return nil // it is tried again for each object
	}
	return err
}

// Execute implements gstorm.Bolt.
func (s *sink) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if len(s.rows) == 0 {
		if s.rows = s.encoder.AppendHeader(s.rows, t); len(s.rows) > 0 {
			s.rows = append(s.rows, '\n')
		}
	}
	rows, err := s.encoder.Append(ctx, s.rows, t)
	if err != nil {
		return err
	}
	if len(s.held) == 0 {
		s.began = time.Now()
	}
	s.rows, s.held = append(rows, '\n'), append(s.held, out.Hold(t))
	if len(s.rows) >= s.values.Int("max_bytes") {
		s.write(ctx)
	}
	return nil
}

// Tick implements gstorm.Ticker.
func (s *sink) Tick(ctx context.Context, _ *gstorm.Collector) error {
	if len(s.held) > 0 && time.Since(s.began) >= s.values.Duration("every")-time.Second {
		s.write(ctx)
	}
	return nil
}

// write writes an object and answers its tuples.
func (s *sink) write(ctx context.Context) {
	err := s.pause.Wait(ctx)
	if err == nil {
		if err = s.store(ctx, s.newName(), s.rows); err != nil {
			s.pause.Failed()
		} else {
			s.pause = broker.Pause{}
		}
	}
	for _, h := range s.held {
		if err != nil {
			h.Fail(err)
		} else {
			h.Ack()
		}
	}
	clear(s.held)
	s.rows, s.held = s.rows[:0], s.held[:0]
}

// newName returns the name of a new object. Names are in the order of time.
func (s *sink) newName() string {
	name := fmt.Sprintf("%s%s-%d", s.values.Text("prefix"), time.Now().UTC().Format("2006/01/02/150405.000000000"), s.task.Index)
	if s.values.Bool("gzip") {
		name += ".gz"
	}
	return name
}

// store writes rows as an object.
func (s *sink) store(ctx context.Context, name string, text []byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()
	if err := s.connect(ctx); err != nil {
		return err
	}
	options := minio.PutObjectOptions{ContentType: s.encoder.MediaType()}
	if s.values.Bool("gzip") {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(text); err != nil {
			return err
		}
		if err := w.Close(); err != nil {
			return err
		}
		text, options.ContentType = packed.Bytes(), "application/gzip"
	}
	if _, err := s.client.PutObject(ctx, s.values.Text("bucket"), name, bytes.NewReader(text), int64(len(text)), options); err != nil {
		return explain(err)
	}
	return nil
}

func (s *sink) connect(ctx context.Context) error {
	if s.client != nil {
		return nil
	}
	client, err := connect(ctx, s.values)
	if err == nil {
		s.client = client
	}
	return err
}

// Close implements gstorm.Closer.
func (s *sink) Close(ctx context.Context, _ *gstorm.Collector) error {
	if len(s.held) > 0 {
		s.write(ctx)
	}
	return nil
}
