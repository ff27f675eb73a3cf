package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestMain is watch if WATCH_GRACE is set, because watch needs a process of its own.
func TestMain(m *testing.M) {
	grace, err := time.ParseDuration(os.Getenv("WATCH_GRACE"))
	if err != nil {
		os.Exit(m.Run())
	}
	if err := watch(os.Args[1:], grace); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

func watched(grace, script string) (string, error) {
	cmd := exec.Command(os.Args[0], "sh", "-c", script)
	cmd.Env = append(os.Environ(), "WATCH_GRACE="+grace)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestASurvivorFailsTheTestsAndIsKilled(t *testing.T) {
	bystander := exec.Command("sleep", "600")
	if err := bystander.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = bystander.Process.Signal(syscall.SIGTERM)
		if err := bystander.Wait(); !strings.Contains(fmt.Sprint(err), "terminated") {
			t.Errorf("a process of somebody else has ended with %v", err)
		}
	})

	out, err := watched("0s", "env -i setsid sleep 600 & echo $!")
	first, _, _ := strings.Cut(out, "\n")
	if err == nil || !strings.Contains(out, leftBehind+"process "+first+" ") {
		t.Fatalf("watch has ended with %v:\n%s", err, out)
	}
	pid, _ := strconv.Atoi(first)
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("the survivor still exists: %v", err)
	}
}

func TestWithoutSurvivorsTheCommandDecides(t *testing.T) {
	for script, passes := range map[string]bool{
		"true":          true,
		"exit 1":        false,
		"kill -KILL $$": false,
		"(while kill -0 $$ 2>/dev/null; do :; done; exit 1) &": true, // an orphan that ends by itself
	} {
		if out, err := watched("1m", script); (err == nil) != passes {
			t.Errorf("%s: watch has ended with %v:\n%s", script, err, out)
		}
	}
}
