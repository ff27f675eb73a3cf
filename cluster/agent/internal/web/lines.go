package web

import (
	"encoding/json"
	"errors"
	"net/http"
	"sync"

	"github.com/gstorm/gstorm/monitor"
)

// LineWriter writes one JSON object per line, and sends each line at once. Any goroutine may use it.
type LineWriter struct {
	mu    sync.Mutex // held while writing
	to    http.ResponseWriter
	flush *http.ResponseController
}

// NewLineWriter begins an answer of JSON lines.
func NewLineWriter(w http.ResponseWriter) *LineWriter {
	w.Header().Set("Content-Type", "application/x-ndjson")
	out := &LineWriter{to: w, flush: http.NewResponseController(w)}
	_ = out.flush.Flush() // sends the headers, so that a client that follows knows that the request was accepted
	return out
}

// Write writes a line. It returns false if the client is gone.
func (l *LineWriter) Write(line monitor.LogLine) bool {
	text, err := json.Marshal(line)
	return err == nil && l.Raw(append(text, '\n'))
}

// Raw writes an encoded line, with its line break. It returns false if the client is gone.
func (l *LineWriter) Raw(text []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := l.to.Write(text)
	return errors.Join(err, l.flush.Flush()) == nil
}
