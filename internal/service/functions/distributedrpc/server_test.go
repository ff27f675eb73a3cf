package distributedrpc

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gstorm/gstorm/internal/service/functions"
)

// argument is a field of a request.
type argument struct {
	id   int16
	text string
}

// arguments are those of execute, in the order in which a client sends them.
type arguments []argument

func (a arguments) Write(ctx context.Context, out thrift.TProtocol) error {
	for _, field := range a {
		if err := out.WriteFieldBegin(ctx, "", thrift.STRING, field.id); err != nil {
			return err
		}
		if err := out.WriteString(ctx, field.text); err != nil {
			return err
		}
	}
	return out.WriteFieldStop(ctx)
}

func (a arguments) Read(context.Context, thrift.TProtocol) error { return nil }

// outcome is what execute returned or threw.
type outcome struct {
	text string
	kind int32 // of the exception; -1: there was none
}

func (o *outcome) Write(context.Context, thrift.TProtocol) error { return nil }

func (o *outcome) Read(ctx context.Context, in thrift.TProtocol) error {
	for o.kind = -1; ; {
		_, kind, _, err := in.ReadFieldBegin(ctx)
		switch {
		case err != nil || kind == thrift.STOP:
			return err
		case kind == thrift.STRUCT: // the exception: its fields follow
		case kind == thrift.STRING:
			o.text, err = in.ReadString(ctx)
		case kind == thrift.I32:
			o.kind, err = in.ReadI32(ctx)
			if err == nil {
				_, _, _, err = in.ReadFieldBegin(ctx) // the end of the exception
			}
		}
		if err != nil {
			return err
		}
	}
}

// serve starts a server, and returns its address and what ends it and waits for that.
func serve(t *testing.T, execute Execute) (address string, end func()) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var group sync.WaitGroup
	group.Go(func() { Serve(ctx, listener, execute, slog.New(slog.DiscardHandler)) })
	end = func() {
		cancel()
		group.Wait()
	}
	t.Cleanup(end)
	return listener.Addr().String(), end
}

// dial returns a client, and what closes its connection.
func dial(t *testing.T, address string) (*thrift.TStandardClient, func()) {
	t.Helper()
	c := &thrift.TConfiguration{MaxMessageSize: 2 * maxMessage, MaxFrameSize: 2 * maxMessage}
	transport := thrift.NewTFramedTransportConf(thrift.NewTSocketConf(address, c), c)
	if err := transport.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = transport.Close() })
	protocol := thrift.NewTBinaryProtocolConf(transport, c)
	return thrift.NewTStandardClient(protocol, protocol), func() { _ = transport.Close() }
}

func execute(_ context.Context, function, arguments string) (string, error) {
	switch function {
	case "echo":
		return arguments, nil
	case "bug":
		return "", fmt.Errorf("bug")
	}
	status := 0
	if _, err := fmt.Sscan(arguments, &status); err != nil {
		return "", err
	}
	return "", functions.Errorf(status, "failed")
}

func TestAnswersAndExceptions(t *testing.T) {
	address, _ := serve(t, execute)
	client, _ := dial(t, address)
	for _, test := range []struct {
		function, arguments string
		want                outcome
	}{
		{"echo", "ä\x00", outcome{"ä\x00", -1}},
		{"echo", "", outcome{"", -1}},
		{"echo", strings.Repeat("x", functions.MaxArguments+1), outcome{"the arguments have 10485761 bytes, the maximum is 10485760", failedRequest}},
		{"fail", "404", outcome{"failed", failedRequest}},
		{"fail", "503", outcome{"failed", serverShutdown}},
		{"fail", "504", outcome{"failed", serverTimeout}},
		{"bug", "", outcome{"bug", internalError}},
	} {
		var got outcome
		if _, err := client.Call(t.Context(), "execute", arguments{{3, "of a later version"}, {2, test.arguments}, {1, test.function}}, &got); err != nil {
			t.Fatalf("%s(%.10q): %v", test.function, test.arguments, err)
		}
		if got != test.want {
			t.Errorf("%s(%.10q) = %.80q %d", test.function, test.arguments, got.text, got.kind)
		}
	}
	if _, err := client.Call(t.Context(), "fetchRequest", arguments{{1, "echo"}}, &outcome{}); err == nil || !strings.Contains(err.Error(), "only the method execute") {
		t.Errorf("another method: %v", err)
	}
}

// A call ends when its client has closed the connection. Clients that speak something else do not disturb the others.
func TestClientsThatLeave(t *testing.T) {
	began, left := make(chan struct{}), make(chan struct{})
	address, _ := serve(t, func(ctx context.Context, function, arguments string) (string, error) {
		if function == "wait" {
			close(began)
			<-ctx.Done()
			close(left)
		}
		return arguments, nil
	})
	if response, err := http.Get("http://" + address); err == nil {
		_ = response.Body.Close()
		t.Error("an HTTP client has got an answer")
	}
	client, leave := dial(t, address)
	go func() { _, _ = client.Call(context.Background(), "execute", arguments{{1, "wait"}}, &outcome{}) }()
	<-began
	leave()
	<-left
	next, _ := dial(t, address)
	var got outcome
	if _, err := next.Call(t.Context(), "execute", arguments{{1, "echo"}, {2, "x"}}, &got); err != nil || got.text != "x" {
		t.Errorf("the next client: %v, %v", got, err)
	}
}

// A server that ends sends the answers that come soon, and does not wait for the others.
func TestTheEndOfTheServer(t *testing.T) {
	began, open := make(chan struct{}, 2), make(chan struct{})
	address, end := serve(t, func(ctx context.Context, function, _ string) (string, error) {
		began <- struct{}{}
		if function == "long" {
			<-ctx.Done()
			return "", ctx.Err()
		}
		<-open
		return "done", nil
	})
	var calls sync.WaitGroup
	for _, function := range []string{"short", "long"} {
		client, _ := dial(t, address)
		calls.Go(func() {
			var got outcome
			if _, err := client.Call(t.Context(), "execute", arguments{{1, function}}, &got); (err == nil) != (function == "short") {
				t.Errorf("%s: %v, %v", function, got, err)
			}
		})
		<-began
	}
	idle, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = idle.Close() }()
	time.AfterFunc(patience/100, func() { close(open) })
	end()
	calls.Wait()
}
