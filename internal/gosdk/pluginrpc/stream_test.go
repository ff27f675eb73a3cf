package pluginrpc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// dialer connects to a server of a Component.
func dialer(t testing.TB, serve func(ctx context.Context, s io.ReadWriter) error) Dialer {
	t.Helper()
	return connect(t, func(server *grpc.Server) error { return (&Component{Serve: serve}).GRPCServer(nil, server) })
}

// connect connects to a server over a Unix socket, as go-plugin does.
func connect(t testing.TB, register func(*grpc.Server) error) Dialer {
	t.Helper()
	dir, err := os.MkdirTemp("", "rpc") // the path of t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	server := NewServer(nil)
	if err := register(server); err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	conn, err := grpc.NewClient("unix:"+listener.Addr().String(), append(DialOptions(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Close()
		server.Stop()
		serving.Wait()
	})
	raw, err := (&Component{}).GRPCClient(context.Background(), nil, conn)
	if err != nil {
		t.Fatal(err)
	}
	return raw.(Dialer)
}

// bothWays runs a test with a task's socket, and with a stream over gRPC, which programs and hosts of older versions use.
func bothWays(t *testing.T, serve func(ctx context.Context, s io.ReadWriter) error, test func(t *testing.T, dial func(context.Context) (Conn, error))) {
	t.Run("socket", func(t *testing.T) { test(t, dialer(t, serve).Dial) })
	t.Run("gRPC", func(t *testing.T) { test(t, dialer(t, serve).dialStream) })
}

// echo sends back what it receives.
func echo(_ context.Context, s io.ReadWriter) error {
	_, err := io.Copy(s, s)
	return err
}

// TestABigMessageArrivesWhole sends more than fits into one gRPC message, in pieces of any size.
func TestABigMessageArrivesWhole(t *testing.T) { bothWays(t, echo, bigMessage) }

func bigMessage(t *testing.T, dial func(context.Context) (Conn, error)) {
	s, err := dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	sent := bytes.Repeat([]byte("0123456789abcdef"), 1<<20)
	var writing sync.WaitGroup
	writing.Go(func() {
		if n, err := s.Write(sent); n != len(sent) || err != nil {
			t.Errorf("%d bytes written, %v", n, err)
		}
		if err := s.CloseWrite(); err != nil {
			t.Error(err)
		}
	})
	got, err := io.ReadAll(s)
	writing.Wait()
	if err != nil || sha256.Sum256(got) != sha256.Sum256(sent) {
		t.Errorf("%d bytes came back of %d, %v", len(got), len(sent), err)
	}
}

// TestWhatWasSaidBeforeTheEndArrives checks a process's side that ends with an error and has not read everything.
func TestWhatWasSaidBeforeTheEndArrives(t *testing.T) {
	serve := func(_ context.Context, s io.ReadWriter) error {
		if _, err := io.ReadFull(s, make([]byte, 1)); err != nil {
			return err
		}
		if _, err := s.Write(make([]byte, 100_000)); err != nil {
			return err
		}
		return fmt.Errorf("on purpose")
	}
	bothWays(t, serve, func(t *testing.T, dial func(context.Context) (Conn, error)) {
		s, err := dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Write(make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, s); n != 100_000 {
			t.Errorf("%d bytes, %v", n, err)
		}
	})
}

// TestATaskEndsWithItsContext checks both sides.
func TestATaskEndsWithItsContext(t *testing.T) {
	ended := make(chan error, 1)
	serve := func(ctx context.Context, s io.ReadWriter) error {
		_, err := s.Write([]byte("begun"))
		<-ctx.Done()
		ended <- err
		return nil
	}
	bothWays(t, serve, func(t *testing.T, dial func(context.Context) (Conn, error)) {
		ctx, cancel := context.WithCancel(t.Context())
		s, err := dial(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(s, make([]byte, len("begun"))); err != nil {
			t.Fatal(err)
		}
		cancel()
		if n, err := s.Read(make([]byte, 1)); n != 0 || err == nil {
			t.Errorf("%d bytes, %v", n, err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// TestAnOlderProgram runs a task of a program that does not know the socket.
func TestAnOlderProgram(t *testing.T) {
	d := connect(t, func(server *grpc.Server) error {
		c := &Component{Serve: echo}
		server.RegisterService(&grpc.ServiceDesc{
			ServiceName: serviceName, HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{c.method(streamMethod, c.serveStream)},
		}, c)
		return nil
	})
	s, err := d.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Write([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	if err := s.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(s); string(got) != "hello" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

// TestManyStreams uses 512 streams on one connection, each with its own bytes, because some versions of gRPC got stuck then.
// STREAMS sets the duration, which is two seconds by default.
func TestManyStreams(t *testing.T) {
	length := 2 * time.Second
	if text := os.Getenv("STREAMS"); text != "" {
		var err error
		if length, err = time.ParseDuration(text); err != nil {
			t.Fatal(err)
		}
	}
	d := dialer(t, echo)
	ctx, cancel := context.WithTimeout(context.Background(), length+time.Minute)
	defer cancel()
	var messages, volume atomic.Int64
	until := time.Now().Add(length)
	var streams sync.WaitGroup
	for i := range 512 {
		streams.Go(func() {
			if err := talk(ctx, d, uint64(i), until, &messages, &volume); err != nil {
				t.Errorf("stream %d: %v", i, err)
			}
		})
	}
	streams.Wait()
	t.Logf("%d messages, %d MB each way", messages.Load(), volume.Load()>>20)
}

// talk sends messages of any size on one stream, and compares them with what comes back.
func talk(ctx context.Context, d Dialer, seed uint64, until time.Time, messages, volume *atomic.Int64) error {
	s, err := d.dialStream(ctx)
	if err != nil {
		return err
	}
	random := rand.New(rand.NewPCG(seed, 1))
	sent, got := make([]byte, 100_000), make([]byte, 100_000)
	for first := true; first || time.Now().Before(until); first = false {
		n := 1 + random.IntN(1000)
		if random.IntN(20) == 0 {
			n = 1 + random.IntN(len(sent))
		}
		for i := range sent[:n] {
			sent[i] = byte(random.Uint32())
		}
		if _, err := s.Write(sent[:n]); err != nil {
			return err
		}
		if _, err := io.ReadFull(s, got[:n]); err != nil {
			return err
		}
		if !bytes.Equal(sent[:n], got[:n]) {
			return fmt.Errorf("%d bytes came back as others", n)
		}
		messages.Add(1)
		volume.Add(int64(n))
	}
	if err := s.CloseWrite(); err != nil {
		return err
	}
	if _, err := s.Read(got); err != io.EOF {
		return fmt.Errorf("its end is %v", err)
	}
	return nil
}
