package porttest

import (
	"net"
	"testing"
)

func TestAddressIsForOneTest(t *testing.T) {
	address := Address(t)
	for range 2 { // a server that is restarted gets the same port
		server, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		client, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = client.Close()
		_ = server.Close()
	}
	port, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	if release, err := hold(port.Port); err == nil {
		release()
		t.Error("another test can have the port too")
	}
}
