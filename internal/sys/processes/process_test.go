package processes

import (
	"net"
	"os"
	"runtime"
	"slices"
	"testing"
)

// TestLook: this process knows its own connection, and how many files it has open more.
func TestLook(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's /proc")
	}
	before, err := Look(os.Getpid(), true)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	other, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }()
	if _, err := other.Write([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	now, err := Look(os.Getpid(), true)
	if err != nil {
		t.Fatal(err)
	}
	if now.Files < before.Files+3 || now.FileLimit == 0 || now.Threads == 0 || now.Memory == 0 || now.Command == "" || now.State == "" {
		t.Errorf("%+v, before %+v", now, before)
	}
	if !slices.Contains(now.Connections, Connection{To: l.Addr().String(), State: "established", Unread: 5}) {
		t.Errorf("%+v has no connection to %s with 5 bytes to read", now.Connections, l.Addr())
	}
	if slices.ContainsFunc(now.Connections, func(c Connection) bool { return c.To == "0.0.0.0:0" }) {
		t.Errorf("%+v: a socket that listens is no connection", now.Connections)
	}
	if _, err := Look(1<<30, false); err == nil {
		t.Error("there is no such process")
	}
}
