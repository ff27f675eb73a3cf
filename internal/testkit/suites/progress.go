package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

// These functions end a command that makes no progress for a while. A limit for its whole time would also end one that is only slow, on a busy machine.

// runTarget runs a command whose progress is any output to stdout.
func runTarget(command []string, limit, grace time.Duration) error {
	return runWhileProgressing(command, limit, grace, func(output []byte) bool {
		_, _ = os.Stdout.Write(output) // there is no other place to report to
		return true
	})
}

// runTestBinary runs a test binary of Go, whose progress is that a test or subtest starts or ends. The logs of passed tests are left out.
func runTestBinary(command []string, limit, grace time.Duration) error {
	events := newTestEvents(os.Stdout)
	defer events.close()
	return runWhileProgressing(append(command, "-test.v=test2json"), limit, grace, events.add)
}

// runWhileProgressing passes a command's stdout to take. If take reports no progress for limit, the command is asked for its stacks, and
// killed after grace.
func runWhileProgressing(command []string, limit, grace time.Duration, take func(output []byte) (isProgress bool)) error {
	progress := make(chan struct{}, 1)
	cmd := attached(command)
	cmd.WaitDelay = 5 * time.Second // a process that is left behind keeps the output open, and watch reports it
	cmd.Stdout = writerFunc(func(output []byte) {
		if take(output) && len(progress) == 0 {
			progress <- struct{}{}
		}
	})
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case <-progress:
		case err := <-ended:
			if errors.Is(err, exec.ErrWaitDelay) {
				return nil
			}
			return err
		case <-time.After(limit):
			quit(cmd.Process.Pid)
			kill := time.AfterFunc(grace, func() { _ = cmd.Process.Kill() }) // it may have ended
			<-ended
			kill.Stop()
			return fmt.Errorf("no progress for %v", limit)
		}
	}
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}

// frame begins the lines of package testing itself with -test.v=test2json.
const frame = "\x16"

// testEvent matches such a line without its frame: the action and the test.
var testEvent = regexp.MustCompile(`^\s*(?:===|---) (RUN|PAUSE|CONT|NAME|PASS|SKIP|FAIL):? *(\S*)`)

// testEvents reads the stdout of a test binary, and writes what concerns failed and unfinished tests.
type testEvents struct {
	out     io.Writer
	partial bytes.Buffer        // a line without its end
	current string              // the test that logs
	logs    map[string][]string // of the tests that have not ended
	running map[string]bool     // those that are not paused
}

func newTestEvents(out io.Writer) *testEvents {
	return &testEvents{out: out, logs: map[string][]string{}, running: map[string]bool{}}
}

// add takes any part of the output, and reports whether a test has started or ended.
func (e *testEvents) add(output []byte) (isProgress bool) {
	for piece := range bytes.Lines(output) {
		e.partial.Write(piece)
		if !bytes.HasSuffix(piece, []byte("\n")) {
			break
		}
		text, framed, _ := strings.Cut(e.partial.String(), frame)
		e.partial.Reset()
		if isLog := strings.HasPrefix(text, " ") && e.running[e.current]; isLog {
			e.logs[e.current] = append(e.logs[e.current], text)
		} else {
			e.print(text)
		}
		isProgress = e.event(framed) || isProgress
	}
	return isProgress
}

func (e *testEvents) event(line string) (isProgress bool) {
	found := testEvent.FindStringSubmatch(line)
	if found == nil {
		e.print(line)
		return false
	}
	action, test := found[1], found[2]
	e.current = test
	switch action {
	case "RUN", "CONT":
		e.running[test] = true
	case "PAUSE":
		delete(e.running, test)
	case "PASS", "SKIP", "FAIL":
		if action == "FAIL" {
			e.print(line + strings.Join(e.logs[test], ""))
		}
		delete(e.running, test)
		delete(e.logs, test)
	}
	return action != "NAME"
}

// close names the tests that were running when the binary ended, with their logs.
func (e *testEvents) close() {
	e.print(e.partial.String())
	for _, test := range slices.Sorted(maps.Keys(e.running)) {
		e.print(unfinished + test + "\n" + strings.Join(e.logs[test], ""))
	}
}

func (e *testEvents) print(text string) {
	if text != "" {
		_, _ = io.WriteString(e.out, text) // there is no other place to report to
	}
}
