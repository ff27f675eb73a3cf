package pluginrpc

import (
	"fmt"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
)

// largestMessage is how many bytes are sent in one gRPC message. The bytes are a stream, so it doesn't matter where a message
// ends. gRPC has many buffers of this size. The next size is 1 MB, and each buffer is cleared before it is used.
const largestMessage = 32 << 10

// stream sends and receives bytes over gRPC.
type stream struct {
	wire      wire
	closeSend func() error // nil on the process's side
	unread    mem.Reader
}

// wire is a gRPC stream, on either side.
type wire interface {
	SendMsg(m any) error
	RecvMsg(m any) error
}

// Read waits for bytes. It returns io.EOF when the other side has ended its stream. Any other error is from the connection.
func (s *stream) Read(b []byte) (int, error) {
	for s.unread.Remaining() == 0 {
		var m message
		if err := s.wire.RecvMsg(&m); err != nil {
			return 0, err
		}
		s.unread.Reset(m.data)
		m.data.Free() // the reader holds its own reference to the data
	}
	return s.unread.Read(b)
}

// Write implements io.Writer.
func (s *stream) Write(b []byte) (n int, err error) {
	for n < len(b) {
		part := b[n:min(n+largestMessage, len(b))]
		if err := s.wire.SendMsg(outgoing(part)); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// CloseWrite implements Conn. Only gstorm's side may call it.
func (s *stream) CloseWrite() error { return s.closeSend() }

// outgoing are bytes to send, message are received bytes.
type (
	outgoing []byte
	message  struct{ data mem.BufferSlice }
)

// codec is a gRPC codec that leaves the bytes unchanged.
type codec struct{}

func init() { encoding.RegisterCodecV2(codec{}) }

func (codec) Name() string { return subtype }

// Marshal copies the bytes, because gRPC sends them later.
func (codec) Marshal(v any) (mem.BufferSlice, error) {
	b, ok := v.(outgoing)
	if !ok {
		return nil, fmt.Errorf("pluginrpc: %T is not bytes", v)
	}
	return mem.BufferSlice{mem.Copy(b, mem.DefaultBufferPool())}, nil
}

// Unmarshal keeps a reference to the received data until it is read.
func (codec) Unmarshal(data mem.BufferSlice, v any) error {
	m, ok := v.(*message)
	if !ok {
		return fmt.Errorf("pluginrpc: %T is not bytes", v)
	}
	data.Ref()
	m.data = data
	return nil
}

var _ Conn = (*stream)(nil)
