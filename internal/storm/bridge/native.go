package bridge

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/gotask"
	"github.com/gstorm/gstorm/multilang"
)

// StartNative starts a component in Go within this process. c has the function that makes it.
func StartNative(ctx context.Context, c *gstorm.Component, h *multilang.Handshake) (Conn, error) {
	h.Extension = h.Extension.With(multilang.FeaturePacked)
	frame, err := multilang.AppendHandshake(nil, h)
	if err != nil {
		return nil, err
	}
	input, to := io.Pipe()
	from, output := io.Pipe()
	n := &native{to: to, reader: multilang.NewReader(from, multilang.ReaderOptions{})}
	go func() {
		err := gotask.Run(ctx, stream{input, output}, c)
		if err == nil {
			err = io.EOF
		}
		_ = input.CloseWithError(err) // these never fail
		_ = output.CloseWithError(err)
	}()
	if err := n.Write(frame); err != nil {
		return nil, err
	}
	var m multilang.Message
	for m.Command != multilang.Pid {
		if err := n.Recv(&m); err != nil {
			return nil, fmt.Errorf("start %s %q: %w", c.Kind, c.ID, err)
		}
	}
	n.agreed = h.Extension.Agree(m.Extension)
	n.reader.Batches()
	n.reader.Packed()
	return n, nil
}

// stream is the component's end of two pipes.
type stream struct {
	io.Reader
	io.Writer
}

// native is the bridge's end.
type native struct {
	to     *io.PipeWriter
	reader *multilang.Reader
	agreed *multilang.Extension
	fault  string // the last error that the component has reported
}

// Recv implements Conn.
func (n *native) Recv(m *multilang.Message) error {
	err := n.reader.Next(m)
	if err == nil && m.Command == multilang.Error {
		n.fault = m.Msg
	}
	if errors.Is(err, io.EOF) && n.fault != "" {
		return errors.New(n.fault)
	}
	return err
}

// Write implements Conn.
func (n *native) Write(frames []byte) error {
	_, err := n.to.Write(frames)
	return err
}

// CloseInput implements Conn.
func (n *native) CloseInput() error { return n.to.Close() }

// Extension implements Conn.
func (n *native) Extension() *multilang.Extension { return n.agreed }
