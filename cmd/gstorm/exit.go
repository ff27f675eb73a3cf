package main

import (
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/cli/run"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// The exit codes.
const (
	exitDone    = 0 // finished, or stopped on purpose, and everything was handled
	exitFailed  = 1 // the topology failed or has lost tuples, or gstorm failed
	exitInvalid = 2 // the command line or the topology is not valid; nothing was started
	exitTimeout = 3 // the time of --timeout is over; a submitted topology keeps running
)

// usageError is an invalid command line.
type usageError struct {
	command string // as the user would type it: gstorm run
	message string
}

func (e *usageError) Error() string {
	return fmt.Sprintf("%s: %s (see %s --help)", e.command, e.message, e.command)
}

func usagef(c *cli.Context, format string, args ...any) error {
	command := "gstorm"
	if c.Command != nil && c.Command.HelpName != "" {
		command = c.Command.HelpName
	}
	return &usageError{command, fmt.Sprintf(format, args...)}
}

// invalidError ends a command with exitInvalid, because its input is invalid: a file, a setting or a secret, for example.
type invalidError struct{ cause error }

func (e *invalidError) Error() string { return e.cause.Error() }
func (e *invalidError) Unwrap() error { return e.cause }

// errTimeout ends the context of a command when the time of --timeout is over.
var errTimeout = errors.New("the time of --timeout is over")

// timeoutError ends a command with exitTimeout. Its message says how far the command had come.
type timeoutError struct{ cause error }

func (e *timeoutError) Error() string { return e.cause.Error() }
func (e *timeoutError) Unwrap() error { return e.cause }

// errShown ends a command with exitInvalid after it has printed the problems to stdout.
var errShown = errors.New("problems were shown")

// report prints the error that ended the command, and returns the exit code.
func (p *program) report(err error) int {
	code := exitCode(err)
	var problems gstorm.Problems
	switch {
	case err == nil || errors.Is(err, errShown) || errors.As(err, new(*run.ShownError)):
	case code == exitInvalid && errors.As(err, &problems):
		p.complain(problems)
	case errors.As(err, new(*usageError)):
		_, _ = fmt.Fprintln(p.stderr, terminal.Escape(err.Error()))
	default:
		_, _ = fmt.Fprintln(p.stderr, "gstorm: "+terminal.Escape(err.Error()))
	}
	return code
}

// complain writes problems to stderr in the format of compilers, one a line.
func (p *program) complain(problems gstorm.Problems) {
	for _, problem := range problems {
		_, _ = fmt.Fprintln(p.stderr, terminal.Escape(problem.String()))
	}
}

func exitCode(err error) int {
	switch {
	case err == nil:
		return exitDone
	case errors.As(err, new(*timeoutError)):
		return exitTimeout
	case errors.As(err, new(*run.DriverError)):
		return exitFailed
	case errors.As(err, new(cli.ExitCoder)): // by cli, for help on an unknown command
		return exitInvalid
	case errors.Is(err, errShown), errors.As(err, new(gstorm.Problems)), errors.As(err, new(*usageError)), errors.As(err, new(*invalidError)),
		errors.As(err, new(*launch.InvalidError)):
		return exitInvalid
	}
	return exitFailed
}
