package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/cli/run"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/secrets"
)

func (p *program) submitCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "submit", Usage: "run a topology on a cluster", ArgsUsage: "FILE|DIR [-- ARGUMENTS]",
		Description: `Loads the file, checks the topology, sends the files of its folder to the cluster, and returns when the topology runs there.
Files that .gstormignore names are not sent, and neither are packages that a lock file lists, because each node installs them itself.
The topology runs until gstorm kill, or until all its spouts have finished. With --wait the command waits for
that end, and its exit code is 0 only if the topology has finished, not if it was killed or has failed. With --timeout the exit
code is 3 when the time is over; a topology that was submitted by then keeps running.

With --dry-run nothing is sent and nothing changes. The command shows which files would be sent, where the topology would run, and
how it differs from the running topology of that name. The exit code is 1 if the cluster would reject it, or has no free slot for it.

DIR is a streamparse project, a Go package, or any folder with one topology. For Go, the cluster gets the compiled
program.

   gstorm submit word_count.rb -- a.txt
   gstorm submit word_count.py --name wc --set topology.workers=3
   gstorm submit word_count.rb --dry-run`,
		Flags:  append(clusterFlags(submitFlags()...), slices.DeleteFunc(topologyFlags(), func(f cli.Flag) bool { return f.Names()[0] == "env" })...),
		Action: p.submit,
	})
}

func submitFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "env", Aliases: []string{"e"}, Value: "cluster", Usage: "tell the file that it will run in `ENV`: cluster, or another name that the file knows, such as streamparse's prod"},
		&cli.PathFlag{Name: "root", Usage: "send the files of `DIR`, which must contain the topology's file", DefaultText: "the file's folder"},
		&cli.BoolFlag{Name: "inactive", Usage: "submit the topology with paused spouts, until gstorm activate", DisableDefaultText: true},
		&cli.StringFlag{Name: "storm", Usage: "run the topology on Apache Storm instead, whose Nimbus is at `HOST:PORT`"},
		bridgeFlag(),
		&cli.BoolFlag{Name: "wait", Usage: "wait until the topology ends, and fail unless it has finished without losing tuples", DisableDefaultText: true},
		&cli.BoolFlag{Name: "no-wait", Usage: "do not wait until the topology runs", DisableDefaultText: true},
		&cli.DurationFlag{Name: "timeout", Usage: "give up after `TIME`; with --wait this includes the run of the topology, which is not killed", DefaultText: "2m until it runs, no limit with --wait"},
		acceptLossFlag(),
		dryRunFlag(),
	}
}

func dryRunFlag() cli.Flag {
	return &cli.BoolFlag{Name: "dry-run", Usage: "change nothing, only show what would be sent, where it would run, and how it differs", DisableDefaultText: true}
}

// packed is a loaded topology with the files for the cluster.
type packed struct {
	*launch.Loaded
	source fsm.Source
	bundle []byte
	files  blob.Summary // which files are in the bundle, and which were left out
}

// startTimeout is how long submit waits for a topology to run.
const startTimeout = 2 * time.Minute

