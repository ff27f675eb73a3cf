package loglimit

import (
	"net"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestMessageIsAllowedOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		for i, want := range []bool{true, false} {
			if l.Allow("a") != want {
				t.Errorf("%d: %v", i, !want)
			}
		}
		if !l.Allow("b") {
			t.Error("b was never logged")
		}
		time.Sleep(Interval) // virtual
		if !l.Allow("a") {
			t.Error("the interval is over")
		}
		for i := range 2 * maxKeys {
			l.Allow(strconv.Itoa(i))
		}
		if len(l.logged) > maxKeys {
			t.Errorf("%d keys are remembered", len(l.logged))
		}
	})
}

func TestHost(t *testing.T) {
	for want, address := range map[string]net.Addr{
		"10.0.0.1": &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 4000}, "nowhere": nil, "/tmp/x": &net.UnixAddr{Name: "/tmp/x"},
	} {
		if got := Host(address); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
