package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const users = 1000

// group is a user in a window, which starts at a number of seconds since 1970.
type group struct {
	user  string
	start int64
}

// totals is the result of the job.
type totals map[group]int

// generate writes the same orders as orders.json and orders.csv, a millisecond apart, and returns their totals.
func generate(directory string, events int) (expected totals, err error) {
	var writers []*bufio.Writer
	for _, name := range []string{"orders.json", "orders.csv"} {
		file, failed := os.Create(filepath.Join(directory, name))
		if failed != nil {
			return nil, failed
		}
		w := bufio.NewWriterSize(file, 1<<20)
		defer func() { err = errors.Join(err, w.Flush(), file.Sync(), file.Close()) }()
		writers = append(writers, w)
	}
	expected = totals{}
	random := rand.New(rand.NewPCG(1, 0))
	for id := range events {
		at := time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC).Add(time.Duration(id) * time.Millisecond)
		user, cents := fmt.Sprint("user-", random.IntN(users)), random.IntN(100_000)
		values := []any{id, user, random.IntN(500), cents, at.Format("2006-01-02T15:04:05.000Z")}
		// Flush returns the first error.
		_, _ = fmt.Fprintf(writers[0], `{"id":%d,"user":"%s","shop":"shop-%d","cents":%d,"at":"%s"}`+"\n", values...)
		_, _ = fmt.Fprintf(writers[1], "%d,%s,shop-%d,%d,%s\n", values...)
		expected[group{user, at.Truncate(time.Minute).Unix()}] += cents + 1
	}
	return expected, nil
}

// check returns an error unless the output of a run has each total once, in any order.
func (expected totals) check(output string) error {
	missing := maps.Clone(expected)
	for line := range strings.Lines(output) {
		var got struct {
			User  string    `json:"user"`
			Start time.Time `json:"window_start"`
			Total int       `json:"total"`
		}
		if err := json.Unmarshal([]byte(line), &got); err != nil {
			return fmt.Errorf("the result %q: %w", line, err)
		}
		g := group{got.User, got.Start.Unix()}
		if total, known := missing[g]; !known || total != got.Total {
			return fmt.Errorf("the result %s is wrong or a duplicate", strings.TrimSpace(line))
		}
		delete(missing, g)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d results are missing", len(missing))
	}
	return nil
}
