package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// call is a request that can be sent to one agent after the other.
type call struct {
	method, path string
	body         func() (io.Reader, error) // called for each attempt
	size         int64                     // of the body; 0: its reader says it, or it is unknown
	// safe reports that the request may be carried out twice. Other requests are sent to another agent only if the first one
	// certainly did not get them.
	safe bool
	// answerWithin is Client.AnswerWithin for safe requests. Below 0 there is no limit.
	answerWithin time.Duration
}

const (
	// connectWithin is how long a connection may take, including the TLS handshake.
	connectWithin = 3 * time.Second
	// usualAnswer is longer than a healthy agent takes to begin its answer.
	usualAnswer = 5 * time.Second
	// askWithin is the limit for a worker's question. It is short because another agent must be asked before the lease expires.
	askWithin = 700 * time.Millisecond
)

var (
	errNoConnection = errors.New("the connection takes too long")
	errNoAnswer     = errors.New("it takes too long to answer")
)

// once sends a request to one agent after the other, until one answers.
func (c *Client) once(ctx context.Context, what *call) (*http.Response, error) {
	addresses := c.Addresses()
	if len(addresses) == 0 {
		return nil, errors.New("no address of an agent is known")
	}
	last, known := c.last.Load().(string)
	if !known && len(addresses) > 1 && !what.safe {
		// An agent that hangs still accepts connections. So a safe request is sent first, to find an agent that answers.
		hello, err := c.once(ctx, &call{method: http.MethodGet, path: "/", body: nothing, safe: true, answerWithin: c.AnswerWithin})
		if err == nil {
			_ = hello.Body.Close()
		}
		if errors.As(err, new(*UnreachableError)) {
			return nil, err
		}
		last, _ = c.last.Load().(string)
	}
	if i := slices.Index(addresses, last); i > 0 { // start with the agent that has answered last
		addresses = slices.Concat([]string{last}, addresses[:i], addresses[i+1:])
	}
	failed := &UnreachableError{}
	for i, address := range addresses {
		response, sent, err := c.try(ctx, what, address, i == len(addresses)-1)
		if err == nil {
			c.last.Store(address)
			if response.StatusCode >= 300 {
				err := errorOf(response)
				_ = response.Body.Close()
				return nil, err
			}
			return response, nil
		}
		if sent && !what.safe {
			return nil, fmt.Errorf("the agent at %s has not answered, and may have done what it was asked for: %w", address, err)
		}
		failed.Tries = append(failed.Tries, Try{address, err})
		if ctx.Err() != nil {
			break
		}
	}
	return nil, failed
}

// try sends a request to one agent. sent reports whether the agent may have got it.
func (c *Client) try(ctx context.Context, what *call, address string, last bool) (response *http.Response, sent bool, err error) {
	body, err := what.body()
	if err != nil {
		return nil, false, err
	}
	limited, cancel := context.WithCancelCause(ctx)
	connecting := time.AfterFunc(connectWithin, func() { cancel(errNoConnection) })
	defer connecting.Stop()
	if what.safe && what.answerWithin >= 0 && !last {
		answering := time.AfterFunc(cmp.Or(what.answerWithin, usualAnswer), func() { cancel(errNoAnswer) })
		defer answering.Stop()
	}
	var connected atomic.Bool
	traced := httptrace.WithClientTrace(limited, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		connecting.Stop()
		connected.Store(true)
	}})
	r, err := http.NewRequestWithContext(traced, what.method, c.Scheme+"://"+address+what.path, body)
	if err != nil {
		cancel(nil)
		return nil, false, err
	}
	if what.size > 0 && r.GetBody == nil {
		r.ContentLength = what.size
	}
	r.Header.Set("Content-Type", "application/json")
	SetProtocol(r.Header)
	if c.Authorize != nil {
		c.Authorize(r)
	}
	response, err = c.HTTP.Do(r)
	if err != nil {
		var of *url.Error
		if errors.As(err, &of) {
			err = of.Err // the caller knows method and URL
		}
		if cause := context.Cause(limited); cause != nil {
			err = cause
		}
		cancel(nil)
		return nil, connected.Load(), err
	}
	response.Body = &answerBody{response.Body, cancel}
	return response, true, nil
}

// answerBody ends the request when the answer is closed.
type answerBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

// Close closes the answer.
func (b *answerBody) Close() error {
	err := b.ReadCloser.Close()
	b.cancel(nil)
	return err
}

// UnreachableError says that no agent has answered, or that the answer was incomplete.
type UnreachableError struct{ Tries []Try }

// Try is a failed attempt to reach an agent.
type Try struct {
	Address string
	Err     error
}

// Error names all attempts.
func (e *UnreachableError) Error() string {
	var parts []string
	for _, t := range e.Tries {
		parts = append(parts, fmt.Sprintf("%s (%v)", t.Address, t.Err))
	}
	return "no agent answers: " + strings.Join(parts, ", ")
}

// Unwrap returns the errors of all attempts.
func (e *UnreachableError) Unwrap() (all []error) {
	for _, t := range e.Tries {
		all = append(all, t.Err)
	}
	return all
}
