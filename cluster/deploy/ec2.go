package deploy

import (
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
)

// EC2 describes the machines of a cluster that gstorm creates on Amazon EC2.
type EC2 struct {
	Region          string // "": that of the AWS profile or environment
	Voters, Workers Group
	Subnets         []string // IDs; nil: the default subnets
	Private         bool     // the machines get no public address
	Allow           []string // CIDR blocks that reach ssh and the API; nil: the caller's address
	Policies        []string // ARNs of further IAM policies of the machines
	State           string   // the URL of the cluster's checkpoints, or ""

	// Notes say what was ignored or replaced in a file of storm-deploy.
	Notes gstorm.Problems

	lines map[string]gstorm.Position
}

// Group describes machines of one kind.
type Group struct {
	Count, Max int    // the least and the most machines; both 0: there is no such group
	Type       string // instance type
	Image      string // ID of an AMI; "": the default
	Spot       bool
	Price      string        // the most that a spot instance may cost, in dollars per hour; "": the on-demand price
	Disk       int           // size of the root volume in GiB
	Idle       time.Duration // how long a machine above Count may be without workers
	Node       Node          // without Files
}

// At returns the position of a key below ec2, such as "workers.type", or of "state". For a key that is not set, it returns that of its parent.
func (e *EC2) At(key string) gstorm.Position {
	for {
		if at, set := e.lines[key]; set || key == "" {
			return at
		}
		key = key[:max(0, strings.LastIndex(key, "."))]
	}
}

var (
	regionName   = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+)+-\d+$`)
	instanceType = regexp.MustCompile(`^[a-z0-9-]+\.[a-z0-9-]+$`)
	imageID      = regexp.MustCompile(`^ami-[0-9a-f]+$`)
	subnetID     = regexp.MustCompile(`^subnet-[0-9a-f]+$`)
	policyARN    = regexp.MustCompile(`^arn:[a-z-]+:iam::[a-z0-9]*:policy/\S+$`)
	packageName  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9+._-]*$`)
	stateURL     = regexp.MustCompile(`^s3://[a-z0-9][a-z0-9.-]+(/[^*?$]*)?$`) // the excluded characters have a meaning in IAM policies
)

// mostMachines bounds a group, so that a typing error does not cost much.
const mostMachines = 200

