package deploy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/cluster/settings"
)

// Node is all that a machine needs to set itself up as a member of a cluster, except for addresses.
type Node struct {
	Cluster   string              `json:"cluster"`
	Voters    int                 `json:"voters"`
	Votes     bool                `json:"votes"`    // it is one of the machines that form the cluster
	Settings  map[string][]string `json:"settings"` // of its agent
	Languages []string            `json:"languages"`
	Packages  []string            `json:"packages"` // of its distribution
	Files     map[string][]byte   `json:"files"`    // keys and certificates, as Vault.Shared returns them
}

// DefaultPaths returns where gstorm's files are on a machine unless a file says otherwise.
func DefaultPaths() Paths {
	return Paths{Binary: "/usr/local/bin/gstorm", Config: "/etc/gstorm", Data: "/var/lib/gstorm"}
}

// languagePackages has the packages of each language for apt and for dnf. Gems often have to be compiled.
var languagePackages = map[string][2]string{
	"ruby":       {"ruby ruby-bundler ruby-dev gcc make", "ruby rubygem-bundler ruby-devel gcc make"},
	"python":     {"python3 python3-venv", "python3 python3-pip"},
	"javascript": {"nodejs npm", "nodejs npm"},
}

// file returns the node as the only host of a file.
func (n *Node) file(name, ip string, join []string) (*File, *Host) {
	h := &Host{Name: name, Address: ip, IP: ip, Paths: DefaultPaths(), Service: Auto, agent: map[string][]string{}}
	maps.Copy(h.agent, n.Settings)
	h.agent["bind"], h.agent["join"] = []string{":" + settings.BindPort}, join
	if n.Votes {
		h.agent["expect"] = []string{strconv.Itoa(n.Voters)}
	}
	return &File{Name: n.Cluster, Voters: n.Voters, Hosts: []*Host{h}, Security: Security{TLS: true, GossipKey: true}}, h
}

// Apply sets up this machine, which must have gstorm at its default path. It installs the missing packages, writes the files that differ, and starts
// or restarts the agent if necessary. name and ip are the agent's, and join has the IP addresses of voters. The caller must be root.
func (n *Node) Apply(ctx context.Context, name, ip string, join []string) (err error) {
	f, h := n.file(name, ip, join)
	d, m := &Deployment{File: f, Shell: ownShell{}}, &machine{Host: h}
	if err := d.look(ctx, m); err != nil {
		return err
	}
	apt, dnf := slices.Clone(n.Packages), slices.Clone(n.Packages)
	for _, language := range n.Languages {
		apt, dnf = append(apt, languagePackages[language][0]), append(dnf, languagePackages[language][1])
	}
	if _, err := d.run(ctx, m, map[string]string{"apt": strings.Join(apt, " "), "dnf": strings.Join(dnf, " ")}, nil, "packages"); err != nil {
		return fmt.Errorf("installing packages: %w", err)
	}
	if m.binary, err = ReadBinary(h.Paths.Binary); err != nil {
		return err
	}
	if m.wanted, err = f.Want(h, m.place, m.binary, n.Files); err != nil {
		return err
	}
	if m.steps, err = Plan(h, &m.facts, m.wanted); err != nil {
		return err
	}
	if err := d.install(ctx, m); err != nil || !m.steps.Start && !m.steps.Restart {
		return err
	}
	return d.start(ctx, m)
}

// Shared returns the files of agents that all have one certificate, by their names on a machine. The certificate is created if necessary,
// and stored under hosts/NAME.
func (v *Vault) Shared(name string) (map[string][]byte, error) {
	if err := v.certificate(name, nil); err != nil {
		return nil, fmt.Errorf("the certificate of the machines: %w", err)
	}
	return v.Files(name)
}

// ownShell is a Shell for this machine.
type ownShell struct{}

// Run implements Shell.
func (ownShell) Run(ctx context.Context, _ *Host, c Command) (string, error) {
	line, input := c.Line()
	var printed, said bytes.Buffer
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = input, &printed, &said
	err := cmd.Run()
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		return "", &FailedError{Status: exit.Error(), Said: said.String()}
	}
	return printed.String(), err
}
