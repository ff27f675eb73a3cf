package storm

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/adapters/javascript"
	"github.com/gstorm/gstorm/adapters/python"
	"github.com/gstorm/gstorm/adapters/ruby"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/storm/export"
	"github.com/gstorm/gstorm/internal/storm/nimbus"
	stormnode "github.com/gstorm/gstorm/internal/storm/node"
	"github.com/gstorm/gstorm/internal/value/stability"
)

// bridgeProgram is the name of the program that runs components on Apache Storm. make build puts it beside gstorm.
const bridgeProgram = "gstorm-bridge"

func (g *group) exportCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "export", Usage: "write a topology in the form of another engine", ArgsUsage: "storm",
		Subcommands: []*cli.Command{command.New(cli.Command{
			Name: "storm", Usage: "write a topology as a jar for Apache Storm", ArgsUsage: "FILE [-- ARGUMENTS]",
			Description: `Writes a jar with the topology, the files of its directory, gstorm's libraries and a small program that runs the components. Storm 2 runs it:

   gstorm export storm word_count.rb -o words.jar
   storm jar words.jar gstorm.Submit

Without Java on this machine, gstorm submit --storm NIMBUS:6627 word_count.rb does both. What can't run on Storm is an error with its line.` + stability.Help(stability.Storm),
			Flags: append([]cli.Flag{
				&cli.PathFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the jar to `FILE`", DefaultText: "the topology's name with .jar"},
				&cli.PathFlag{Name: "root", Usage: "export the files of `DIR`, which must contain the topology's file", DefaultText: "the file's directory"},
				BridgeFlag(),
			}, withoutShort(source.Flags(), "o")...),
			Action: g.exportStorm,
		})},
		Action: func(c *cli.Context) error { return command.NotAny(c, "storm") },
	})
}

// withoutShort returns flags of which none has a given short name.
func withoutShort(flags []cli.Flag, short string) []cli.Flag {
	for _, f := range flags {
		if set, ok := f.(*cli.StringSliceFlag); ok {
			set.Aliases = slices.DeleteFunc(set.Aliases, func(name string) bool { return name == short })
		}
	}
	return flags
}

// BridgeFlag returns the flag --bridge, which Submit reads.
func BridgeFlag() cli.Flag {
	return &cli.PathFlag{Name: "bridge", Usage: "run the components on Storm with the program `FILE`, for example one for another architecture", DefaultText: bridgeProgram + " next to gstorm, or gstorm itself"}
}

// nodeCommand is the hidden subcommand by which gstorm does the work of gstorm-bridge.
func (g *group) nodeCommand() *cli.Command {
	return command.New(cli.Command{
		Name: stormnode.Command, Hidden: true, Usage: "internal: runs a component for Apache Storm", ArgsUsage: "COMPONENT",
		Action: func(c *cli.Context) error {
			os.Exit(stormnode.Main(c.Args().First(), g.loader.Builtins, map[string]fs.FS{"python": python.Library().Files}))
			return nil
		},
	})
}

func (g *group) exportStorm(c *cli.Context) error {
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	if !c.IsSet("env") {
		s.Request.Env = "cluster"
	}
	jar, err := g.jar(c, s)
	if err != nil {
		return err
	}
	if jar.Inactive {
		g.env.Complain(gstorm.Problems{{
			Severity: gstorm.Warning, Message: "storm jar starts the topology with active spouts, although its status is inactive", Hint: "gstorm submit --storm keeps them inactive",
		}})
	}
	file := jarFile(c, jar.Name)
	if err := os.WriteFile(file, jar.Bytes, 0o644); err != nil {
		return fmt.Errorf("write the jar: %w", err)
	}
	_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: wrote %s, %d bytes; storm jar %[1]s gstorm.Submit runs it\n", terminal.Escape(file), len(jar.Bytes))
	return nil
}

// jarFile returns where an exported topology is written.
func jarFile(c *cli.Context, topology string) string {
	return cmp.Or(c.Path("output"), topology+".jar")
}

// Submit is `gstorm submit --storm`.
func Submit(c *cli.Context, loader *source.Loader) error {
	g := &group{loader.Env, loader}
	for _, name := range []string{"wait", "timeout", "dry-run", "accept-loss", "resnapshot", "rename-state", "reset-state", "drop-state"} {
		if c.IsSet(name) {
			return command.Usagef(c, "--%s is for clusters of gstorm, and can't be used with --storm", name)
		}
	}
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	jar, err := g.jar(c, s)
	if err != nil {
		return err
	}
	address := c.String("storm")
	err = nimbus.Submit(c.Context, address, nimbus.Submission{Name: jar.Name, Conf: jar.Conf, Topology: jar.Topology, Jar: jar.Bytes, Inactive: c.Bool("inactive") || jar.Inactive})
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: %s runs on Apache Storm at %s until gstorm kill --storm %[2]s %[1]s\n", terminal.Escape(jar.Name), address)
	return nil
}

// Kill is `gstorm kill --storm`.
func Kill(c *cli.Context, env *command.Env) error {
	how, err := command.Change(c)
	if err != nil {
		return err
	}
	if c.NArg() != 1 {
		return command.Usagef(c, "one NAME is needed")
	}
	name := c.Args().First()
	if err := nimbus.Kill(c.Context, c.String("storm"), name, how.Wait); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(env.Stdout, "%s is being killed\n", name)
	return nil
}

