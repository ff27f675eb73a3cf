package web

import (
	"compress/gzip"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
)

const (
	// patience is how long the spout waits for a request before it returns to the host, which may have acks for it.
	patience = 20 * time.Millisecond
	// headerLimit limits how long a client may take to send the headers of a request.
	headerLimit = 5 * time.Second
	// endLimit limits how long the end of the spout waits for clients to read their answers.
	endLimit = 5 * time.Second
)

// errFailed is the answer to a request whose message has failed.
var errFailed = errors.New("a component could not handle the message; send it again")

// errMetadata is the error for a value of the option metadata that can't be a string.
var errMetadata = errors.New("a field of the option metadata is not UTF-8")

// errCompression is the error for a Content-Encoding that the spout can't decompress.
var errCompression = errors.New("send the body with Content-Encoding: gzip, or uncompressed")

// request is a request that waits for its answer.
type request struct {
	rows [][]any
	open int        // rows that are not acked
	done chan error // gets the answer
}

// server is a spout that emits what clients send. A handler decodes the body and waits; the spout's methods answer it.
type server struct {
	values  catalog.Values
	decoder *codec.Decoder
	http    *http.Server
	running sync.WaitGroup
	failed  chan error // why the server has ended
	arrived chan *request
	timer   *time.Timer
	last    uint64
	open    map[uint64]*request
	check   func(values []any) error // nil: the host has none
}

// invalidError is the answer to a request with a row that the host would reject.
type invalidError struct{ error }

// SetCheck implements badrecord.Checker.
func (s *server) SetCheck(check func(values []any) error) { s.check = check }

// checkRows returns an invalidError for the first bad row. No row is emitted then, so the client can send all of them again.
func (s *server) checkRows(rows [][]any) error {
	if s.check == nil {
		return nil
	}
	for i, values := range rows {
		if err := s.check(values); err != nil {
			return invalidError{fmt.Errorf("row %d: %w", i+1, err)}
		}
	}
	return nil
}

// Open begins to listen. It implements gstorm.Opener.
func (s *server) Open(ctx context.Context, task *gstorm.TaskContext) error {
	host, port, err := net.SplitHostPort(s.values.Text("listen"))
	if err != nil {
		return err
	}
	if number, err := strconv.Atoi(port); err == nil && number > 0 {
		port = strconv.Itoa(number + task.Index)
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return fmt.Errorf("option listen: %w", err)
	}
	s.open, s.arrived, s.failed = map[uint64]*request{}, make(chan *request, s.values.Int("pending")), make(chan error, 1)
	s.timer = time.NewTimer(patience)
	s.decoder.Absent().Open(task)
	mux := http.NewServeMux()
	mux.HandleFunc(s.values.Text("path"), s.handle)
	s.http = &http.Server{
		Handler: mux, ReadHeaderTimeout: headerLimit, ReadTimeout: s.values.Duration("timeout"),
		ErrorLog: slog.NewLogLogger(task.Logger.Handler(), slog.LevelDebug),
	}
	task.Logger.Info("listening", slog.String("address", listener.Addr().String()))
	task.Metrics.Set("address", listener.Addr().String())
	s.running.Go(func() {
		serve := func() error { return s.http.Serve(listener) }
		if s.values.Has("tls_cert") {
			serve = func() error { return s.http.ServeTLS(listener, s.values.Text("tls_cert"), s.values.Text("tls_key")) }
		}
		if err := serve(); !errors.Is(err, http.ErrServerClosed) {
			s.failed <- err
		}
	})
	return nil
}

