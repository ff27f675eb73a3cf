package connectortest

import (
	"bytes"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
)

// AwkwardBytes returns messages that are easily changed by code that takes them for text.
func AwkwardBytes() [][]byte {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(i)
	}
	return [][]byte{
		{}, {0}, all, []byte("gr\xFCn"), []byte("\xEF\xBB\xBFmark"), []byte("\xFF\xFEa\x00"), []byte("a\x00b\x00"), []byte("\xED\xA0\x80"),
		[]byte(" line\r\n"), []byte("abcd"), []byte(`"null"`), bytes.Repeat(all, 400),
	}
}

// Bytes tests that AwkwardBytes pass unchanged and in order from a sink through its server to a spout. Both have the option format: bytes, and
// were not opened yet. The sink gets tuples with the field value. The server must keep the messages until the spout is opened.
func Bytes(t *testing.T, sink gstorm.Bolt, spout gstorm.Spout) {
	t.Helper()
	want := AwkwardBytes()
	Open(t, sink)
	for _, message := range want {
		Execute(t, sink, Tuple(gstorm.Fields{"value"}, slices.Clone(message)))
	}
	Close(t, sink)
	d := (&SpoutKit{New: func(*testing.T) gstorm.Spout { return spout }, Idle: func() {}}).begin(t, 0, 1)
	defer Close(t, spout)
	got := d.take(len(want))
	d.answer(true, got...)
	if len(got) != len(want) {
		t.Fatalf("%d messages have arrived, want %d", len(got), len(want))
	}
	for i, e := range got {
		if message, _ := e.Values[0].([]byte); message == nil || !bytes.Equal(message, want[i]) || e.Stream != gstorm.DefaultStream {
			t.Errorf("%.40q has arrived as %T %.40q on the stream %s", want[i], e.Values[0], e.Values[0], e.Stream)
		}
	}
}
