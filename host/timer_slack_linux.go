package host

import "syscall"

// shortenSleeps makes the short sleeps of the calling thread end in time. A thread without work sleeps for 3 us before it takes a goroutine that
// another thread has just woken (runtime.runqgrab). Linux adds its timer slack of 50 us to that, so a topology in Go at full speed would leave a
// sixth of the processors unused. The setting is one of each thread, and the runtime's monitor thread must keep its own, or it would run three
// times as often. So it is set by the goroutines that gain from it, on whichever thread they run.
func shortenSleeps() {
	const slack = 1000                                                                   // in ns
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, slack, 0) // if it fails, sleeps stay as they are
}
