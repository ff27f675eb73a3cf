package dist

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/pagetest"
	"github.com/gstorm/gstorm/spec/libraries"
)

// language has the ways to install gstorm with the package manager of one language. The commands are those of an installation.
type language struct {
	interpreters []string // the oldest and the newest supported one, as folders of scripts/setup-libraries
	tutorial     string
	bin          string // in which an installation puts the program
	installs     map[string]string
}

const (
	ownPip     = `python3 -m venv venv && venv/bin/pip install -q --disable-pip-version-check `
	bundleExec = `mkdir bin && printf '#!/bin/sh\nBUNDLE_GEMFILE=%s/Gemfile exec bundle exec gstorm "$@"\n' "$PWD" >bin/gstorm && chmod +x bin/gstorm`
)

var languages = []language{
	{[]string{"conda-ruby-3.1", "conda-ruby-4.0"}, "docs/start/tutorial-ruby.md", "bin", map[string]string{
		"gem": `gem install --norc --env-shebang --bindir bin --local --no-document "$DIST"/*.gem`, // the gemrc of conda-forge hides the gems that come with Ruby
		"git": `echo "gem 'gstorm', git: 'file://$REPOSITORY'" >Gemfile && bundle install && ` + bundleExec,
	}},
	{[]string{"conda-python-3.9", "conda-python-3.15"}, "docs/start/tutorial-python.md", "venv/bin", map[string]string{
		"wheel": ownPip + `"$DIST"/*.whl`,
		"git":   ownPip + `"git+file://$REPOSITORY"`,
	}},
	{[]string{"conda-nodejs-18", "conda-nodejs-26"}, "adapters/javascript/README.md", "node_modules/.bin", map[string]string{
		"npm": project + " && " + npm + `"$DIST"/*.tgz`,
		"git": project + " && " + npm + `"git+file://$REPOSITORY"`,
	}},
}

// TestTutorialsRunFromEachPackage follows the first page of each language outside the checkout, on interpreters of conda-forge.
func TestTutorialsRunFromEachPackage(t *testing.T) {
	harness.Slow(t, "two minutes")
	libraries.Programs(t, "git", "gem", "npm")
	m, programs := newMachine(t), t.TempDir()
	m.sh(t, programs, fmt.Sprintf(`mkdir %[1]s_%[2]s && ln -s "$BUILT" %[1]s_%[2]s/gstorm`, runtime.GOOS, runtime.GOARCH))
	if out, err := m.dist("PLATFORMS=native", "FORMATS=wheel gem npm", "PROGRAMS="+programs); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, l := range languages {
		page, err := os.ReadFile(filepath.Join(m.root, l.tutorial))
		if err != nil {
			t.Fatal(err)
		}
		for _, interpreter := range l.interpreters {
			for name, install := range l.installs {
				t.Run(interpreter+"/"+name, func(t *testing.T) {
					t.Parallel()
					home, shell := t.TempDir(), pagetest.NewShell(t)
					shell.Env = m.envIn(home, filepath.Join(home, l.bin), filepath.Join(libraries.Find(t, interpreter), "conda", "bin"))
					shell.Run(fmt.Sprintf(`cd '%s' && export GSTORM_PROGRAM="$BUILT" && %s`, home, install))
					shell.Follow(string(page))
				})
			}
		}
	}
}
