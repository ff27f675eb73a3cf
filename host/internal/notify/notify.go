// Package notify has two operations on channels that carry no values.
package notify

// Send puts an element into a channel with a capacity of one, unless it has one already. The receiver then checks for work.
func Send(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Closed reports whether a channel, on which nothing is ever sent, is closed.
func Closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
