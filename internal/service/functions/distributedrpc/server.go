// Package distributedrpc serves functions by Storm's Thrift service DistributedRPC, so that the DRPC clients of a Storm cluster can call them.
// As on a Storm without authentication, clients use the framed transport and the binary protocol, and have no password.
package distributedrpc

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"net"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gstorm/gstorm/internal/observe/loglimit"
	"github.com/gstorm/gstorm/internal/service/functions"
)

// maxMessage is the maximum size of a request in bytes. It is above functions.MaxArguments, so that most clients that send too much are told so.
const maxMessage = 6 * functions.MaxArguments

// patience is how long Serve waits at its end for the answers to calls.
const patience = time.Second

// Execute calls a function. The arguments and the answer are texts, as in Storm.
type Execute func(ctx context.Context, function, arguments string) (string, error)

// Serve answers the calls that come by a listener until ctx ends, and closes the listener.
func Serve(ctx context.Context, listener net.Listener, execute Execute, log *slog.Logger) {
	calls, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	s := &server{execute: execute, log: log}
	var connections sync.WaitGroup
	for ctx.Err() == nil {
		conn, err := listener.Accept()
		if err == nil {
			connections.Go(func() { s.converse(ctx, calls, conn) })
			continue
		}
		if ctx.Err() == nil { // there are too many open files, for example
			log.Warn("a DRPC client of Storm could not connect", "error", err)
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
		}
	}
	defer time.AfterFunc(patience, cut).Stop()
	connections.Wait()
}

type server struct {
	execute Execute
	log     *slog.Logger
	limit   loglimit.Limiter
}

// converse answers the requests of a connection one after the other, until the client closes it or ctx ends. The calls end with calls, or
// when the client has left.
func (s *server) converse(ctx, calls context.Context, conn net.Conn) {
	calls, leave := context.WithCancel(calls)
	requests := make(chan request)
	var reader sync.WaitGroup
	defer reader.Wait()
	defer func() { _ = conn.Close() }()
	defer leave()
	reader.Go(func() {
		defer leave()
		defer close(requests)
		c := &thrift.TConfiguration{MaxMessageSize: maxMessage, MaxFrameSize: maxMessage}
		in := thrift.NewTBinaryProtocolConf(thrift.NewTFramedTransportConf(thrift.NewStreamTransportR(conn), c), c)
		for {
			r, err := readRequest(calls, in)
			if err != nil {
				if !errors.Is(err, io.EOF) && calls.Err() == nil && s.limit.Allow(loglimit.Host(conn.RemoteAddr())) {
					s.log.Warn("a client of functions does not speak as Storm's DRPC clients do (Thrift: framed transport, binary protocol)",
						slog.String("client", conn.RemoteAddr().String()), "error", err)
				}
				return
			}
			select {
			case requests <- r:
			case <-calls.Done():
				return
			}
		}
	})
	c := &thrift.TConfiguration{MaxMessageSize: math.MaxInt32, MaxFrameSize: math.MaxInt32}
	out := thrift.NewTBinaryProtocolConf(thrift.NewTFramedTransportConf(thrift.NewStreamTransportW(conn), c), c)
	for {
		select {
		case <-ctx.Done():
			return
		case r, more := <-requests:
			if !more || s.answer(calls, out, r) != nil {
				return
			}
		}
	}
}

// answer handles a request. The error is that of the connection.
func (s *server) answer(ctx context.Context, out thrift.TProtocol, r request) error {
	if r.method != method {
		return writeMessage(ctx, out, thrift.EXCEPTION, r, thrift.NewTApplicationException(thrift.UNKNOWN_METHOD, "gstorm has only the method "+method+" of Storm's DRPC servers, not "+r.method))
	}
	answer, err := "", functions.CheckSize(len(r.arguments))
	if err == nil {
		answer, err = s.execute(ctx, r.function, r.arguments)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return writeMessage(ctx, out, thrift.REPLY, r, &result{answer, err})
}
