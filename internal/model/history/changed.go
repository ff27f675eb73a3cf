package history

// ChangedError says that a source no longer has what a spout has read of it. The spout of a table then loads it again. For other spouts
// the host adds the flags that compute the results again.
type ChangedError struct {
	Cause error
	// Repair replaces these flags; "": it does not.
	Repair string
	// File is the file that was edited before its offset, if the rest of the cause is only advice for events; otherwise "".
	File string
}

// Error returns that of the cause.
func (e *ChangedError) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e *ChangedError) Unwrap() error { return e.Cause }

// StoppedError says that a spout of captured changes needs a new snapshot. The host adds the flags for bolts that would count its rows again.
type StoppedError struct {
	Cause error
	// OfServer says that the job's other spouts with the same url stop too. The host adds their flags, because a run with only some fails again.
	OfServer bool
}

// Error returns that of the cause.
func (e *StoppedError) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e *StoppedError) Unwrap() error { return e.Cause }

// Changed returns an error as a *ChangedError; nil for nil.
func Changed(cause error) error {
	if cause == nil {
		return nil
	}
	return &ChangedError{Cause: cause}
}
