package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// TestSubject is the test binary that TestOnlyFailedAndUnfinishedTestsAreShown reads.
func TestSubject(t *testing.T) {
	if os.Getenv("SUITES_SUBJECT") == "" {
		t.Skip("another test runs it")
	}
	t.Run("passes", func(t *testing.T) { t.Log("noise") })
	t.Run("fails", func(t *testing.T) { t.Error("first\nsecond") })
	t.Run("waits", func(t *testing.T) { t.Parallel() })
	t.Run("dies", func(t *testing.T) {
		t.Log("last words")
		os.Exit(3) // a crash, which leaves this test unfinished
	})
}

func TestOnlyFailedAndUnfinishedTestsAreShown(t *testing.T) {
	t.Setenv("SUITES_SUBJECT", "1")
	output, _ := exec.Command(os.Args[0], "-test.run=^TestSubject$", "-test.v=test2json").Output() // it fails
	var shown strings.Builder
	events, steps := newTestEvents(&shown), 0
	for _, b := range output {
		if events.add([]byte{b}) {
			steps++
		}
	}
	events.close()
	if steps != 8 {
		t.Errorf("%d lines count as progress, want five starts, two ends and a pause:\n%s", steps, output)
	}
	for text, want := range map[string]bool{
		"--- FAIL: TestSubject/fails": true, "second": true, unfinished + "TestSubject/dies": true, "last words": true,
		"noise": false, "passes": false, "waits": false,
	} {
		if strings.Contains(shown.String(), text) != want {
			t.Errorf("%q shall be shown: %t\n%s", text, want, &shown)
		}
	}
}

func TestACommandWithoutProgressFails(t *testing.T) {
	t.Chdir(t.TempDir()) // for a core dump
	chatters := []string{"sh", "-c", "trap '' QUIT; exec yes"}
	err := runWhileProgressing(chatters, 50*time.Millisecond, 50*time.Millisecond, func([]byte) bool { return false })
	if err == nil || !strings.Contains(err.Error(), "no progress") {
		t.Errorf("it has ended with %v", err)
	}
}

func TestWithProgressTheCommandDecides(t *testing.T) {
	for program, passes := range map[string]bool{"true": true, "false": false} {
		if err := runTestBinary([]string{program}, time.Minute, 0); (err == nil) != passes {
			t.Errorf("%s has ended with %v", program, err)
		}
	}
}
