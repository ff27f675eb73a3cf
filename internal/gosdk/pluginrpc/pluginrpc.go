// Package pluginrpc defines how gstorm and the process of a component in Go communicate: the handshake of hashicorp/go-plugin,
// and a stream of bytes in both directions for the lifetime of a task. The bytes are messages of the multilang protocol. They go
// over a Unix socket, or over gRPC if gstorm or the program is of a version that does not know the socket.
package pluginrpc

import (
	"context"
	"io"
	"math"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Handshake lets a process check that gstorm has started it, and lets gstorm check that the process was built for this protocol.
// Its version changes when older processes are no longer compatible.
var Handshake = plugin.HandshakeConfig{
	ProtocolVersion:  1,
	MagicCookieKey:   "GSTORM_PLUGIN",
	MagicCookieValue: "6f1d9c52-2f0b-4c39-a7c7-b1c6c9b6d0fe",
}

// Name is the name of the only plugin that a process offers.
const Name = "task"

// The service and its methods, each of which runs a task. The content subtype selects the codec, which leaves the bytes unchanged.
const (
	serviceName  = "gstorm.Component"
	socketMethod = "Socket" // sends the path of the task's socket
	streamMethod = "Task"   // is the stream itself
	subtype      = "gstorm-bytes"
)

// window is how many bytes may be sent and not yet read. So the sender can continue while the other side works.
const window = 1 << 20

// Component is the plugin for go-plugin. Serve is only for the process. It handles the stream of one task and returns when the
// task has ended, which ends the stream.
type Component struct {
	plugin.NetRPCUnsupportedPlugin
	Serve func(ctx context.Context, s io.ReadWriter) error
}

// Conn is gstorm's side of a task's stream. One goroutine may call Read while another calls Write, which waits while the other
// side does not read and keeps nothing.
type Conn interface {
	io.ReadWriter
	// CloseWrite tells the process that nothing follows. It must not be called during a Write.
	CloseWrite() error
}

var _ plugin.GRPCPlugin = (*Component)(nil)

// GRPCServer implements plugin.GRPCPlugin.
func (c *Component) GRPCServer(_ *plugin.GRPCBroker, s *grpc.Server) error {
	s.RegisterService(&grpc.ServiceDesc{ServiceName: serviceName, HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{
		c.method(socketMethod, c.serveSocket), c.method(streamMethod, c.serveStream),
	}}, c)
	return nil
}

func (*Component) method(name string, serve func(grpc.ServerStream) error) grpc.StreamDesc {
	return grpc.StreamDesc{
		StreamName: name, ServerStreams: true, ClientStreams: true,
		Handler: func(_ any, s grpc.ServerStream) error { return serve(s) },
	}
}

func (c *Component) serveStream(s grpc.ServerStream) error {
	return c.Serve(s.Context(), &stream{wire: s})
}

// GRPCClient implements plugin.GRPCPlugin. It returns a Dialer.
func (c *Component) GRPCClient(_ context.Context, _ *plugin.GRPCBroker, conn *grpc.ClientConn) (any, error) {
	return Dialer{conn}, nil
}

// NewServer creates the server of the process, for plugin.ServeConfig.GRPCServer.
func NewServer(options []grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(options,
		grpc.MaxRecvMsgSize(math.MaxInt32), grpc.InitialWindowSize(window), grpc.InitialConnWindowSize(window))...)
}

// DialOptions returns the options for gstorm's side, for plugin.ClientConfig.GRPCDialOptions.
func DialOptions() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithInitialWindowSize(window), grpc.WithInitialConnWindowSize(window)}
}

// Dialer starts tasks in a process.
type Dialer struct{ conn *grpc.ClientConn }

// Dial starts a task. Its stream ends with ctx, or when the process returns after Conn.CloseWrite.
func (d Dialer) Dial(ctx context.Context) (Conn, error) {
	conn, err := d.dialSocket(ctx)
	if status.Code(err) == codes.Unimplemented {
		return d.dialStream(ctx)
	}
	return conn, err
}

func (d Dialer) dialStream(ctx context.Context) (Conn, error) {
	s, err := d.call(ctx, streamMethod)
	if err != nil {
		return nil, err
	}
	return &stream{wire: s, closeSend: s.CloseSend}, nil
}

func (d Dialer) call(ctx context.Context, method string) (grpc.ClientStream, error) {
	desc := grpc.StreamDesc{StreamName: method, ServerStreams: true, ClientStreams: true}
	return d.conn.NewStream(ctx, &desc, "/"+serviceName+"/"+method, grpc.CallContentSubtype(subtype))
}
