package deploy

import (
	"cmp"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/settings"
	"github.com/gstorm/gstorm/internal/value/hcltext"
)

//go:embed templates/kubernetes.yaml templates/nomad.hcl
var manifests embed.FS

// Manifest has the parameters of a manifest that are not in the file.
type Manifest struct {
	Replicas  int    // number of agents; 0: as many as there are hosts, or voters
	Image     string // the image with gstorm and the dependencies of components
	Namespace string // for Kubernetes
	Storage   string // size of each agent's storage, in the format of Kubernetes
	Driver    string // for Nomad: raw_exec or docker
	Secrets   bool   // include the keys; otherwise the manifest only says where the agents get them
}

// The folders of an agent in a container.
const (
	containerData   = "/var/lib/gstorm"
	containerConfig = "/etc/gstorm"
)

// imageUser is the user id and group id of agents in the image that docs/operate/deploy.md describes.
const imageUser = 10001

// defaultMemory is the memory of an agent in MB, unless the file sets it.
const defaultMemory = 1024

const nomadTemplate = "nomad.hcl"

// secret is a file with a key in a manifest.
type secret struct{ Name, Text, Base64 string }

// rendered is the input of the templates.
type rendered struct {
	Manifest
	Name     string // name of all resources
	Cluster  string
	Args     []string
	Secrets  []secret
	With     bool // the secrets have their content
	Paths    Paths
	Port     int // port for requests; gossip uses the next one
	Gossip   int
	Variable string // for Nomad: the variable with the keys
	User     int
	Hosts    string // their IP addresses; "": the file has none
	Bucket   bool   // the agents store state in a bucket
	Scheme   string // for requests, in the spelling of Kubernetes
	CPU      int    // thousandths of a core, or MHz for Nomad, where a core counts as 1 GHz
	Memory   int    // MB
	Offers   bool   // the file sets Memory, so the scheduler counts it
}

// resource returns the name of all resources of the cluster.
func (f *File) resource() string {
	if f.Name == identity.DefaultCluster {
		return f.Name
	}
	return identity.DefaultCluster + "-" + f.Name
}

// Kubernetes returns a manifest of the cluster: a stateful set with its services, claims and keys. If m.Secrets is set, the vault
// makes a certificate for the names of the pods. Otherwise v may be nil.
func (f *File) Kubernetes(m Manifest, v *Vault) (string, error) {
	name := f.resource()
	domain := name + "." + m.Namespace + ".svc"
	values := f.common(containerConfig)
	values["name"] = []string{"$(POD_NAME)"}
	values["data"] = []string{containerData}
	values["bind"] = []string{":" + settings.BindPort} // kubectl port-forward and exec use the pod's 127.0.0.1
	values["gossip"] = []string{"$(POD_IP)"}           // without a port, because it may be an IPv6 address
	values["advertise"] = []string{"$(POD_NAME)." + domain + ":" + settings.BindPort}
	values["join"] = []string{domain}
	if err := f.first(values, &m); err != nil {
		return "", err
	}
	names := []string{name, "*." + name, domain, "*." + domain, domain + ".cluster.local", "*." + domain + ".cluster.local", "localhost", "127.0.0.1"}
	return f.render("kubernetes.yaml", values, m, v, "kubernetes", names, map[string]string{"$(POD_NAME)": "pod-0", "$(POD_IP)": "10.0.0.1"})
}

