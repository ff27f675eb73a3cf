package deploy

import (
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/cluster/settings"
)

// The names of the files in a host's Paths.Config.
const (
	agentFile  = "agent.yaml"
	caFile     = "ca.pem"
	certFile   = "cert.pem"
	keyFile    = "key.pem"
	gossipFile = "gossip.key"
	tokensFile = "tokens"
)

// settings returns the settings of a host's agent, after the same checks that the agent will make.
func (f *File) settings(h *Host) (*settings.Settings, error) {
	return load(f.values(h))
}

// load checks values like an agent that reads them from its file.
func load(values map[string][]string) (*settings.Settings, error) {
	return settings.Load(settings.Sources{
		Flags: map[string][]string{"config": {agentFile}}, Read: func(string) ([]byte, error) { return []byte(settings.Write(values)), nil },
		Getenv: func(string) string { return "" }, Hostname: "host", Processors: 1,
	})
}

// agentYAML returns the config file of a host's agent.
func (f *File) agentYAML(h *Host) string {
	return "# Written by gstorm deploy. Changes are overwritten.\n" + settings.Write(f.values(h))
}

// beginning are the settings that matter only before an agent belongs to a cluster. A running agent need not be restarted when
// they change.
var beginning = []string{"join", "bootstrap", "expect"}

// values returns the settings of a host's agent, by name.
func (f *File) values(h *Host) map[string][]string {
	values := f.own(h)
	if values["join"] != nil { // a Node, which knows its peers only by address
		return values
	}
	first := slices.Index(f.Hosts, h)
	switch {
	case len(f.Hosts) >= f.Voters && first < f.Voters:
		values["expect"] = []string{strconv.Itoa(f.Voters)}
	case len(f.Hosts) < f.Voters && first == 0:
		values["bootstrap"] = []string{"true"}
	}
	if len(f.Hosts) > 1 {
		for _, other := range f.Hosts {
			if s, err := load(f.own(other)); err == nil { // otherwise the error is reported for the other host
				address := s.Gossip
				if s.AdvertiseGossip != "" {
					address = s.AdvertiseGossip
				}
				values["join"] = append(values["join"], address)
			}
		}
	}
	return values
}

// own returns the settings that do not depend on other hosts.
func (f *File) own(h *Host) map[string][]string {
	values := maps.Clone(h.agent)
	values["data"] = []string{h.Paths.Data}
	values["cluster"] = []string{f.Name}
	values["name"] = []string{h.Name}
	values["voters"] = []string{strconv.Itoa(f.Voters)}
	if values["bind"] == nil {
		values["bind"] = []string{net.JoinHostPort(h.IP, settings.BindPort)}
	}
	if host, _, err := net.SplitHostPort(values["bind"][0]); err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		if values["advertise"] == nil {
			values["advertise"] = []string{h.IP}
		}
	}
	for name, file := range f.Security.files() {
		values[name] = []string{h.Paths.Config + "/" + file}
	}
	return values
}

// files returns the settings that name files which gstorm makes, with the names of these files.
func (s *Security) files() map[string]string {
	files := map[string]string{}
	if s.TLS {
		files["ca"], files["cert"], files["key"] = caFile, certFile, keyFile
	}
	if s.GossipKey {
		files["gossip-key"] = gossipFile
	}
	if !s.NoTokens {
		files["tokens"] = tokensFile
	}
	return files
}

// Addresses returns the addresses at which people and programs reach the agents, HOST:PORT.
func (f *File) Addresses() (list []string) {
	for _, h := range f.Hosts {
		if s, err := f.settings(h); err == nil { // the settings were checked
			list = append(list, s.Advertise)
		}
	}
	return list
}
