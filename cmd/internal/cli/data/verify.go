package data

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/savepoint"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/state"
	store "github.com/gstorm/gstorm/state/disk"
)

// verdict is the result of gstorm state --verify.
type verdict struct {
	OK         bool               `json:"ok"`
	Damage     string             `json:"damage,omitempty"` // of the checkpoints
	Intact     uint64             `json:"intact"`           // the last checkpoint that can be used; 0: none
	Stored     uint64             `json:"stored"`           // the last one that was stored, as far as that is known
	Savepoints []savepointVerdict `json:"savepoints"`
}

type savepointVerdict struct {
	File       string `json:"file"`
	Checkpoint uint64 `json:"checkpoint,omitempty"`
	Damage     string `json:"damage,omitempty"`
}

// verify is gstorm state DIR --verify.
func (g *group) verify(c *cli.Context) error {
	place := c.Args().First()
	if !namesDirectory(c) {
		return command.Usagef(c, "there is no directory %s; agents verify the replicas of a cluster themselves, and gstorm status shows the result", place)
	}
	var v *verdict
	if err := bucket.WithDirectory(c.Context, place, func(dir string) (err error) {
		v, err = verifyDirectory(dir)
		return err
	}); err != nil {
		return err
	}
	var err error
	if c.Bool("json") {
		err = g.env.PrintJSON(v)
	} else {
		_, err = fmt.Fprintln(g.env.Stdout, terminal.Escape(v.describe(place)))
	}
	if err == nil && !v.OK {
		return fmt.Errorf("%s is damaged", place)
	}
	return err
}

func verifyDirectory(dir string) (*verdict, error) {
	number, err := store.Verify(dir)
	v := &verdict{OK: err == nil, Intact: number, Stored: number, Savepoints: []savepointVerdict{}}
	if errors.As(err, new(*store.DamagedError)) {
		v.Damage = err.Error()
		var found store.Intact
		found, err = store.FindIntact(dir)
		v.Intact, v.Stored = found.Last, found.Stored
	}
	if err != nil {
		return nil, err
	}
	files, err := savepoint.Directory(dir).Files()
	for _, file := range files {
		one := savepointVerdict{File: file}
		header, values, err := savepoint.Open(file)
		if err == nil {
			one.Checkpoint = header.Checkpoint
			err = values(func(*state.Change) error { return nil })
		}
		if err != nil {
			v.OK, one.Damage = false, err.Error()
		}
		v.Savepoints = append(v.Savepoints, one)
	}
	return v, err
}

// repeats says what going back to an earlier checkpoint means.
const repeats = "sources with offsets read again from there, sinks write the results since then again, and what sources without offsets have delivered since is lost. " +
	"A table can keep a row of those checkpoints that the replay passes over, so check it with gstorm verify after that run"

func (v *verdict) describe(dir string) string {
	var lines []string
	switch {
	case v.Damage == "" && v.Intact == 0:
		lines = append(lines, "there is no checkpoint yet")
	case v.Damage == "":
		lines = append(lines, fmt.Sprintf("checkpoint %d, the last one, is intact", v.Intact))
	case v.Intact == 0:
		lines = append(lines, v.Damage, "no checkpoint can be used: start from a savepoint, or with a new directory, which reads all input and writes all results again")
	default:
		lines = append(lines, v.Damage, fmt.Sprintf("%s: after gstorm state %s --accept-loss, the next run resumes from it; %s", describeIntact(v.Intact, v.Stored), dir, repeats))
	}
	for _, s := range v.Savepoints {
		if s.Damage != "" {
			lines = append(lines, s.Damage)
			continue
		}
		lines = append(lines, fmt.Sprintf("the savepoint of checkpoint %d is intact: gstorm run FILE --state NEW --from-savepoint %s", s.Checkpoint, s.File))
	}
	return strings.Join(lines, "\n")
}

func describeIntact(intact, stored uint64) string {
	if stored > intact {
		return fmt.Sprintf("checkpoint %d of %d is the last intact one", intact, stored)
	}
	return fmt.Sprintf("checkpoint %d is the last intact one", intact)
}

// salvage is gstorm state DIR --accept-loss.
func (g *group) salvage(c *cli.Context) error {
	dir := c.Args().First()
	if bucket.IsURL(dir) {
		return command.Usagef(c, "--accept-loss does not change a bucket: start from a savepoint under a new prefix, with gstorm run --from-savepoint")
	}
	_, err := store.Verify(dir)
	if err == nil {
		return fmt.Errorf("%s is intact, and nothing was changed", dir)
	}
	if !errors.As(err, new(*store.DamagedError)) {
		return err
	}
	found, former, err := store.Salvage(dir, savepoint.Resumes)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		return g.env.PrintJSON(map[string]any{"has": found.Last, "lost": found.Stored, "former_files": former})
	}
	text := fmt.Sprintf("%s, and the next run resumes from it: %s. The former files are in %s", describeIntact(found.Last, found.Stored), repeats, former)
	_, err = fmt.Fprintln(g.env.Stdout, terminal.Escape(text))
	return err
}

// namesDirectory reports whether the first argument is a directory or a bucket, and not a topology of a cluster.
func namesDirectory(c *cli.Context) bool {
	name := c.Args().First()
	_, err := os.Stat(name)
	return !c.Bool("topology") && (err == nil || strings.ContainsRune(name, os.PathSeparator))
}
