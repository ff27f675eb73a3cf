package deploy

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/dependencies"
	"github.com/gstorm/gstorm/cluster/deploy"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/deploy/workload"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/service/bucket"
)

// runFlags are the flags of render k8s FILE and render nomad FILE that the rendered gstorm run gets too.
func runFlags() []cli.Flag {
	return append(slices.DeleteFunc(source.Flags(), func(f cli.Flag) bool { return f.Names()[0] == "env" }),
		&cli.StringFlag{Name: "env", Aliases: []string{"e"}, Value: "cluster", Usage: "tell the file that it will run in `ENV`"},
		&cli.StringFlag{Name: "from-savepoint", Usage: "start the new prefix of --state from the savepoint at `URL`"},
		source.AcceptLossFlag(), source.ResnapshotFlag())
}

// topologyFlags are the flags of render k8s and render nomad that need FILE.
func topologyFlags() []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "state", Usage: "keep the state of FILE's topology at `s3://BUCKET/PREFIX`"},
		&cli.StringFlag{Name: "cpu", Value: "1", Usage: "request `CORES` for each pod or allocation of the topology: 2, 500m"},
		&cli.StringFlag{Name: "memory", Value: "1Gi", Usage: "request `SIZE` of memory for each pod or allocation of the topology, which is also its limit"},
		&cli.StringFlag{Name: "base", Value: "debian:stable-slim", Usage: "build the topology's image on `IMAGE`, which must have apt-get; an interpreter that it has is used"},
		&cli.StringSliceFlag{Name: "package", Usage: "install the Debian package `NAME` in the topology's image, repeatable"},
		&cli.StringSliceFlag{Name: "volume", Usage: "mount a PersistentVolumeClaim, or a host volume of Nomad, in the topology's container: `DIR=NAME`, repeatable; DIR alone says that your values of the chart mount it"},
		&cli.PathFlag{Name: "binary", Usage: "put the gstorm for Linux in `FILE` into the topology's image or archive", DefaultText: "this program"},
		&cli.PathFlag{Name: "root", Usage: "put the files of `DIR` into the image or archive; it must contain the topology's file", DefaultText: "the file's directory"},
	}, slices.Concat(runFlags(), source.StateFlags())...)
}

var (
	cores       = regexp.MustCompile(`^([1-9][0-9]*m|[0-9]*\.?[0-9]+)$`)
	memory      = regexp.MustCompile(`^[1-9][0-9]*(\.[0-9]+)?[MGT]i?$`)
	imageName   = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._/:@-]*$`)
	volumeName  = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]*$`)
	packageName = regexp.MustCompile(`^[a-z0-9][a-zA-Z0-9+.:=~-]+$`)
)

func checkTopologyFlags(c *cli.Context) error {
	for _, name := range []string{"file", "storage"} {
		if c.IsSet(name) {
			return command.Usagef(c, "--%s is for a cluster of agents, and can't be used with a topology's FILE", name)
		}
	}
	if i := slices.IndexFunc(c.StringSlice("package"), func(name string) bool { return !packageName.MatchString(name) }); i >= 0 {
		return command.Usagef(c, "--package is %q: the name of one Debian package is expected", c.StringSlice("package")[i])
	}
	for _, name := range []string{"image", "base"} {
		if !imageName.MatchString(c.String(name)) && c.IsSet(name) {
			return command.Usagef(c, "--%s is %q, which is not the name of an image", name, c.String(name))
		}
	}
	switch state := c.String("state"); {
	case !bucket.IsURL(state) || strings.HasPrefix(state+"/", "s3:///"):
		return command.Usagef(c, "a topology on Kubernetes or Nomad needs --state s3://BUCKET/PREFIX, because it has no volume there")
	case c.IsSet("from-savepoint") && !bucket.IsURL(c.String("from-savepoint")):
		return command.Usagef(c, "--from-savepoint needs a URL that other machines can read: s3://BUCKET/PREFIX/savepoints/ID.savepoint")
	case !cores.MatchString(c.String("cpu")):
		return command.Usagef(c, "--cpu is %q: a number of cores like 2 or 500m is expected", c.String("cpu"))
	case !memory.MatchString(c.String("memory")):
		return command.Usagef(c, "--memory is %q: a size like 512Mi or 2Gi is expected", c.String("memory"))
	case c.Command.Name == "nomad":
		return checkDriverFlags(c)
	}
	return nil
}

