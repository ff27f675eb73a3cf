package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"
)

// result is what a stage has taken, and how it has ended.
type result struct {
	name      string
	wall, cpu time.Duration
	failed    bool
	failures  []string // the lines of its output that name what has failed
}

// failure matches the lines in which go test, pytest, minitest, node:test, make and watch name what has failed.
var failure = regexp.MustCompile(`^(--- FAIL: |FAIL\t|FAILED |not ok |\S+#test_\S+.*:$|make(\[\d+\])?: \*\*\* |panic: test timed out|` + leftBehind + `|` + hung + `|` + unfinished + `)`)

// passedPackage matches the line of go test for a package that has passed.
var passedPackage = regexp.MustCompile(`^ok  \t(\S+)`)

// console writes whole lines of several stages.
type console struct {
	mu      sync.Mutex
	out     io.Writer
	journal *journal // may be nil
}

func (c *console) printf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, _ = fmt.Fprintf(c.out, format, args...) // there is no other place to report to
}

// run runs all stages of the phases, whatever fails, and prints a report. It returns whether all have passed.
func (c *console) run(phases []phase, slots int) bool {
	var report strings.Builder
	var failed []result
	stages := 0
	for _, p := range phases {
		start := time.Now()
		results := c.runPhase(p, slots)
		total := result{name: p.name, wall: time.Since(start)}
		var rows string
		for _, r := range results {
			total.cpu += r.cpu
			rows += r.row("  ")
			if r.failed {
				total.failed = true
				failed = append(failed, r)
			}
		}
		report.WriteString(total.row("") + rows)
		stages += len(results)
	}
	c.printf("\n%-34s %7s %7s\n%s\n", "", "time", "CPU", report.String())
	for _, r := range failed {
		c.printf("FAILED: %s\n", r.name)
		for _, line := range r.failures {
			c.printf("    %s\n", line)
		}
	}
	c.printf("stages: %d passed, %d failed\n", stages-len(failed), len(failed))
	return len(failed) == 0
}

func (r result) row(indent string) string {
	verdict := "ok"
	if r.failed {
		verdict = "FAILED"
	}
	return fmt.Sprintf("%-34s %7s %7s  %s\n", indent+r.name, minutes(r.wall), minutes(r.cpu), verdict)
}

func minutes(d time.Duration) string {
	seconds := int(d.Round(time.Second).Seconds())
	return fmt.Sprintf("%d:%02d", seconds/60, seconds%60)
}

func (c *console) runPhase(p phase, slots int) []result {
	results := make([]result, len(p.stages))
	taken := make(chan struct{}, slots)
	var running sync.WaitGroup
	for i, s := range p.stages {
		for range s.slots {
			taken <- struct{}{}
		}
		running.Go(func() {
			results[i] = c.runStage(s)
			for range s.slots {
				<-taken
			}
		})
	}
	running.Wait()
	return results
}

func (c *console) runStage(s stage) result {
	c.printf("== %s starts\n", s.name)
	r := result{name: s.name}
	start := time.Now()
	for _, command := range s.commands {
		if err := c.runCommand(command, &r); err != nil {
			r.failed = true
			if len(r.failures) == 0 || len(s.commands) > 1 {
				r.failures = append(r.failures, fmt.Sprintf("%.100s: %v", strings.Join(command, " "), err))
			}
		}
	}
	if !r.failed {
		c.pass(s.name, wholeStage)
	}
	r.wall = time.Since(start)
	c.printf("== %s", r.row(""))
	return r
}

func (c *console) pass(stage, pkg string) {
	if err := c.journal.pass(stage, pkg); err != nil {
		c.printf("suites: a resumed run will repeat %s: %v\n", stage, err)
	}
}

// runCommand copies the output of a command to the console, and adds its CPU time and its failures to r.
func (c *console) runCommand(command []string, r *result) error {
	reader, writer := io.Pipe()
	var copying sync.WaitGroup
	copying.Go(func() {
		lines := bufio.NewReader(reader)
		for {
			line, err := lines.ReadString('\n')
			if err != nil && line == "" {
				return
			}
			line = strings.TrimSuffix(line, "\n")
			c.printf("%s\n", line)
			if found := passedPackage.FindStringSubmatch(line); found != nil {
				c.pass(r.name, dirOf(found[1]))
			}
			if failure.MatchString(line) {
				r.failures = append(r.failures, line)
			}
		}
	})
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = writer, writer
	cmd.WaitDelay = 5 * time.Second // a service that the set-up has started may keep the output open
	err := cmd.Run()
	_ = writer.Close() // it never fails
	copying.Wait()
	if cmd.ProcessState != nil {
		r.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	if errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return err
}
