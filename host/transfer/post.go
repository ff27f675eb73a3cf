package transfer

import (
	"encoding/binary"

	"github.com/gstorm/gstorm/host/acker"
)

// Post sends a message to a task of another worker, from the task of the same component with an index. It does not keep the message, and only
// waits while no worker has the task. The frame has the two numbers as uvarints, and then the message.
func (n *Network) Post(task, from int, message []byte) {
	if l := n.link(task, nil); l != nil {
		frame := binary.AppendUvarint(binary.AppendUvarint(newFrame(), uint64(task)), uint64(from))
		frame = append(frame, message...)
		l.put(l.seal(frame, postFrame), len(frame), 0)
	}
}

// isPost reports whether a frame is one of Post. Nobody waits for its confirmation, which would double the packets of a round.
func isPost(kind byte) bool { return kind&^compressedFlag == postFrame }

func (n *Network) receivePost(body []byte) error {
	r := wireReader{b: body}
	task, from := r.count(acker.MaxTask), r.count(acker.MaxTask)
	message := r.take(len(r.b))
	if err := r.end("a message for a task"); err != nil {
		return err
	}
	if n.options.Posted != nil {
		n.options.Posted(task, from, message)
	}
	return nil
}
