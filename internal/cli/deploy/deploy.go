package deploy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/deploy"
	"github.com/gstorm/gstorm/internal/cli/command"
	"github.com/gstorm/gstorm/internal/cli/terminal"
)

func (g *group) deployCommand() *cli.Command {
	file := &cli.PathFlag{Name: "file", Aliases: []string{"f"}, Value: "cluster.yaml", Usage: "`FILE` that describes the cluster"}
	wait := &cli.DurationFlag{Name: "wait", Value: time.Minute, Usage: "wait at most `TIME` for agents to join, and for workers and state to move"}
	return command.New(cli.Command{
		Name: "deploy", Usage: "set up a cluster on machines that ssh reaches, or write manifests for a cluster or a topology", ArgsUsage: "up|down|status|render|install",
		Description: `The file names the machines and their settings; docs/operate/deploy.md describes it. This is enough for a cluster of three agents.
Certificates, a gossip key and a token are created once and stored in a directory next to the file:

   hosts: [10.0.0.1, 10.0.0.2, 10.0.0.3]

   gstorm deploy up                         install gstorm on them, and start it
   gstorm deploy up                         after a change: apply only the differences, one agent at a time
   gstorm deploy status
   gstorm deploy down 10.0.0.3              stop one machine

gstorm uses the command ssh with its configuration. ssh must log in without a prompt, and know the machines' host keys.`,
		Subcommands: []*cli.Command{
			command.New(cli.Command{
				Name: "up", Usage: "install and start agents as the file describes", ArgsUsage: "[HOST...]",
				Description: `Installs gstorm, keys, settings and a systemd unit where they differ, and starts agents that do not run. Agents whose
settings or program have changed are restarted one after the other, each when the previous one is back; their workers keep
running. If a machine fails, the error names it, the other machines are still updated, and the exit code is 1.`,
				Flags: []cli.Flag{
					file, wait,
					&cli.BoolFlag{Name: "prune", Usage: "remove machines from the cluster that are no longer in the file", DisableDefaultText: true},
				},
				Action: g.deployUp,
			}),
			command.New(cli.Command{
				Name: "down", Usage: "stop agents and workers", ArgsUsage: "[HOST...]",
				Description: `Agents leave the cluster, then their workers end. Without HOST everything stops, and topologies continue after the next up.
With HOST the machines stop one after the other, and their workers move to other machines.`,
				Flags: []cli.Flag{
					file,
					&cli.BoolFlag{Name: "purge", Usage: "also remove gstorm, its settings and all its data from the machines", DisableDefaultText: true},
					&cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask for confirmation of --purge", DisableDefaultText: true},
				},
				Action: g.deployDown,
			}),
			command.New(cli.Command{
				Name: "status", Usage: "show the state of the machines", ArgsUsage: "[HOST...]",
				Description: `Shows what is installed on each machine, and its state in the cluster. The exit code is 1 if a machine is not an alive member.`,
				Flags:       []cli.Flag{file}, Action: g.deployStatus,
			}),
			g.renderCommand(file),
			g.installCommand(),
		},
		Action: func(c *cli.Context) error { return command.NotAny(c, "up, down, status, render, install") },
	})
}

// resolve returns an IP address of a host, preferably IPv4.
func resolve(host string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	all, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return "", err
	}
	for _, ip := range all {
		if ip = ip.Unmap(); ip.Is4() {
			return ip.String(), nil
		}
	}
	return all[0].String(), nil
}

// deployFile reads the file that the flag --file names.
func deployFile(c *cli.Context, needHosts bool) (*deploy.File, error) {
	path := c.Path("file")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, command.Invalid(fmt.Errorf("%w: -f names the file that describes the cluster (docs/operate/deploy.md)", err))
	}
	return deploy.Read(path, text, resolve, needHosts)
}

// deployment returns what acts on the hosts of a file. The caller must call done.
func (g *group) deployment(c *cli.Context, f *deploy.File, v *deploy.Vault) (d *deploy.Deployment, ctx context.Context, done func(), err error) {
	shell, err := deploy.OpenSSH()
	if err != nil {
		return nil, nil, nil, err
	}
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM)
	var printing sync.Mutex
	d = &deploy.Deployment{
		File: f, Vault: v, Shell: shell, Wait: c.Duration("wait"),
		Say: func(format string, args ...any) {
			printing.Lock()
			defer printing.Unlock()
			for line := range strings.Lines(fmt.Sprintf(format, args...)) {
				_, _ = fmt.Fprintln(g.env.Stderr, "gstorm: "+terminal.Escape(strings.TrimRight(line, "\n")))
			}
		},
	}
	return d, ctx, func() { stop(); _ = shell.Close() }, nil
}