// renderTopology is `gstorm deploy render k8s FILE` and `gstorm deploy render nomad FILE`.
func (g *group) renderTopology(c *cli.Context) (err error) {
	if err := checkTopologyFlags(c); err != nil {
		return err
	}
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	if err := refuseSecrets(c, s.Settings, s.Request.Args); err != nil {
		return err
	}
	volumes, err := volumesOf(c)
	if err != nil {
		return err
	}
	program, err := readProgram(c.Path("binary"))
	if err != nil {
		return command.Invalid(err)
	}
	s.Request.Static = true
	k, err := g.loader.Pack(c, s, source.Container)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, k.Close()) }()
	around := surroundings{packed: k, nomad: c.Command.Name == "nomad", onHost: c.String("driver") == "raw_exec", volumes: volumes}
	around.check(g.loader.Builtins)
	if len(around.problems.Errors()) > 0 {
		return around.problems
	}
	g.env.Complain(append(around.problems, literalSecrets(k.Topology, s.Settings)...))
	image, err := imageOf(c, k)
	if err != nil {
		return command.Invalid(err)
	}
	dockerfile, err := image.Dockerfile()
	if err != nil {
		return err
	}
	d := &workload.Deployment{
		Name: workload.NameOf(k.Topology.Name), State: c.String("state"), Args: runArguments(c, k), Replicas: c.Int("replicas"), CPU: c.String("cpu"), Memory: c.String("memory"),
		Ports: around.ports, Volumes: volumes,
	}
	if c.IsSet("namespace") {
		d.Namespace = c.String("namespace")
	}
	if d.Image = d.Name; c.IsSet("image") {
		d.Image = c.String("image")
	}
	if !strings.ContainsAny(path.Base(d.Image), ":@") { // Kubernetes only rolls out an image whose name has changed
		d.Image += fmt.Sprintf(":%.6x", sha256.Sum256(slices.Concat([]byte(dockerfile), k.Bundle, program)))
	}
	uses, _ := secrets.Check(k.Topology) // validation has reported the problems
	r := &rendering{Deployment: d, dir: filepath.Join(blob.DeployDir, d.Name), secrets: uses.Names, image: image, dockerfile: dockerfile, program: program, bundle: k.Bundle}
	if s.Request.EnvFilter {
		if r.environment, err = filteredVariables(k); err != nil {
			return err
		}
	}
	if c.Command.Name == "nomad" {
		return g.writeJob(r, c.String("artifacts"))
	}
	return g.writeManifest(r)
}

// rendering is a topology that is ready to be written for a platform.
type rendering struct {
	*workload.Deployment
	dir             string   // gets the files
	secrets         []string // the names of those that the topology uses
	environment     []string // the variables of --env-filter
	image           *workload.Image
	dockerfile      string
	program, bundle []byte
}

// buildContext returns the files from which the image is built, by name.
func (r *rendering) buildContext() map[string]string {
	return map[string]string{"Dockerfile": r.dockerfile, "app.tar.gz": string(r.bundle), "gstorm": string(r.program)}
}

// variables returns the shell words that set the variables which the topology needs. Each word begins with prefix.
func (r *rendering) variables(prefix string) string {
	words := prefix + "GSTORM_UI_TOKEN=$(openssl rand -hex 16)"
	for _, name := range r.secrets {
		words += " \\\n        " + prefix + secrets.Variable + name + "=..."
	}
	for _, name := range r.environment {
		words += " \\\n        " + prefix + name + "=..."
	}
	return words
}

// readProgram returns the content of a gstorm for Linux; of this one for "".
func readProgram(file string) ([]byte, error) {
	self, err := os.Executable()
	if file = cmp.Or(file, self); file == "" {
		return nil, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("--binary: %w", err)
	}
	if _, err := deploy.ReadBinary(file); err != nil {
		return nil, fmt.Errorf("%s is not a program for Linux: build gstorm with CGO_ENABLED=0 GOOS=linux go build ./cmd/gstorm, and name it by --binary", file)
	}
	return text, nil
}

