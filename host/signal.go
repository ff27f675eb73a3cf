package host

// signal puts an element into a channel with a capacity of one, unless it has one already. The receiver then checks for work.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// closed reports whether a channel, on which nothing is ever sent, is closed.
func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