// deployUp is `gstorm deploy up`.
func (g *group) deployUp(c *cli.Context) error {
	f, err := deployFile(c, true)
	if err != nil {
		return err
	}
	if _, err := f.Select(c.Args().Slice()); err != nil {
		return command.Invalid(err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	binaries, err := f.ReadBinaries(self)
	if err != nil {
		return command.Invalid(err)
	}
	v, err := f.OpenVault()
	if err != nil {
		return command.Invalid(err)
	}
	d, ctx, done, err := g.deployment(c, f, v)
	if err != nil {
		return err
	}
	defer done()
	if len(v.Made) > 0 {
		d.Say("created %s in %s: keep that directory, and keep it private", strings.Join(v.Made, ", "), v.Folder)
	}
	rows, failed := d.Up(ctx, binaries, c.Args().Slice(), c.Bool("prune"))
	if err := g.printRows(rows, true); err != nil {
		return err
	}
	if failed != nil {
		return failed
	}
	if slices.ContainsFunc(rows, func(r deploy.Row) bool { return r.Changed }) {
		return g.env.Printf("\nTo use the cluster from here, if the port is reachable:\n\n    %s\n", strings.Join(v.Hints(f.Addresses()), "\n    "))
	}
	return g.env.Printf("\nnothing had to be done: everything is as described in %s\n", f.Path)
}

// deployDown is `gstorm deploy down`.
func (g *group) deployDown(c *cli.Context) error {
	f, err := deployFile(c, true)
	if err != nil {
		return err
	}
	hosts, err := f.Select(c.Args().Slice())
	if err != nil {
		return command.Invalid(err)
	}
	if c.Bool("purge") && !c.Bool("yes") {
		var names []string
		for _, h := range hosts {
			names = append(names, h.Name)
		}
		_, _ = fmt.Fprintf(g.env.Stderr, "gstorm: all data of gstorm on %s will be removed: topologies, logs, keys. Type yes to continue: ", strings.Join(names, ", "))
		answer, err := bufio.NewReader(g.env.Stdin).ReadString('\n')
		if strings.TrimSpace(answer) != "yes" {
			return command.Usagef(c, "nothing was done, because the answer was not yes (%v); --yes skips the question", errors.Join(err))
		}
	}
	d, ctx, done, err := g.deployment(c, f, f.Vault())
	if err != nil {
		return err
	}
	defer done()
	_, err = d.Down(ctx, c.Args().Slice(), c.Bool("purge"))
	return err
}

// deployStatus is `gstorm deploy status`.
func (g *group) deployStatus(c *cli.Context) error {
	f, err := deployFile(c, true)
	if err != nil {
		return err
	}
	if _, err := f.Select(c.Args().Slice()); err != nil {
		return command.Invalid(err)
	}
	d, ctx, done, err := g.deployment(c, f, f.Vault())
	if err != nil {
		return err
	}
	defer done()
	rows, failed := d.Status(ctx, c.Args().Slice())
	return errors.Join(g.printRows(rows, false), failed)
}

func (g *group) printRows(rows []deploy.Row, did bool) error {
	if len(rows) == 0 {
		return nil
	}
	table := [][]string{{"HOST", "SSH", "VERSION", "AGENT", "MEMBER", "ROLE"}}
	if did {
		table[0] = append(table[0], "DONE")
	}
	for _, r := range rows {
		row := []string{r.Host, r.SSH, command.Dash(r.Version), r.Agent, command.Dash(r.Member), command.Dash(r.Role)}
		switch {
		case did && r.Err != nil:
			row = append(row, "failed")
		case did:
			row = append(row, command.Dash(r.Did))
		}
		table = append(table, row)
	}
	return g.env.PrintTable(table)
}

// renderCommand is `gstorm deploy render`.
func (g *group) renderCommand(file cli.Flag) *cli.Command {
	secrets := &cli.BoolFlag{Name: "with-secrets", Usage: "include the keys in the manifest, and create missing ones; anyone who reads the manifest can join the cluster", DisableDefaultText: true}
	replicas := &cli.IntFlag{Name: "replicas", Usage: "number of agents, or of a topology's pods: `N`", DefaultText: "as many as the file has hosts, or voters; what kubectl scale has set, at first 1"}
	image := &cli.StringFlag{Name: "image", Value: "gstorm:" + gstorm.Version(), Usage: "`NAME` of the container image, which you have to build"}
	return command.New(cli.Command{
		Name: "render", Usage: "write a manifest of the cluster to stdout, or the image and manifest of a topology", ArgsUsage: "k8s|nomad",
		Description: `The manifests use name, voters, state, agent and security of the file, and for Nomad also the hosts.`,
		Subcommands: []*cli.Command{
			command.New(cli.Command{
				Name: "k8s", Usage: "a manifest for Kubernetes: a Deployment of the topology in FILE, or a StatefulSet of agents", ArgsUsage: "[FILE]",
				Description: `With FILE, it writes a Dockerfile with its files, a manifest and a Helm chart into ` + blob.DeployDir + `/NAME, and prints the commands
that deploy them. If --image has no tag, the tag is a hash of the image's files. Without FILE, it writes the manifest of a cluster to stdout.

   gstorm deploy render k8s orders.py --state s3://bucket/orders --image registry.example.com/orders
   gstorm deploy render k8s -f cluster.yaml --image registry.example.com/gstorm:1`,
				Flags: append([]cli.Flag{
					file, secrets, replicas, image,
					&cli.StringFlag{Name: "namespace", Value: "default", Usage: "`NAME` of the namespace"},
					&cli.StringFlag{Name: "storage", Value: "10Gi", Usage: "`SIZE` of each agent's volume"},
				}, topologyFlags()...),
				Action: func(c *cli.Context) error { return g.render(c, (*deploy.File).Kubernetes) },
			}),
			command.New(cli.Command{
				Name: "nomad", Usage: "a job for Nomad",
				Flags: []cli.Flag{
					file, secrets, replicas, image,
					&cli.StringFlag{Name: "driver", Value: "raw_exec", Usage: "`DRIVER` is raw_exec or docker"},
				},
				Action: func(c *cli.Context) error { return g.render(c, (*deploy.File).Nomad) },
			}),
		},
		Action: func(c *cli.Context) error { return command.NotAny(c, "k8s, nomad") },
	})
}

// size matches an amount of storage as Kubernetes writes it, label the name of a namespace.
var (
	size  = regexp.MustCompile(`^[1-9][0-9]*([KMGTP]i?)?$`)
	label = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
)

func (g *group) render(c *cli.Context, of func(*deploy.File, deploy.Manifest, *deploy.Vault) (string, error)) error {
	if c.NArg() > 0 && c.Command.Name == "nomad" {
		return command.Usagef(c, "unexpected argument %q", c.Args().First())
	}
	m := deploy.Manifest{
		Replicas: c.Int("replicas"), Image: c.String("image"), Namespace: c.String("namespace"), Storage: c.String("storage"), Driver: c.String("driver"), Secrets: c.Bool("with-secrets"),
	}
	switch nomad := c.Command.Name == "nomad"; {
	case m.Replicas < 0 || m.Replicas == 0 && c.IsSet("replicas"):
		return command.Usagef(c, "--replicas is %d, it can't be below 1", m.Replicas)
	case nomad && m.Driver != "raw_exec" && m.Driver != "docker":
		return command.Usagef(c, "--driver is %q: raw_exec or docker is expected", m.Driver)
	case !nomad && !size.MatchString(m.Storage):
		return command.Usagef(c, "--storage is %q: a size like 10Gi is expected", m.Storage)
	case !nomad && !label.MatchString(m.Namespace):
		return command.Usagef(c, "--namespace is %q, which is not a valid name for a namespace", m.Namespace)
	}
	if c.NArg() > 0 {
		return g.renderTopology(c)
	}
	for _, flag := range topologyFlags() {
		if name := flag.Names()[0]; slices.Contains(c.LocalFlagNames(), name) {
			return command.Usagef(c, "--%s needs a topology's FILE", name)
		}
	}
	f, err := deployFile(c, false)
	if err != nil {
		return err
	}
	v := f.Vault()
	if m.Secrets {
		if v, err = f.OpenVault(); err != nil {
			return command.Invalid(err)
		}
	}
	text, err := of(f, m, v)
	if err != nil {
		return command.Invalid(err)
	}
	_, err = io.WriteString(g.env.Stdout, text)
	return err
}
