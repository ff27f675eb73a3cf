// Package dist tests the files of a release, and installs from a git URL. It packages the program that the other tests have built,
// and installs each package outside the checkout, without Go. With -v it logs the time from the install command to the first result.
package dist

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
	"github.com/gstorm/gstorm/spec/libraries"
)

// installation is one way to get gstorm. The commands are for sh. $DIST has the release, and $REPOSITORY is a git repository.
type installation struct {
	name    string
	prepare string // not timed
	install string
	count   string // prints the word count
	library string // prints the program that the library finds; "": there is no library
}

const (
	venv       = `"$PYTHON" -m venv --without-pip venv`
	pip        = `"$PYTHON" -m pip --python venv/bin/python install -q --disable-pip-version-check `
	fromPython = `venv/bin/python -c 'from gostorm.describe.program import find_program; print(find_program())'`
	fromRuby   = `ruby -e 'require "gstorm/describe/program"; puts Gstorm::Program.find'`
	npm        = `npm install --no-audit --no-fund `
	project    = `echo '{"private": true, "type": "module"}' >package.json`
	fromNode   = `node -p 'require(require.resolve("gstorm") + "/../describe/program").findProgram()'`
	// Its wheel must bring cloudpickle, and the program must be found without an activated environment.
	collect = `venv/bin/python -c 'from gostorm import *; assert collect(stream(source([1], "n"))) == [{"n": 1}]' && `
)

var installations = []installation{
	{name: "archive", install: `tar -xzf "$DIST"/*.tar.gz`, count: `gstorm_*/gstorm run word_count.rb`},
	{
		name: "deb", prepare: `mkdir -p root/db/updates && touch root/db/status`,
		install: `dpkg --force-not-root --force-bad-path --log=log --instdir=root --admindir=root/db --install "$DIST"/*.deb`,
		count:   `root/usr/bin/gstorm run word_count.rb`,
	},
	{
		name: "wheel", prepare: venv, install: pip + `"$DIST"/*.whl`,
		count: `. venv/bin/activate && gstorm run word_count.py`, library: collect + fromPython,
	},
	{name: "gem", install: `gem install --local --no-document "$DIST"/*.gem`, count: `gems/bin/gstorm run word_count.rb`, library: fromRuby},
	{name: "npm", prepare: project, install: npm + `"$DIST"/*.tgz`, count: `node_modules/.bin/gstorm run word_count.js`, library: fromNode},
	{
		name: "pip from git", prepare: venv, install: pip + `"git+file://$REPOSITORY"`,
		count: `. venv/bin/activate && gstorm run word_count.py`, library: fromPython,
	},
	{
		name: "Bundler from git", prepare: `echo "gem 'gstorm', git: 'file://$REPOSITORY'" >Gemfile`, install: `bundle install`,
		count: `bundle exec gstorm run word_count.rb`, library: "bundle exec " + fromRuby,
	},
	{
		name: "npm from git", prepare: project, install: npm + `"git+file://$REPOSITORY"`,
		count: `node_modules/.bin/gstorm run word_count.js`, library: fromNode,
	},
}

func TestEachPackageCountsWords(t *testing.T) {
	harness.Slow(t, "a minute")
	libraries.Programs(t, "git", "gem", "bundle", "npm", "dpkg-deb", "buildah")
	m := newMachine(t)
	example := filepath.Join(m.root, "examples", "01-word-count")
	want := m.sh(t, example, "./plain-count harbour.txt")

	programs := t.TempDir()
	m.sh(t, programs, fmt.Sprintf(`mkdir %[1]s_%[2]s && ln -s "$BUILT" %[1]s_%[2]s/gstorm`, runtime.GOOS, runtime.GOARCH))
	if out, err := m.dist("PLATFORMS=native", "PROGRAMS="+programs); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if sums := m.sh(t, m.release, "sha256sum -c SHA256SUMS"); strings.Count(sums, ": OK\n") != 6 {
		t.Errorf("a release has six files for Linux:\n%s", sums)
	}

	for _, i := range installations {
		t.Run(i.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			m.sh(t, dir, fmt.Sprintf("cp '%s'/* .\n%s", example, i.prepare))
			began := time.Now()
			m.sh(t, dir, `export GSTORM_PROGRAM="$BUILT"; `+i.install) // an install from git takes it instead of compiling
			if got := m.sh(t, dir, i.count); got != want {
				t.Errorf("it prints\n%s", got)
			}
			t.Logf("%.1f seconds from the install command to the result", time.Since(began).Seconds())
			if !strings.HasSuffix(i.name, "from git") {
				m.sh(t, dir, `grep -rqs --include 'LICENSE*' --include copyright '^======== github.com/hashicorp/memberlist@' .`)
			}
			if i.library == "" {
				return
			}
			if found := strings.TrimSpace(m.sh(t, dir, i.library)); !strings.HasPrefix(found, dir) || !harness.Exists(found) {
				t.Errorf("the library finds %s, not the program of its package", found)
			}
		})
	}

	t.Run("image", func(t *testing.T) {
		t.Parallel()
		if os.Geteuid() != 0 {
			t.Skip("running a container without an engine needs root")
		}
		const buildah = `buildah --root "$PWD/storage" --runroot "$PWD/run" --storage-driver vfs `
		dir := t.TempDir()
		m.sh(t, dir, fmt.Sprintf(`mkdir -m 755 job && printf 'a\nb\na\n' >job/words.txt && cp '%s'/e2e/dist/testdata/* job && chmod 644 job/*`, m.root))
		began := time.Now()
		m.sh(t, dir, buildah+`from --name it "oci-archive:$(ls "$DIST"/*.oci.tar)"`)
		if got := m.sh(t, dir, buildah+`run --isolation chroot -v "$PWD/job:/job" it gstorm run /job/word_count.yaml`); got != "a\t2\nb\t1\n" {
			t.Errorf("it prints\n%s", got)
		}
		t.Logf("%.1f seconds from the install command to the result", time.Since(began).Seconds())
	})
}