func imageOf(c *cli.Context, k *source.Packed) (*workload.Image, error) {
	image := &workload.Image{Base: c.String("base"), Packages: c.StringSlice("package"), File: k.Source.File}
	if k.Root == "" && runtime.GOOS != "linux" {
		return nil, errors.New("a topology in Go can only be rendered on Linux, because the image gets the program that is compiled here")
	}
	// The file is loaded in the pod even if all its components are built in.
	image.Programs = []string{map[string]string{".py": "python3", ".rb": "ruby", ".js": "node", ".mjs": "node", ".cjs": "node", ".ts": "node", ".mts": "node"}[path.Ext(image.File)]}
	for _, launch := range k.Launches {
		image.Programs = append(image.Programs, launch.Command[:min(len(launch.Command), 1)]...)
	}
	if k.Root == "" {
		return image, nil
	}
	steps, err := dependencies.Find(k.Root, image.File)
	if err != nil {
		return nil, err
	}
	for _, step := range steps {
		image.Locks = append(image.Locks, step.Lock)
	}
	root, err := filepath.Abs(k.Root)
	if err != nil {
		return nil, err
	}
	image.Env, err = dependencies.Environment(root, image.File)
	for i, variable := range image.Env {
		image.Env[i] = strings.Replace(variable, "="+root, "="+workload.App, 1)
	}
	return image, err
}

// runArguments returns the arguments of gstorm run that select and configure the topology as the command line does.
func runArguments(c *cli.Context, k *source.Packed) (args []string) {
	for _, flag := range runFlags() {
		name := flag.Names()[0]
		values := []string{fmt.Sprint(c.Value(name))}
		if _, repeatable := flag.(*cli.StringSliceFlag); repeatable {
			values = c.StringSlice(name)
		} else if name == "filter" {
			values = []string{k.Source.Filter}
		}
		for _, value := range values {
			if c.IsSet(name) || name == "env" {
				args = append(args, "--"+name+"="+value)
			}
		}
	}
	if edits := k.Source.Settings[gstorm.StateEdits]; edits != nil { // they have stamps, so that a rollback to this version does not apply them again
		text, _ := json.Marshal(edits) // they are strings
		args = append(args, "--set="+gstorm.StateEdits+"="+string(text))
	}
	for _, setting := range []string{gstorm.RebuildSince, gstorm.RebuildAccept} {
		if value := k.Source.Settings[setting]; value != nil {
			text, _ := json.Marshal(value) // it has strings
			args = append(args, "--set="+setting+"="+string(text))
		}
	}
	if id := k.Source.Settings[gstorm.ResnapshotID]; id != nil { // otherwise each start of a pod would be a new request
		text, _ := json.Marshal(id) // it is a string
		args = append(args, "--set="+gstorm.ResnapshotID+"="+string(text))
	}
	if args = append(args, "./"+k.Source.File); len(k.Source.Arguments) > 0 {
		args = slices.Concat(args, []string{"--"}, k.Source.Arguments)
	}
	return args
}

func writeFiles(dir string, files map[string]string) error {
	files[".gitignore"] = "*\n"
	for name, text := range files {
		file, mode := filepath.Join(dir, filepath.FromSlash(name)), os.FileMode(0o644)
		if name == "gstorm" {
			mode = 0o755
		}
		// The image keeps the mode, and its user is not the owner, so the umask must not apply.
		if err := cmp.Or(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), mode), os.Chmod(file, mode)); err != nil {
			return err
		}
	}
	return nil
}

// writeManifest writes the files for Kubernetes, and prints the commands that deploy them.
func (g *group) writeManifest(r *rendering) error {
	files, err := r.Files()
	if err != nil {
		return err
	}
	maps.Copy(files, r.buildContext())
	if err := writeFiles(r.dir, files); err != nil {
		return err
	}
	kubectl := "kubectl"
	if r.Namespace != "" {
		kubectl += " -n " + r.Namespace
	}
	return g.env.Printf(`%[1]s has the Dockerfile with its files, the manifest, and the same as a Helm chart.

Create the pods' Secret once. Add the variables AWS_* to it, unless the pods get a role:

    %[2]s create secret generic %[3]s %[4]s

Then, and after each change:

    docker build -t %[5]s %[1]s
    docker push %[5]s
    %[6]s
    %[2]s rollout status deployment/%[3]s
`, r.dir, kubectl, r.Name, r.variables("--from-literal="), r.Image, r.applyCommand(kubectl))
}

