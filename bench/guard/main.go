// Guard runs six small jobs, and fails if one of their costs has clearly changed against costs.json. The costs are counts, so they do not
// depend on the speed of the machine. With -against it compares the CPU times of two programs instead. It runs in the root of the repository.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

var (
	program = flag.String("gstorm", "bin/gstorm", "the `PROGRAM` to measure")
	update  = flag.Bool("update", false, "record the measured costs in "+costsFile)
	against = flag.String("against", "", "compare CPU times with this other `PROGRAM`")
	rounds  = flag.Int("rounds", 3, "with -against, how often each program runs each job")
	write   = flag.String("write", "", "only write the jobs and a large input into a `DIRECTORY`, for profiling")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "guard:", err)
		os.Exit(1)
	}
}

// profiledRows keeps the worker of each job busy for seconds.
const profiledRows = 2_000_000

func run() error {
	if *write != "" {
		return newInput(profiledRows).write(*write)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	own, err := filepath.Abs(*program)
	if err != nil {
		return err
	}
	if *against == "" {
		return guard(ctx, own, *update)
	}
	if *rounds < 1 {
		return errors.New("-rounds is at least 1")
	}
	base, err := filepath.Abs(*against)
	if err != nil {
		return err
	}
	return compare(ctx, base, own, *rounds)
}