func TestWhatCannotBeBuiltGetsOneMessage(t *testing.T) {
	harness.Slow(t, "some seconds")
	libraries.Programs(t, "git", "bundle")
	m := newMachine(t)
	other := "darwin"
	if runtime.GOOS == other {
		other = "linux"
	}
	programs := t.TempDir()
	m.sh(t, programs, fmt.Sprintf(`mkdir %[1]s_arm64 && ln -s "$BUILT" %[1]s_arm64/gstorm`, other))
	for settings, want := range map[string]string{
		"PLATFORMS=windows/amd64":       "the platform windows/amd64 is not supported: use linux/amd64,",
		"FORMATS=rpm":                   "there is no format rpm: FORMATS takes archive,",
		"PLATFORMS=linux/amd64":         "linux_amd64/gstorm: put the program for linux/amd64 there",
		"PLATFORMS=" + other + "/arm64": "is not a Go program for " + other + "/arm64: build it with GOOS=",
	} {
		if out, err := m.dist(settings, "PROGRAMS="+programs); err == nil || !strings.Contains(out, want) || strings.Count(out, "\n") != 1 {
			t.Errorf("%s: %v\n%s", settings, err, out)
		}
	}
	for command, want := range map[string]string{
		`"$REPOSITORY/scripts/build-program" gstorm`:                                                          "Go is not on the PATH: install Go 1.27 or later, or install a package of a release",
		`echo "gem 'gstorm', path: '$REPOSITORY'" >Gemfile && bundle install >log 2>&1 && bundle exec gstorm`: "this gem has no program, because Bundler builds it only for a git source",
	} {
		if out := m.sh(t, t.TempDir(), "! { "+command+"; } 2>&1"); !strings.Contains(out, want) || strings.Count(out, "\n") != 1 {
			t.Errorf("%s:\n%s", command, out)
		}
	}
}

// machine runs commands as a user who has neither Go nor gstorm.
type machine struct {
	root    string // of the checkout
	release string
	path    string // a directory with all other programs
	env     []string
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	built, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	m, repository := &machine{root: root, release: t.TempDir(), path: pathWithout(t, "go", "gstorm")}, t.TempDir()
	m.env = append(os.Environ(), "GSTORM=", "PYTHONPATH=", "VIRTUAL_ENV=", "BUILT="+built, "DIST="+m.release,
		"REPOSITORY="+repository, "PYTHON="+filepath.Join(libraries.Find(t, "packaging"), "bin", "python"))

	// The repository has the working tree's files, so that the test sees edits that are not committed.
	for name := range strings.Lines(m.sh(t, root, `git ls-files --cached --others --exclude-standard -- `+
		`.gitignore LICENSE VERSION gstorm.gemspec package.json pyproject.toml scripts adapters/python adapters/ruby adapters/javascript`)) {
		if err := copyFile(root, repository, strings.TrimSpace(name)); err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
	}
	m.sh(t, repository, `git init -q . && git add . && git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -q -m test`)
	return m
}

// dist runs scripts/dist, which has Go, and returns its output.
func (m *machine) dist(settings ...string) (string, error) {
	cmd := exec.Command(filepath.Join(m.root, "scripts", "dist"))
	cmd.Env = append(append(os.Environ(), "PLATFORMS=", "FORMATS=", "DIST="+m.release), settings...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// sh returns the standard output of a command, whose packages and caches are in dir. It ends the test if the command fails.
func (m *machine) sh(t *testing.T, dir, command string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", command)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, m.envIn(dir)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", command, err, out, stderr.String())
	}
	return string(out)
}

// envIn returns the variables of a command whose packages and caches are in dir. first are directories for the beginning of its PATH.
func (m *machine) envIn(dir string, first ...string) []string {
	env := append(slices.Clone(m.env), "PATH="+strings.Join(append(first, m.path), ":"))
	for name, folder := range map[string]string{
		"GEM_HOME": "gems", "BUNDLE_USER_HOME": "bundler", "npm_config_cache": "npm", "XDG_CACHE_HOME": "cache", "XDG_STATE_HOME": "state",
	} {
		env = append(env, name+"="+filepath.Join(dir, folder))
	}
	return env
}

// pathWithout returns a directory with links to the programs of the PATH, except the named ones.
func pathWithout(t *testing.T, names ...string) string {
	t.Helper()
	links, seen := t.TempDir(), map[string]bool{}
	for _, name := range names {
		seen[name] = true
	}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		entries, _ := os.ReadDir(dir) // the PATH may name directories that do not exist
		for _, entry := range entries {
			if name := entry.Name(); !seen[name] {
				seen[name] = true
				if err := os.Symlink(filepath.Join(dir, name), filepath.Join(links, name)); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return links
}

func copyFile(from, to, name string) error {
	info, err := os.Stat(filepath.Join(from, name))
	if err != nil {
		return err
	}
	content, err := os.ReadFile(filepath.Join(from, name))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, name), content, info.Mode())
}