// submit is `gstorm submit`.
func (p *program) submit(c *cli.Context) error {
	if c.Bool("wait") && c.Bool("no-wait") {
		return usagef(c, "--wait and --no-wait exclude each other")
	}
	if c.Bool("wait") && c.Bool("dry-run") {
		return usagef(c, "--wait and --dry-run exclude each other: a dry run starts no topology")
	}
	if c.IsSet("storm") {
		return p.submitToStorm(c)
	}
	if c.IsSet("bridge") {
		return usagef(c, "--bridge needs --storm")
	}
	ask, err := p.client(c)
	if err != nil {
		return err
	}
	selected, err := p.selected(c)
	if err != nil {
		return err
	}
	limit := c.Duration("timeout")
	if c.IsSet("timeout") {
		if limit <= 0 {
			return usagef(c, "--timeout is %v, it must be above 0", limit)
		}
		var cancel context.CancelFunc
		c.Context, cancel = context.WithTimeoutCause(c.Context, limit, errTimeout)
		defer cancel()
	}
	k, err := p.pack(c, selected, true)
	if errors.Is(context.Cause(c.Context), errTimeout) { // whatever error the timeout has caused
		return &timeoutError{fmt.Errorf("the topology could not be loaded within %v; nothing was submitted", limit)}
	}
	if err != nil {
		return err
	}
	defer k.Close()
	if c.Bool("dry-run") {
		return p.tryOut(c, ask, k, false)
	}
	if err := p.deliver(c.Context, ask, k); errors.Is(err, errTimeout) {
		return &timeoutError{fmt.Errorf("the files could not be sent within %v; nothing was submitted", limit)}
	} else if err != nil {
		return err
	}
	name := k.Topology.Name
	t, err := ask.Submit(c.Context, api.Submission{
		Name: name, Source: k.source, By: who(), Inactive: c.Bool("inactive") || k.Topology.Status == "inactive",
	})
	if errors.Is(err, errTimeout) {
		return &timeoutError{fmt.Errorf("%w; gstorm status %s says whether it was submitted", err, name)}
	}
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(p.stderr, "gstorm: %s is submitted as %s\n", terminal.Escape(name), terminal.Escape(t.ID))
	err = p.follow(c, ask, k, &t)
	if errors.Is(err, errTimeout) {
		return &timeoutError{fmt.Errorf("%w; %s keeps running until gstorm kill %[2]s", err, name)}
	}
	return err
}

// follow runs the code of the file that belongs after the submission. Then it waits until the topology runs or has
// ended, depending on the flags.
func (p *program) follow(c *cli.Context, ask *api.Client, k *packed, t *api.Topology) error {
	if err := k.Session.Drive(c.Context, &remoteControl{c.Context, ask}); err != nil {
		return &run.DriverError{Cause: err}
	}
	switch {
	case c.Bool("wait"):
		err := p.awaitEnd(c.Context, ask, t)
		if errors.Is(err, errTimeout) {
			return &lateError{fmt.Sprintf("%s has not ended after %v", t.Name, c.Duration("timeout")), err}
		}
		return err
	case c.Bool("no-wait"):
		return nil
	case c.IsSet("timeout"):
		return p.awaitRunning(c.Context, ask, t.Name, c.Duration("timeout"))
	}
	return p.awaitRunning(c.Context, ask, t.Name, startTimeout)
}

// awaitEnd waits until a topology has ended, and prints its state meanwhile. It returns an error unless the topology
// has finished without losing tuples.
func (p *program) awaitEnd(ctx context.Context, ask *api.Client, t *api.Topology) error {
	printed := ""
	var told time.Time
	return poll(ctx, func() (bool, error) {
		s, err := ask.Topology(ctx, t.Name)
		if err == nil && s.ID != t.ID { // another topology has the name now
			s, err = ask.Topology(ctx, t.ID)
		}
		if unanswered(err) {
			return false, nil // only --timeout limits the waiting
		}
		if err != nil {
			return false, err
		}
		if s.End != nil {
			p.writeEnd(&s.Topology)
			return true, ended(&s.Topology)
		}
		text := fmt.Sprintf("gstorm: %s: %s\n", t.Name, strings.Join(append([]string{s.State}, obstacles(&s)...), "; "))
		if text != printed && (!isCount(s.State) || time.Since(told) >= countEvery) {
			printed, told = text, time.Now()
			_, _ = fmt.Fprint(p.stderr, terminal.Escape(text))
		}
		return false, nil
	})
}

// ended returns an error that says how a topology ended, or nil if it has finished without losing tuples.
func ended(t *api.Topology) error {
	if t.End.How == fsm.Finished {
		if t.End.Trees == nil || t.End.Trees.Loss == "" {
			return nil
		}
		return fmt.Errorf("%s has finished, but %s", t.ID, t.End.Trees.Loss)
	}
	return fmt.Errorf("%s was ended: %s", t.ID, t.State)
}

