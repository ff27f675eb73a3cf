// Package loglimit keeps a log message that would be repeated all the time from filling the log.
package loglimit

import (
	"net"
	"sync"
	"time"
)

// Interval is the time during which a message is not logged again.
const Interval = 5 * time.Minute

// maxKeys limits how many messages a Limiter remembers. New messages beyond that are not logged, so that a sender of ever new
// messages fills neither the memory nor the log.
const maxKeys = 1000

// Limiter remembers which messages were logged. The zero value is ready to use, by any goroutine.
type Limiter struct {
	mu     sync.Mutex // guards logged
	logged map[string]time.Time
}

// Allow reports whether the message with a key may be logged now. If so, it returns false for this key until Interval is over.
func (l *Limiter) Allow(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if at, ok := l.logged[key]; ok && now.Sub(at) < Interval {
		return false
	}
	for k, at := range l.logged {
		if now.Sub(at) >= Interval {
			delete(l.logged, k)
		}
	}
	if len(l.logged) >= maxKeys {
		return false
	}
	if l.logged == nil {
		l.logged = map[string]time.Time{}
	}
	l.logged[key] = now
	return true
}

// Host returns an address without its port, because each connection of a remote host has another port.
func Host(a net.Addr) string {
	if a == nil {
		return "nowhere"
	}
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}