// jar loads a topology and exports it.
func (g *group) jar(c *cli.Context, s launch.Selection) (*export.Jar, error) {
	s.Settings[gstorm.RubyYJIT] = "never" // Storm's machines may have another Ruby
	s.Request.Static = true
	k, err := g.loader.Pack(c, s, source.Storm)
	if err != nil {
		return nil, err
	}
	defer func() { _ = k.Close() }()
	if uses, _ := secrets.Check(k.Topology); len(uses.Names) > 0 {
		return nil, command.Invalid(fmt.Errorf("the topology uses the secret %s, and Storm keeps none: give the value by --set, or read it from a file on the nodes", uses.Names[0]))
	}
	o := export.Options{
		Topology: k.Topology, Root: c.Path("root"), Bundle: k.Bundle, Commands: map[string]export.Command{},
		Program: func() ([]byte, error) { return g.bridge(c, k.Topology) }, Tells: g.tells, Builtins: g.loader.Builtins,
		Outlines: g.loader.Builtins.Outline,
	}
	if o.Root == "" {
		if o.Root, err = adapters.Root(k.Request.File, g.loader.Adapters); err != nil {
			return nil, err
		}
	}
	if earlier, err := source.Relative(o.Root, jarFile(c, k.Topology.Name)); err == nil {
		o.Earlier = filepath.ToSlash(earlier)
	}
	if compiled, ok := k.Session.(adapters.Compiled); ok {
		if !export.Linux(compiled.Program()) {
			return nil, command.Invalid(errors.New("the topology in Go was compiled for this machine, and Storm's nodes run Linux: run this command on Linux, for example in a container"))
		}
		o.Compiled = k.Source.File
	} else {
		g.env.Complain(notInstalled(&k.Files))
	}
	for id, l := range k.Launches {
		o.Commands[id] = export.Command{Argv: l.Command, Dir: l.Dir, Env: l.Env}
	}
	for name, of := range map[string]adapters.Library{"ruby": ruby.Library(), "python": python.Library(), "javascript": javascript.Library()} {
		copied, err := of.Open()
		if err != nil {
			return nil, err
		}
		defer copied.Close()
		o.Libraries = append(o.Libraries, export.Library{Name: name, Dir: copied.Dir(), Files: of.Files})
	}
	jar, warnings, err := export.Make(o)
	if problems := (gstorm.Problems{}); errors.As(err, &problems) {
		return nil, problems
	}
	g.env.Complain(warnings)
	return jar, err
}

// tells reports whether a component is a built-in gstorm.Teller.
func (g *group) tells(c *gstorm.Component) bool {
	if c.Implementation.Type != gstorm.BuiltinImplementation {
		return false
	}
	outline, err := g.loader.Builtins.Outline(c.Kind, &c.Implementation, nil)
	return err == nil && outline.Tells
}

// notInstalled returns a warning for each lock file whose packages are not in the jar.
func notInstalled(files *blob.Summary) (warnings gstorm.Problems) {
	for _, step := range files.Steps {
		if len(step.Installs) == 0 {
			continue // Pack has warned
		}
		folder := step.Installs[0] + "/"
		if slices.ContainsFunc(files.Names, func(name string) bool { return strings.HasPrefix(name, folder) }) {
			continue
		}
		hint := "install them on each machine"
		if folder == "node_modules/" {
			hint += ", or put them into the jar: a line !/" + folder + " in " + blob.IgnoreFile
		}
		warnings = append(warnings, gstorm.Problem{
			Severity: gstorm.Warning, At: gstorm.Position{File: step.Lock}, Message: "Storm does not install these packages, and they are not in the jar", Hint: hint,
		})
	}
	return warnings
}

// bridge returns the program that runs components on Storm. The small one has no built-in components that talk to servers, and may be missing where
// gstorm was installed by go install or copied alone. Then gstorm does its work.
func (g *group) bridge(c *cli.Context, t *gstorm.Topology) ([]byte, error) {
	file := c.Path("bridge")
	if file == "" {
		self, err := os.Executable()
		if err != nil {
			return nil, fmt.Errorf("find gstorm's own file: %w", err)
		}
		if file = filepath.Join(filepath.Dir(self), bridgeProgram); !fits(file, t) {
			file = self
		}
	}
	program, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("--bridge: %w", err)
	}
	if !export.Linux(file) {
		return nil, command.Invalid(fmt.Errorf("%s is no program for Linux, on which Storm's nodes run: build one with "+
			"GOBIN= CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go install github.com/gstorm/gstorm/cmd/%s@latest, and name it by --bridge", file, bridgeProgram))
	}
	return program, nil
}

// fits reports whether the small program is there and has all built-in components of a topology.
func fits(file string, t *gstorm.Topology) bool {
	if _, err := os.Stat(file); err != nil {
		return false
	}
	for i := range t.Components {
		c := &t.Components[i]
		if c.Implementation.Type != gstorm.BuiltinImplementation {
			continue
		}
		if _, err := builtin.All().Find(c.Kind, c.Implementation.Name); err != nil {
			return false
		}
	}
	return true
}