// handle answers a request when its message is handled.
func (s *server) handle(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "send messages with POST", http.StatusMethodNotAllowed)
		return
	}
	if token := s.values.Text("token"); token != "" {
		given, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if subtle.ConstantTimeCompare([]byte(given), []byte(token)) != 1 {
			http.Error(w, "the header Authorization does not have the right token", http.StatusUnauthorized)
			return
		}
	}
	body, err := s.body(w, r)
	var long *http.MaxBytesError
	switch {
	case errors.As(err, &long):
		http.Error(w, fmt.Sprintf("the body is longer than %d bytes (option max_bytes)", long.Limit), http.StatusRequestEntityTooLarge)
		return
	case errors.Is(err, errCompression):
		w.Header().Set("Accept-Encoding", "gzip")
		http.Error(w, err.Error(), http.StatusUnsupportedMediaType)
		return
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	rows, err := s.decoder.Decode(r.Context(), nil, body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if len(rows) == 0 {
		return
	}
	extra, err := s.metadata(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for i := range rows {
		rows[i] = append(rows[i], extra...)
	}
	s.wait(r.Context(), w, &request{rows: rows, open: len(rows), done: make(chan error, 1)})
}

// body returns the decompressed body of a request.
func (s *server) body(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	limit := int64(s.values.Int("max_bytes"))
	body := http.MaxBytesReader(w, r.Body, limit)
	switch strings.ToLower(r.Header.Get("Content-Encoding")) {
	case "gzip", "x-gzip":
		decompressed, err := gzip.NewReader(body)
		if err != nil {
			return nil, fmt.Errorf("decompress the body: %w", err)
		}
		body = http.MaxBytesReader(w, decompressed, limit)
	case "br", "compress", "deflate", "zstd": // other values are ignored, because some clients put a charset there
		return nil, errCompression
	}
	return io.ReadAll(body)
}

// wait passes a request to the spout and answers it.
func (s *server) wait(ctx context.Context, w http.ResponseWriter, r *request) {
	limit := time.NewTimer(s.values.Duration("timeout"))
	defer limit.Stop()
	select {
	case s.arrived <- r:
	default:
		w.Header().Set("Retry-After", "1")
		http.Error(w, "too many messages are waiting", http.StatusTooManyRequests)
		return
	}
	select {
	case err := <-r.done:
		if errors.As(err, new(invalidError)) {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	case <-limit.C:
		http.Error(w, "the message was not handled within the option timeout; it may be handled later, so the job needs dedupe if you send it again", http.StatusGatewayTimeout)
	case <-ctx.Done():
	}
}

// metadata returns the values of the option metadata.
func (s *server) metadata(r *http.Request) ([]any, error) {
	names := s.values.Texts("metadata")
	values := make([]any, len(names))
	for i, name := range names {
		valid := true
		switch name {
		case "path":
			values[i], valid = r.URL.Path, utf8.ValidString(r.URL.Path)
		case "query":
			values[i], valid = firsts(r.URL.Query())
		case "headers":
			headers := r.Header.Clone()
			if s.values.Text("token") != "" {
				headers.Del("Authorization")
			}
			values[i], valid = firsts(headers)
		case "remote":
			values[i], _, _ = net.SplitHostPort(r.RemoteAddr)
		}
		if !valid {
			return nil, fmt.Errorf("%w: %s", errMetadata, name)
		}
	}
	return values, nil
}

// firsts returns the first value of each name, and whether all of that is UTF-8.
func firsts(all map[string][]string) (values map[string]any, valid bool) {
	values = make(map[string]any, len(all))
	for name, list := range all {
		if len(list) == 0 {
			continue
		}
		if !utf8.ValidString(name) || !utf8.ValidString(list[0]) {
			return nil, false
		}
		values[name] = list[0]
	}
	return values, true
}

// Next emits the message of a request. It implements gstorm.Spout.
func (s *server) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	s.timer.Reset(patience)
	select {
	case r := <-s.arrived:
		if err := s.checkRows(r.rows); err != nil {
			r.done <- err
			return nil
		}
		for _, values := range r.rows {
			s.last++
			s.open[s.last] = r
			out.EmitID(s.last, "", values...)
		}
		r.rows = nil
	case err := <-s.failed:
		return fmt.Errorf("serve HTTP: %w", err)
	case <-s.timer.C:
	case <-ctx.Done():
	}
	return nil
}

// AnswersCallers has the host ack a message when its tree is complete, and not as soon as a checkpoint has its tuples.
func (s *server) AnswersCallers() {}

// Ack implements gstorm.Acknowledger.
func (s *server) Ack(id any) { s.answer(id.(uint64), nil) }

// Fail implements gstorm.Acknowledger.
func (s *server) Fail(id any) { s.answer(id.(uint64), errFailed) }

func (s *server) answer(id uint64, err error) {
	r := s.open[id]
	delete(s.open, id)
	if r.open--; err == nil && r.open > 0 {
		return
	}
	select {
	case r.done <- err:
	default: // another row has failed before
	}
}

// Close stops listening. It implements gstorm.Closer.
func (s *server) Close(context.Context, *gstorm.Collector) error {
	for len(s.arrived) > 0 { // nobody will handle these
		(<-s.arrived).done <- errFailed
	}
	ctx, cancel := context.WithTimeout(context.Background(), endLimit)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = errors.Join(err, s.http.Close())
	}
	s.running.Wait()
	s.decoder.Absent().Close()
	return err
}
