package settings

import (
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/identity"
)

// nodeName matches valid names of agents. They are short because they are part of the gossip.
var nodeName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,100}$`)

// told returns the name of a setting for messages, with the place where it was set.
func (s *Settings) told(name string) string {
	if at := s.from[name]; at != "" {
		return strings.TrimSuffix(said(name), ")") + "; from " + at + ")"
	}
	return said(name)
}

// check finds everything that is wrong with complete settings.
func (s *Settings) check(wrong *problems) {
	s.checkAddresses(wrong)
	s.checkCluster(wrong)
	s.checkNode(wrong)
	s.checkSecurity(wrong)
	s.checkLogin(wrong)
}

func (s *Settings) checkAddresses(wrong *problems) {
	for _, name := range []string{"bind", "gossip"} {
		address := *find(name).at(s).(*string)
		if host, _, _ := net.SplitHostPort(address); host != "" && net.ParseIP(host) == nil {
			wrong.addf("%s is %s: expected an IP address of this machine, or :PORT for all its addresses", s.told(name), address)
		}
	}
	if s.Bind == s.Gossip && !strings.HasSuffix(s.Bind, ":0") {
		wrong.addf("%s and %s are both %s: they need different ports", s.told("bind"), s.told("gossip"), s.Bind)
	}
	if anywhere(s.Advertise) {
		wrong.addf("%s is %s, all addresses of the machine: set %s to the one at which others reach it", s.told("bind"), s.Bind, said("advertise"))
	}
	if host, _, _ := net.SplitHostPort(s.AdvertiseGossip); s.AdvertiseGossip != "" && (net.ParseIP(host) == nil || anywhere(s.AdvertiseGossip)) {
		wrong.addf("%s is %s: expected one IP address", s.told("advertise-gossip"), s.AdvertiseGossip)
	}
	if anywhere(s.Gossip) && s.AdvertiseGossip == "" && !anywhere(s.Advertise) {
		wrong.addf("%s is %s, all addresses of the machine: set %s to the IP at which others reach it", s.told("gossip"), s.Gossip, said("advertise-gossip"))
	}
	if _, _, err := net.SplitHostPort(s.Thrift); s.Thrift != "" && err != nil {
		wrong.addf("%s is %q: expected IP:PORT, or :PORT for all addresses of the machine", s.told("drpc-thrift"), s.Thrift)
	}
	for _, other := range s.Join {
		if strings.HasPrefix(other, ":") {
			wrong.addf("%s has %s, which has no host", s.told("join"), other)
		}
	}
}

// anywhere reports whether an address means all addresses of a machine.
func anywhere(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return address != "" && (host == "" || net.ParseIP(host).IsUnspecified())
}

func (s *Settings) checkCluster(wrong *problems) {
	if s.Dev {
		alone := func(said bool, name string) {
			if said {
				wrong.addf("%s can't be combined with %s, because it starts a cluster of one agent: remove one of them", s.told("dev"), s.told(name))
			}
		}
		alone(s.Join != nil, "join")
		alone(s.Bootstrap, "bootstrap")
		alone(s.Expect != 0, "expect")
		if s.Open() {
			wrong.addf("%s needs loopback addresses, but %s is %s and %s is %s: remove %s, or these addresses", s.told("dev"), said("bind"), s.Bind, said("gossip"), s.Gossip, find("dev").Flag())
		}
	} else if s.Data == "" {
		wrong.addf("%s is missing: name the directory for the agent's data, or use %s to try things out", said("data"), said("dev"))
	}
	if s.Bootstrap && s.Expect != 0 {
		wrong.addf("%s and %s can't be combined: the first starts a cluster with one agent, the second with several. Remove one of them", s.told("bootstrap"), s.told("expect"))
	}
	if s.Voters != 3 && s.Voters != 5 {
		wrong.addf("%s is %d: expected 3 or 5", s.told("voters"), s.Voters)
	}
	switch {
	case s.Expect == 0:
	case s.Expect < 0 || s.Expect%2 == 0:
		wrong.addf("%s is %d: expected an odd number, because an even number survives no more failures than the odd one below it", s.told("expect"), s.Expect)
	case s.Expect < s.Voters:
		wrong.addf("%s is %d, less than %s, %d: expect at least as many agents as vote, or start with one agent by %s", s.told("expect"), s.Expect, said("voters"), s.Voters, said("bootstrap"))
	}
	if err := identity.CheckCluster(s.Cluster); err != nil {
		wrong.addf("%s: %v", s.told("cluster"), err)
	}
}

func (s *Settings) checkNode(wrong *problems) {
	if !nodeName.MatchString(s.Name) {
		wrong.addf("%s is %q: expected letters, digits and . _ -, at most 100", s.told("name"), s.Name)
	}
	if s.Slots < 0 || s.Slots > 10_000 {
		wrong.addf("%s is %d: expected a number from 0 to 10000", s.told("slots"), s.Slots)
	}
	for _, name := range []string{"cpu", "memory"} {
		if amount := *find(name).at(s).(*float64); amount < 0 {
			wrong.addf("%s is %g: expected a number of at least 0", s.told(name), amount)
		}
	}
	for _, name := range []string{"keep-logs", "keep-ended", "keep-savepoints", "reap"} {
		if d := *find(name).at(s).(*time.Duration); d < time.Minute {
			wrong.addf("%s is %v: expected at least a minute", s.told(name), d)
		}
	}
	if s.StopWithin < 0 {
		wrong.addf("%s is %v: expected 0 or more", s.told("stop-within"), s.StopWithin)
	}
	if u, err := url.Parse(s.OTLP); s.OTLP != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "") {
		wrong.addf("%s is %q: expected the URL of a collector, such as http://127.0.0.1:4318", s.told("otlp"), s.OTLP)
	}
	if u, err := url.Parse(s.State); s.State != "" && (err != nil || !strings.HasPrefix(s.State, "s3://") || u.Host == "") {
		wrong.addf("%s is %q: expected s3://BUCKET/PREFIX", s.told("state"), s.State)
	}
	if s.KeepLogsMB < 1 {
		wrong.addf("%s is %d: expected a number above 0", s.told("keep-logs-mb"), s.KeepLogsMB)
	}
	if s.MostEnded < 1 || s.MostEnded > 1000 { // each voter has them in memory
		wrong.addf("%s is %d: expected a number from 1 to 1000", s.told("most-ended"), s.MostEnded)
	}
	choose := func(name, value string, of ...string) {
		if !slices.Contains(of, value) {
			wrong.addf("%s is %q: expected one of %s", s.told(name), value, strings.Join(of, ", "))
		}
	}
	choose("on-stop", s.OnStop, "auto", "keep", "hand-over")
	choose("log-level", s.LogLevel, "debug", "info", "warn", "error")
	choose("log-format", s.LogFormat, "text", "json")
}

// checkSecurity rejects a public address without certificates, gossip key or tokens unless insecure is set.
func (s *Settings) checkSecurity(wrong *problems) {
	some := s.CA + s.Cert + s.Key
	for _, name := range []string{"ca", "cert", "key"} {
		if file := *find(name).at(s).(*string); some != "" && file == "" {
			wrong.addf("%s is missing: ca, cert and key go together (gstorm tls makes them)", said(name))
		}
	}
	if !s.Open() || s.Insecure {
		return
	}
	name, address := "bind", s.Bind
	if loopback(address) {
		name, address = "gossip", s.Gossip
	}
	need := func(there, what, names, maker string) {
		if there == "" {
			wrong.addf("%s is %s, which other machines can reach, so the agent needs %s: set %s (%s), or allow everybody everything by %s",
				s.told(name), address, what, names, maker, said("insecure"))
		}
	}
	need(some, "certificates", said("ca")+", "+said("cert")+" and "+said("key"), "made by gstorm tls")
	need(s.GossipKey, "a key for the gossip", said("gossip-key"), "made by gstorm keygen")
	need(s.Tokens, "tokens for users", said("tokens"), "made by gstorm token new")
}
