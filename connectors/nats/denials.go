package nats

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"sync"

	"github.com/nats-io/nats.go"
)

var publishViolation = regexp.MustCompile(`Publish to (".*")`)

// deniedSubject returns the subject in the server's error about a message that the user may not publish; "" for other errors.
func deniedSubject(err error) string {
	match := publishViolation.FindStringSubmatch(err.Error())
	if match == nil || !errors.Is(err, nats.ErrPermissionViolation) {
		return ""
	}
	subject, _ := strconv.Unquote(match[1]) // "" if it is not understood
	return subject
}

// denials collects the subjects that the user may not publish to. The server drops such a message and reports that apart from it.
type denials struct {
	noted chan struct{} // last has changed

	mu       sync.Mutex // guards all below
	subjects map[string]error
	last     error
}

// note is the error handler of a connection.
func (d *denials) note(_ *nats.Conn, _ *nats.Subscription, err error) {
	subject := deniedSubject(err)
	if subject == "" {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.subjects == nil {
		d.subjects = map[string]error{}
	}
	d.subjects[subject], d.last = err, err
	select {
	case d.noted <- struct{}{}:
	default:
	}
}

// take returns the errors by subject for all that was published since the last call.
func (d *denials) take(ctx context.Context, conn *nats.Conn) (map[string]error, error) {
	limited, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	if err := conn.FlushWithContext(limited); err != nil {
		return nil, explain(err)
	}
	for { // the handler runs in another goroutine, which may be behind
		last := conn.LastError()
		d.mu.Lock()
		if last == nil || deniedSubject(last) == "" || errors.Is(d.last, last) {
			defer d.mu.Unlock()
			subjects := d.subjects
			d.subjects = nil
			return subjects, nil
		}
		d.mu.Unlock()
		select {
		case <-d.noted:
		case <-limited.Done():
			return nil, limited.Err()
		}
	}
}
