//go:build unix && !linux

package native

// shortenSleeps does nothing, because only Linux lets a thread set its timer slack.
func shortenSleeps() {}