// applyCommand returns the command that creates the Deployment. Only the chart can mount a volume without a name.
func (r *rendering) applyCommand(kubectl string) string {
	var unmounted []string
	for _, v := range r.Volumes {
		if v.Source == "" {
			unmounted = append(unmounted, v.Path)
		}
	}
	if len(unmounted) == 0 {
		return kubectl + " apply -f " + r.dir + "/manifest.yaml"
	}
	helm := "helm"
	if r.Namespace != "" {
		helm += " -n " + r.Namespace
	}
	return fmt.Sprintf("# manifest.yaml does not mount %s: set volumes and volumeMounts in my-values.yaml\n    %s upgrade --install %s %s/chart -f my-values.yaml",
		strings.Join(unmounted, ", "), helm, r.Name, r.dir)
}

// artifactsURL matches the URL of a directory, as the artifact block of a Nomad job takes it.
var artifactsURL = regexp.MustCompile(`^((s3|gcs)::)?(https?|s3)://[a-zA-Z0-9\[][a-zA-Z0-9._~%+:@/\[\]-]*$`)

// checkDriverFlags checks the flags of render nomad FILE that depend on the driver.
func checkDriverFlags(c *cli.Context) error {
	if c.String("driver") == "docker" {
		if c.IsSet("artifacts") {
			return command.Usagef(c, "--artifacts is for the driver raw_exec: with docker, the image has the files")
		}
		return nil
	}
	for _, name := range []string{"image", "base", "package", "volume"} {
		if c.IsSet(name) {
			return command.Usagef(c, "--%s needs --driver docker: the driver raw_exec has no image", name)
		}
	}
	switch url := c.String("artifacts"); {
	case url == "":
		return command.Usagef(c, "the driver raw_exec needs --artifacts URL, a directory from which Nomad's clients download the topology; or use --driver docker")
	case !artifactsURL.MatchString(url):
		return command.Usagef(c, "--artifacts is %q: the URL of a directory is expected, like https://files.example.com/gstorm, without a query", url)
	}
	return nil
}

// writeJob writes the files for Nomad, and prints the commands that deploy them. artifacts is the flag's value; "": the driver is docker.
func (g *group) writeJob(r *rendering, artifacts string) (err error) {
	var archive *workload.Archive
	files, has, publish := r.buildContext(), "the Dockerfile with its files", fmt.Sprintf("docker build -t %s %s\n    docker push %[1]s", r.Image, r.dir)
	if artifacts != "" {
		if archive, err = r.Archive(r.image, r.program, r.bundle, artifacts); err != nil {
			return err
		}
		files, has = map[string]string{archive.Name: string(archive.Content)}, "an archive of gstorm and the topology's files"
		publish = fmt.Sprintf("# upload %s to %s", filepath.Join(r.dir, archive.Name), archive.URL)
	}
	if files[workload.JobFile], err = r.Job(archive); err != nil {
		return command.Invalid(err)
	}
	former, _ := filepath.Glob(filepath.Join(r.dir, r.Name+"-"+strings.Repeat("[0-9a-f]", 12)+".tar.gz")) // the pattern is valid
	for _, file := range former {
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	if err := writeFiles(r.dir, files); err != nil {
		return err
	}
	run := "nomad job run"
	if r.Replicas == 0 {
		run += " -preserve-counts"
	}
	return g.env.Printf(`%s has the job, and %s.

Create the job's variable once. Add the items AWS_* to it, unless the clients have a role:

    nomad var put -out none %s %s

Then, and after each change:

    %s
    %s %s
`, r.dir, has, r.Variable(), r.variables(""), publish, run, filepath.Join(r.dir, workload.JobFile))
}

// installCommand is `gstorm deploy install`.
func (g *group) installCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "install", Usage: "install what a topology's lock files name, while an image is built or an allocation starts", ArgsUsage: "FILE",
		Description: `Does in the current directory what an agent does with a bundle. The Dockerfile and the Nomad job of gstorm deploy render call it.
It replaces .venv, vendor/bundle and node_modules.`,
		Action: func(c *cli.Context) (err error) {
			if c.NArg() != 1 {
				return command.Usagef(c, "one FILE is expected")
			}
			dir, err := os.Getwd()
			if err != nil {
				return err
			}
			file, err := source.Relative(dir, c.Args().First())
			if err == nil {
				_, err = os.Stat(file)
			}
			if err != nil {
				return command.Invalid(err)
			}
			notes, err := os.MkdirTemp("", "gstorm-install-")
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, os.RemoveAll(notes)) }()
			installer := dependencies.Installer{Log: slog.New(slog.NewTextHandler(g.env.Stderr, nil))}
			return installer.Install(c.Context, dependencies.Bundle{Folder: dir, File: file, Notes: notes})
		},
	})
}
