package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/bench/internal/figures"
)

// comparedRows makes the start of a job a small part of its time.
const comparedRows = 300_000

// compare prints the CPU times of two programs for each job. It continues after a job that fails, because an old program may lack a feature.
func compare(ctx context.Context, base, own string, rounds int) error {
	in := newInput(comparedRows)
	fmt.Printf("CPU seconds for %d rows, medians of %d rounds\n%-14s %7s %7s  %s\n", comparedRows, rounds, "", "base", "this", "this / base (range)")
	var errs []error
	for _, j := range jobs {
		seconds, err := j.inTurns(ctx, [2]string{base, own}, in, rounds)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		ratios := make([]float64, rounds)
		for round := range ratios {
			ratios[round] = seconds[1][round] / seconds[0][round]
		}
		fmt.Printf("%-14s %7.2f %7.2f  %.2f (%.2f to %.2f)\n", j.file, figures.Median(seconds[0]), figures.Median(seconds[1]),
			figures.Median(ratios), slices.Min(ratios), slices.Max(ratios))
	}
	return errors.Join(errs...)
}

// inTurns returns the CPU seconds of each program in each round. The programs take turns in running first.
func (j job) inTurns(ctx context.Context, programs [2]string, in *input, rounds int) (seconds [2][]float64, err error) {
	for round := range rounds {
		for _, side := range []int{round % 2, 1 - round%2} {
			cpu, err := inTempDir(func(dir string) (time.Duration, error) { return j.run(ctx, programs[side], dir, in, nil, nil) })
			if err != nil {
				return seconds, fmt.Errorf("%s: %w", programs[side], err)
			}
			seconds[side] = append(seconds[side], cpu.Seconds())
		}
	}
	return seconds, nil
}