// ec2 reads the keys of a file that has the key ec2. agent has the settings of all agents.
func (r *reader) ec2(root map[string]*value, agent map[string][]string) {
	f := r.file
	for _, key := range []string{"hosts", "ssh", "paths", "service", "run-as", "voters"} {
		if root[key] != nil {
			r.wrong.addf(root[key].at, "%s is for machines that exist already: remove it, or remove ec2", key)
		}
	}
	if s := f.Security; !s.TLS || !s.GossipKey || s.NoTokens {
		r.wrong.addf(root["security"].at, "a cluster on EC2 needs tls, gossip-key and tokens")
	}
	e := &EC2{lines: map[string]gstorm.Position{"": root["ec2"].at}}
	f.EC2 = e
	keys := root["ec2"].keys(&r.wrong, "ec2", "region", "voters", "workers", "subnets", "private", "allow", "policies")
	e.note("", keys)
	e.note("", map[string]*value{"state": root["state"], "binary": root["binary"]})
	e.Region = r.matching(keys["region"], "region", regionName, "us-east-1")
	e.State = r.matching(root["state"], "state", stateURL, "s3://bucket/prefix, without * ? $")
	e.Subnets = r.allMatching(keys["subnets"], "subnets", subnetID, "subnet-0123456789abcdef0")
	e.Policies = r.allMatching(keys["policies"], "policies", policyARN, "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
	e.Allow = r.blocks(keys["allow"])
	if e.Private = keys["private"].truth(&r.wrong, "private", false); e.Private && e.Allow == nil {
		r.wrong.addf(keys["private"].at, "private needs allow: the addresses from which you reach the subnets, as in allow: [10.8.0.0/16]")
	}

	all := Node{Cluster: f.Name, Settings: agent, Languages: r.languages(root["install"]), Packages: r.allMatching(root["packages"], "packages", packageName, "libpq-dev")}
	e.Voters = r.group(keys["voters"], "voters", all, "count", "type", "image", "disk", "agent")
	if keys["voters"] == nil {
		r.wrong.addf(e.At(""), "ec2 has no voters: add voters: {count: 3, type: t3.small}")
	} else if f.Voters = e.Voters.Count; f.Voters != 3 && f.Voters != 5 {
		r.wrong.addf(e.At("voters.count"), "the count of voters is %d: expected 3 or 5", f.Voters)
	}
	e.Voters.Node.Voters, e.Voters.Node.Votes = f.Voters, true
	if keys["workers"] != nil {
		e.Workers = r.group(keys["workers"], "workers", all, "count", "max", "type", "image", "disk", "spot", "idle", "agent")
		e.Workers.Node.Voters = f.Voters
		e.Workers.Node.Settings["tags"] = append(slices.Clone(e.Workers.Node.Settings["tags"]), api.NoVote)
	}
	if e.Workers.Max > 0 && keys["voters"].child("agent").child("slots") == nil {
		e.Voters.Node.Settings["slots"] = []string{"0"}
	}
}

// note records the positions of keys.
func (e *EC2) note(prefix string, keys map[string]*value) {
	for key, v := range keys {
		if v != nil {
			e.lines[prefix+key] = v.at
		}
	}
}

func (r *reader) group(v *value, name string, node Node, known ...string) Group {
	keys := v.keys(&r.wrong, name, known...)
	r.file.EC2.note(name+".", keys)
	g := Group{
		Count: keys["count"].number(&r.wrong, "count", 0, mostMachines, map[string]int{"voters": 3, "workers": 1}[name]),
		Type:  r.matching(keys["type"], "type", instanceType, "c7g.xlarge"),
		Image: r.matching(keys["image"], "image", imageID, "ami-0123456789abcdef0"),
		Disk:  keys["disk"].number(&r.wrong, "disk", 8, 16384, 30),
		Node:  node,
	}
	g.Max = keys["max"].number(&r.wrong, "max", g.Count, mostMachines, g.Count)
	if v != nil && v.entries != nil && keys["type"] == nil {
		r.wrong.addf(v.at, "%s has no type: add an instance type, as in type: t3.small", name)
	}
	switch spot := keys["spot"].string(&r.wrong, "spot", "false"); spot {
	case "true", "false":
		g.Spot = spot == "true"
	default:
		price, err := strconv.ParseFloat(spot, 64)
		if err != nil || !(price > 0.001 && price < 1000) { // EC2 rejects lower prices
			r.wrong.addf(keys["spot"].at, "spot is %q: expected true, or the highest price in dollars per hour, as in spot: 0.10", spot)
		}
		g.Spot, g.Price = true, strconv.FormatFloat(price, 'f', -1, 64)
	}
	idle := keys["idle"].string(&r.wrong, "idle", "10m")
	var err error
	if g.Idle, err = time.ParseDuration(idle); err != nil || g.Idle <= 0 {
		r.wrong.addf(keys["idle"].at, "idle is %q: expected a time such as 10m", idle)
	}
	g.Node.Settings = r.agent(keys["agent"], node.Settings, "agent")
	return g
}

// checkEC2 finds what is wrong with the settings of each group's agents.
func (r *reader) checkEC2() {
	e := r.file.EC2
	for _, name := range []string{"voters", "workers"} {
		node := &e.Voters.Node
		if name == "workers" {
			node = &e.Workers.Node
		}
		if node.Settings == nil {
			continue
		}
		for _, setting := range []string{"bind", "gossip", "advertise", "advertise-gossip", "ca", "cert", "key", "peer-name", "gossip-key", "tokens"} {
			if node.Settings[setting] != nil {
				r.wrong.addf(e.At(name+".agent"), "the agents of the %s can't have %s: gstorm sets addresses and keys on EC2", name, setting)
			}
		}
		f, h := node.file("i-0", "10.0.0.1", []string{"10.0.0.2"})
		if _, err := f.settings(h); err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				r.wrong.addf(e.At(name+".agent"), "the agents of the %s: %s", name, line)
			}
		}
	}
}

// matching returns a scalar that has the form of the example, or "" if v is nil.
func (r *reader) matching(v *value, what string, form *regexp.Regexp, example string) string {
	text := v.string(&r.wrong, what, "")
	if v != nil && v.scalar && !form.MatchString(text) {
		r.wrong.addf(v.at, "%s is %q: expected something like %s", what, text, example)
	}
	return text
}

// allMatching is matching for a list. The result is sorted, and has each item once.
func (r *reader) allMatching(v *value, what string, form *regexp.Regexp, example string) []string {
	all := v.list(&r.wrong, what)
	for _, text := range all {
		if !form.MatchString(text) {
			r.wrong.addf(v.at, "%s has %q: expected something like %s", what, text, example)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// blocks returns IPv4 addresses and CIDR blocks in the form in which EC2 stores them.
func (r *reader) blocks(v *value) (all []string) {
	for _, text := range v.list(&r.wrong, "allow") {
		whole := text
		if !strings.Contains(text, "/") {
			whole += "/32"
		}
		block, err := netip.ParsePrefix(whole)
		if err != nil || !block.Addr().Is4() {
			r.wrong.addf(v.at, "allow has %q: expected an IPv4 address or a block such as 198.51.100.0/24", text)
		}
		all = append(all, block.Masked().String())
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func (r *reader) languages(v *value) []string {
	known := slices.Sorted(maps.Keys(languagePackages))
	var all []string
	for _, name := range v.list(&r.wrong, "install") {
		if name == "node" || name == "nodejs" {
			name = "javascript"
		}
		if !slices.Contains(known, name) {
			r.wrong.addf(v.at, "install has %q: expected some of %s; name other software by packages: [NAME]", name, strings.Join(known, ", "))
		}
		all = append(all, name)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}
