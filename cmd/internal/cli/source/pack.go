package source

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// Packed is a loaded topology with the files for the cluster.
type Packed struct {
	*launch.Loaded
	Source fsm.Source
	Bundle []byte
	Root   string       // the directory that was packed; "": the bundle only has a compiled program
	Files  blob.Summary // which files are in the bundle, and which were left out
}

// Target is where a packed topology runs.
type Target int

// The targets.
const (
	Agents    Target = iota // workers run its description
	Container               // gstorm run loads its file again
	Storm
)

// Pack loads the topology that the command line names, and packs its files for the target.
func (ld *Loader) Pack(c *cli.Context, s launch.Selection, target Target) (_ *Packed, err error) {
	if s.Request.File, err = ld.topologyIn(c, s.Request.File); err != nil {
		return nil, err
	}
	s.WholeQueries = target == Storm
	l, err := ld.Load(c.Context, s, ld.Env.Logger(), func(line string) { _, _ = fmt.Fprintln(ld.Env.Stderr, line) })
	if err != nil {
		return nil, err
	}
	k := &Packed{Loaded: l}
	if target == Agents {
		launch.EnableCheckpoints(l.Topology, ld.Builtins.Outline)
	}
	if err := ld.fill(k, s, c.Path("root"), target); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	if target != Storm {
		ld.Env.Complain(builtOnNodes(k.Session, s.Request.File))
		if caveat := l.Topology.Caveat(); caveat != "" {
			ld.Env.Note("gstorm: " + caveat)
		}
	}
	return k, nil
}

// topologyIn returns the topology's file if the command line names a folder, and otherwise file itself.
func (ld *Loader) topologyIn(c *cli.Context, file string) (string, error) {
	info, err := os.Stat(file)
	if err != nil || !info.IsDir() {
		return file, nil // opening it reports the error
	}
	if _, err := adapters.ForFile(file, ld.Adapters); err == nil {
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
			if _, err := adapters.ForFile(name, ld.Adapters); err == nil && !e.IsDir() {
				found = append(found, name)
			}
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	if len(found) == 0 {
		return "", command.Usagef(c, "there is no topology in %s", file)
	}
	return "", command.Usagef(c, "which topology of %s is meant? name its file: %s", file, strings.Join(found, ", "))
}

// fill checks the topology, and sets the bundle and source of k.
func (ld *Loader) fill(k *Packed, s launch.Selection, root string, target Target) error {
	if err := k.Invalid(); err != nil {
		return err
	}
	ld.Env.Complain(k.Problems)
	ld.Env.Note(k.Choice())
	file := s.Request.File
	if compiled, ok := k.Session.(adapters.Compiled); ok {
		if root != "" {
			return command.Invalid(errors.New("--root can't be used with Go: the cluster gets only the compiled program"))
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
		if root, err = adapters.Root(file, ld.Adapters); err != nil {
			return err
		}
	}
	inside, err := Relative(root, file)
	if err != nil {
		return command.Invalid(fmt.Errorf("--root: %w", err))
	}
	filter := s.Request.Filter
	if filter != "" {
		if filter, err = Relative(root, filter); err != nil {
			return command.Invalid(fmt.Errorf("--filter: %w", err))
		}
	}
	var bundle bytes.Buffer
	summary, err := blob.Pack(root, &bundle)
	if err != nil {
		return command.Invalid(fmt.Errorf("the files of %s can't be packed for the cluster: %w", root, err))
	}
	ld.Env.Complain(summary.Warnings)
	if _, whole := k.Session.(adapters.Compiled); !whole {
		k.Root = root
		if missing := notSent(k.Topology, file, root, &summary); len(missing) > 0 {
			return missing
		}
		if filter != "" && slices.Contains(summary.LeftOut, filepath.ToSlash(filter)) {
			return command.Invalid(fmt.Errorf("--filter: %s is needed, but is left out: pack it by a line !/%[1]s in %s", filter, blob.IgnoreFile))
		}
	}
	paths := &mover{topology: k.Topology, builtins: ld.Builtins, root: k.Root, sent: &summary}
	if target == Storm && len(paths.checkInputs()) > 0 {
		return paths.problems
	}
	if target == Agents {
		problems := paths.moveAll()
		if len(problems.Errors()) > 0 {
			return problems
		}
		ld.Env.Complain(problems)
		ld.warnOfOwnCode(k, s.Request.File)
	}
	described, err := json.Marshal(k.Topology)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(bundle.Bytes())
	k.Bundle, k.Files = bundle.Bytes(), summary
	k.Source = fsm.Source{
		Bundle: hex.EncodeToString(sum[:]), File: filepath.ToSlash(inside), Class: s.Request.Class, Environment: s.Request.Env, Filter: filepath.ToSlash(filter),
		Arguments: s.Request.Args, Description: described, Settings: s.Settings,
	}
	_, _ = fmt.Fprintf(ld.Env.Stderr, "gstorm: %d files, %d bytes, packed to %d\n", summary.Files, summary.Bytes, bundle.Len())
	return nil
}

// warnOfOwnCode says what the user's components find on the nodes, in place of this directory and environment.
func (ld *Loader) warnOfOwnCode(k *Packed, file string) {
	if !slices.ContainsFunc(k.Topology.Components, func(c gstorm.Component) bool { return c.Implementation.Type != gstorm.BuiltinImplementation }) {
		return
	}
	if text, err := os.ReadFile(file); err == nil && utf8.Valid(text) { // a Go package and a compiled program are not searched
		ld.Env.Complain(unsentVariables(k.Topology, file, string(text), ld.Env.Getenv))
	}
	if k.Root != "" {
		ld.Env.Note(fmt.Sprintf("gstorm: your code runs in a copy of %s: its relative paths start there, and what it writes there is not kept", k.Root))
	}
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
			Hint:    "build it here (go build) and name the program in place of its source, if the nodes have the same operating system and architecture",
		})
	}
	return warnings
}

// Relative returns a file's path relative to folder. It returns an error if the file is not in the folder.
func Relative(folder, file string) (string, error) {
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