// Nomad returns a job for the cluster, with at most one agent on each client. If the file has hosts, the agents run on these. Otherwise they run on any
// clients, and find each other by Nomad's service discovery. v is used as for Kubernetes.
func (f *File) Nomad(m Manifest, v *Vault) (string, error) {
	if len(f.Hosts) > 0 && m.Replicas > len(f.Hosts) {
		return "", fmt.Errorf("there are %d replicas, but %s lists %d hosts, and each has at most one agent: remove hosts, and Nomad chooses the clients", m.Replicas, f.Path, len(f.Hosts))
	}
	values := f.common("${NOMAD_SECRETS_DIR}")
	values["name"] = []string{"${node.unique.name}"}
	values["data"] = []string{containerData}
	if m.Driver == "raw_exec" {
		values["data"] = []string{f.clientPaths().Data}
	}
	values["bind"] = []string{"${NOMAD_IP_api}"}
	var names []string
	for _, h := range f.Hosts {
		values["join"] = append(values["join"], h.IP)
		for _, name := range []string{h.Name, h.Address, h.IP} {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	if len(f.Hosts) == 0 {
		names = []string{f.resource()} // the addresses are not known yet, so commands need --agent-name
	}
	if err := f.first(values, &m); err != nil {
		return "", err
	}
	return f.render(nomadTemplate, values, m, v, "nomad", names,
		map[string]string{"${node.unique.name}": "node", "${NOMAD_IP_api}": "10.0.0.1", "${NOMAD_SECRETS_DIR}": "/secrets"})
}

// NomadMemory returns the MB of memory to which the job of Nomad limits each agent, with its workers and their components. The result has no meaning
// if Nomad fails.
func (f *File) NomadMemory() int {
	s, err := load(map[string][]string{"dev": {"true"}, "memory": f.agent["memory"]})
	if err != nil {
		return defaultMemory
	}
	return cmp.Or(int(s.Memory), defaultMemory)
}

// clientPaths returns the paths on Nomad's clients, which are the same on all of them.
func (f *File) clientPaths() Paths {
	if len(f.Hosts) > 0 {
		return f.Hosts[0].Paths
	}
	return f.paths
}

// nomadArguments returns settings as the content of strings in a task's config. Those that the file has are plain text, whereas the others refer to
// Nomad's variables. memory and bootstrap are left out, because the job sets them when an agent starts.
func (f *File) nomadArguments(values map[string][]string) []string {
	values = maps.Clone(values)
	delete(values, "memory")
	delete(values, "bootstrap")
	for name, list := range values {
		if slices.Equal(list, f.agent[name]) && name != "bind" {
			values[name] = []string{hcltext.Config(strings.Join(list, ","))}
		}
	}
	return arguments(values)
}

// common returns the settings that all agents share.
func (f *File) common(folder string) map[string][]string {
	values := maps.Clone(f.agent)
	values["cluster"] = []string{f.Name}
	values["voters"] = []string{strconv.Itoa(f.Voters)}
	for name, file := range f.Security.files() {
		values[name] = []string{folder + "/" + file}
	}
	return values
}

// first sets how the cluster is started, and with how many agents.
func (f *File) first(values map[string][]string, m *Manifest) error {
	if m.Replicas == 0 {
		m.Replicas = len(f.Hosts)
	}
	if m.Replicas == 0 {
		m.Replicas = f.Voters
	}
	switch {
	case m.Replicas == 1:
		values["bootstrap"] = []string{"true"}
	case m.Replicas < f.Voters:
		return fmt.Errorf("%d agents can't start a cluster with %d voters, because all of them have the same settings: use 1 agent, or at least %[2]d", m.Replicas, f.Voters)
	default:
		values["expect"] = []string{strconv.Itoa(f.Voters)}
	}
	return nil
}

func (f *File) render(name string, values map[string][]string, m Manifest, v *Vault, folder string, names []string, runtime map[string]string) (string, error) {
	s, err := tryOut(values, runtime)
	if err != nil {
		return "", fmt.Errorf("the agents of %s: %w", f.Path, err)
	}
	r := rendered{
		Manifest: m, Name: f.resource(), Cluster: f.Name, Args: arguments(values), With: m.Secrets, Variable: "nomad/jobs/" + f.resource(),
		User: imageUser, Scheme: "HTTP", CPU: cmp.Or(int(10*s.CPU), 1000), Memory: cmp.Or(int(s.Memory), defaultMemory), Hosts: strings.Join(values["join"], ","),
		Paths: Paths{Binary: f.clientPaths().Binary, Config: containerConfig, Data: values["data"][0]}, Bucket: len(values["state"]) > 0, Offers: s.Memory > 0,
	}
	functions := template.FuncMap{"quote": quoted}
	if name == nomadTemplate {
		r.Args = f.nomadArguments(values)
		functions = template.FuncMap{"quote": hcltext.Quote, "config": hcltext.Config, "literal": hcltext.Template, "key": strings.NewReplacer(".", "_", "-", "_").Replace}
	}
	r.Port, _ = strconv.Atoi(settings.BindPort)
	r.Gossip = r.Port + 1
	if f.Security.TLS {
		r.Scheme = "HTTPS"
	}
	files := map[string][]byte{}
	for _, file := range f.Security.files() {
		files[file] = nil
	}
	if m.Secrets {
		if f.Security.TLS {
			if err := v.certificate(folder, names); err != nil {
				return "", err
			}
		}
		if files, err = v.Files(folder); err != nil {
			return "", err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		r.Secrets = append(r.Secrets, secret{name, string(files[name]), base64.StdEncoding.EncodeToString(files[name])})
	}
	text, err := manifests.ReadFile("templates/" + name)
	if err != nil {
		return "", err
	}
	t, err := template.New(name).Funcs(functions).Parse(string(text))
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, r)
	return b.String(), err
}

// tryOut checks settings like an agent. Placeholders for values that are only known at run time are replaced by examples.
func tryOut(values map[string][]string, runtime map[string]string) (*settings.Settings, error) {
	var pairs []string
	for from, to := range runtime {
		pairs = append(pairs, from, to)
	}
	replace := strings.NewReplacer(pairs...)
	tried := map[string][]string{}
	for name, list := range values {
		for _, v := range list {
			tried[name] = append(tried[name], replace.Replace(v))
		}
	}
	s, err := load(tried)
	if err == nil {
		if _, port, _ := net.SplitHostPort(s.Bind); port != settings.BindPort {
			err = fmt.Errorf("the port of bind is %s, but a manifest needs %s", port, settings.BindPort)
		}
	}
	return s, err
}

// arguments returns settings as flags, in the order of the table.
func arguments(values map[string][]string) (args []string) {
	for _, s := range settings.Table() {
		if given := values[s.Name]; len(given) > 0 {
			args = append(args, s.Flag()+"="+strings.Join(given, ","))
		}
	}
	return args
}

// quoted returns a text in double quotes that YAML can read.
func quoted(text string) (string, error) {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(text)
	return strings.TrimSuffix(b.String(), "\n"), err
}
