package pluginrpc

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
)

// serveSocket handles a task over a Unix socket of its own. Only the socket's path is sent over gRPC, whose frames and buffers
// would cost twice the processor time.
func (c *Component) serveSocket(stream grpc.ServerStream) error {
	conn, err := accept(stream)
	if err != nil {
		return err
	}
	defer conn.Close()
	return c.Serve(stream.Context(), conn)
}

// accept tells gstorm the path of a new socket and waits until it has connected.
func accept(stream grpc.ServerStream) (net.Conn, error) {
	dir, err := os.MkdirTemp(os.Getenv(plugin.EnvUnixSocketDir), "task")
	if err != nil {
		return nil, fmt.Errorf("make a directory for the task's socket: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // what can't be removed, gstorm removes with the directory above
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	defer context.AfterFunc(stream.Context(), func() { _ = listener.Close() })()
	if err := stream.SendMsg(outgoing(listener.Addr().String())); err != nil {
		return nil, err
	}
	return listener.Accept()
}

// dialSocket starts a task and connects to its socket. The status of the error is codes.Unimplemented if the program only knows
// tasks over gRPC.
func (d Dialer) dialSocket(ctx context.Context) (Conn, error) {
	stream, err := d.call(ctx, socketMethod)
	if err != nil {
		return nil, err
	}
	var path message
	if err := stream.RecvMsg(&path); err != nil {
		return nil, err
	}
	defer path.data.Free()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", string(path.data.Materialize()))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return conn.(*net.UnixConn), nil
}