// pack loads the topology that the command line names, and packs its files for the cluster.
func (p *program) pack(c *cli.Context, s launch.Selection, nodesBuild bool) (_ *packed, err error) {
	if s.Request.File, err = p.topologyIn(c, s.Request.File); err != nil {
		return nil, err
	}
	l, err := p.load(c.Context, s, p.log(), func(line string) { _, _ = fmt.Fprintln(p.stderr, line) })
	if err != nil {
		return nil, err
	}
	k := &packed{Loaded: l}
	if nodesBuild {
		launch.EnableCheckpoints(l.Topology, p.builtins.Outline)
	}
	if err := p.fill(k, s, c.Path("root")); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	if nodesBuild {
		p.complain(builtOnNodes(k.Session, s.Request.File))
	}
	return k, nil
}

// topologyIn returns the topology's file if the command line names a folder, and otherwise file itself.
func (p *program) topologyIn(c *cli.Context, file string) (string, error) {
	info, err := os.Stat(file)
	if err != nil || !info.IsDir() {
		return file, nil // opening it reports the error
	}
	if _, err := adapters.ForFile(file, p.adapters); err == nil {
		return file, nil // it is a Go package
	}
	var found []string
	for _, folder := range []string{file, filepath.Join(file, "topologies")} {
		entries, err := os.ReadDir(folder)
		if err != nil {
			continue
		}
		for _, e := range entries {
			name := filepath.Join(folder, e.Name())
			if _, err := adapters.ForFile(name, p.adapters); err == nil && !e.IsDir() {
				found = append(found, name)
			}
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	if len(found) == 0 {
		return "", usagef(c, "there is no topology in %s", file)
	}
	return "", usagef(c, "which topology of %s is meant? name its file: %s", file, strings.Join(found, ", "))
}

// fill checks the topology, and sets the bundle and source of k.
func (p *program) fill(k *packed, s launch.Selection, root string) error {
	if err := k.Invalid(); err != nil {
		return err
	}
	p.complain(k.Problems)
	if line := k.Choice(); line != "" {
		_, _ = fmt.Fprintln(p.stderr, terminal.Escape(line))
	}
	file := s.Request.File
	if compiled, ok := k.Session.(adapters.Compiled); ok {
		if root != "" {
			return &invalidError{errors.New("--root can't be used with Go: the cluster gets only the compiled program")}
		}
		staged, err := os.MkdirTemp("", "gstorm-submit-")
		if err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(staged) }()
		name := strings.TrimSuffix(filepath.Base(file), ".go")
		if name == "." || name == ".." {
			name = "topology"
		}
		root, file = staged, filepath.Join(staged, name)
		if err := copyProgram(compiled.Program(), file); err != nil {
			return err
		}
	}
	if root == "" {
		var err error
		if root, err = adapters.Root(file, p.adapters); err != nil {
			return err
		}
	}
	inside, err := relative(root, file)
	if err != nil {
		return &invalidError{fmt.Errorf("--root: %w", err)}
	}
	filter := s.Request.Filter
	if filter != "" {
		if filter, err = relative(root, filter); err != nil {
			return &invalidError{fmt.Errorf("--filter: %w", err)}
		}
	}
	var bundle bytes.Buffer
	summary, err := blob.Pack(root, &bundle)
	if err != nil {
		return &invalidError{fmt.Errorf("the files of %s can't be packed for the cluster: %w", root, err)}
	}
	p.complain(summary.Warnings)
	if _, whole := k.Session.(adapters.Compiled); !whole {
		if missing := notSent(k.Topology, file, root, &summary); len(missing) > 0 {
			return missing
		}
	}
	described, err := json.Marshal(k.Topology)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(bundle.Bytes())
	k.bundle, k.files = bundle.Bytes(), summary
	k.source = fsm.Source{
		Bundle: hex.EncodeToString(sum[:]), File: filepath.ToSlash(inside), Class: s.Request.Class, Environment: s.Request.Env, Filter: filepath.ToSlash(filter),
		Arguments: s.Request.Args, Description: described, Settings: s.Settings,
	}
	_, _ = fmt.Fprintf(p.stderr, "gstorm: %d files, %d bytes, packed to %d\n", summary.Files, summary.Bytes, bundle.Len())
	return nil
}

// builtOnNodes returns a warning for each component that every node has to compile, because the cluster gets its Go
// source. This concerns topologies in several languages.
func builtOnNodes(s adapters.Session, file string) (warnings gstorm.Problems) {
	if _, whole := s.(adapters.Compiled); whole {
		return nil
	}
	t := s.Topology()
	for i := range t.Components {
		c := &t.Components[i]
		of := file
		if named := c.Implementation.File; named != "" {
			of = adapters.PartFile(file, named)
		}
		if c.Implementation.Type != gstorm.FileImplementation || launch.Extension(of) != ".go" {
			continue
		}
		warnings = append(warnings, gstorm.Problem{
			Severity: gstorm.Warning, At: c.At,
			Message: fmt.Sprintf("%s %q is Go source (%s): every node that runs it has to compile it, and needs Go", c.Kind, c.ID, cmp.Or(c.Implementation.File, file)),
			Hint:    "build it here (go build) and name the program in place of its source, if the nodes have the same system and processor",
		})
	}
	return warnings
}

// relative returns a file's path relative to folder. It returns an error if the file is not in the folder.
func relative(folder, file string) (string, error) {
	whole, err := filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	if file, err = filepath.Abs(file); err != nil {
		return "", err
	}
	inside, err := filepath.Rel(whole, file)
	if err != nil || !filepath.IsLocal(inside) {
		return "", fmt.Errorf("%s is not in %s", file, folder)
	}
	return inside, nil
}

func copyProgram(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o755)
}

