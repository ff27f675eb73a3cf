// Package porttest gives tests the ports for servers that run in other processes and must be told their port. Servers that report
// their port don't need this: they can listen on port 0.
package porttest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// The systems choose the ports of clients, and of listeners on port 0, from above this range, both for TCP and for UDP. So no
// other program gets one of these ports by chance. On Linux their range begins at 32768: see ip_local_port_range in ip(7).
const (
	first = 12000
	last  = 32000
)

// Address returns a HOST:PORT on the loopback interface on which nobody listens. The servers of the test can listen on it one
// after another, with TCP and UDP. No other test gets the port until this one has ended.
func Address(t testing.TB) string {
	t.Helper()
	address, release, err := Hold()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return address
}

// Hold is like Address, for callers without a testing.TB. They must call release when their servers have ended.
func Hold() (address string, release func(), err error) {
	for range 1000 {
		port := first + rand.IntN(last-first)
		if release, err = hold(port); err != nil {
			continue
		}
		address = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
		var gossip net.PacketConn
		if gossip, err = net.ListenPacket("udp", address); err == nil {
			return address, release, gossip.Close()
		}
		release()
	}
	return "", nil, fmt.Errorf("no port can be reserved: %w", err)
}