// deliver sends the bundle to the cluster. If the topology uses secrets, deliver first requests their names. An agent
// that is too old for secrets rejects this request; otherwise it would pass the references to the components instead
// of the values.
func (p *program) deliver(ctx context.Context, ask *api.Client, k *packed) error {
	if uses, _ := secrets.Check(k.Topology); len(uses.Names) > 0 {
		if _, err := ask.Secrets(ctx); err != nil {
			return err
		}
	}
	return ask.PutBundle(ctx, k.source.Bundle, func() (io.Reader, error) { return bytes.NewReader(k.bundle), nil })
}

// who returns the current user as USER@HOST.
func who() string {
	u, err := user.Current()
	if err != nil {
		return ""
	}
	host, err := os.Hostname()
	if err != nil {
		return u.Username
	}
	return u.Username + "@" + host
}

// remoteControl lets the code of a file that runs after submission control topologies of the cluster. It implements
// adapters.Control.
type remoteControl struct {
	ctx context.Context
	ask *api.Client
}

// Shutdown does nothing, because there is no LocalCluster to shut down, and the topology has to keep running.
func (r *remoteControl) Shutdown() {}

// Kill kills a topology.
func (r *remoteControl) Kill(topology string, wait time.Duration) error {
	seconds := -1.0
	if wait >= 0 {
		seconds = wait.Seconds()
	}
	return r.ask.Do(r.ctx, topology, "kill", api.Change{Wait: seconds, By: who()})
}

// Activate resumes a topology's spouts.
func (r *remoteControl) Activate(topology string) error {
	return r.ask.Do(r.ctx, topology, "activate", api.Change{})
}

// Execute calls a function.
func (r *remoteControl) Execute(function, arguments string) (string, error) {
	answer, err := r.ask.Call(r.ctx, function, arguments)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Close() }()
	text, err := io.ReadAll(answer)
	return string(text), err
}

// Deactivate pauses a topology's spouts.
func (r *remoteControl) Deactivate(topology string) error {
	return r.ask.Do(r.ctx, topology, "deactivate", api.Change{})
}
