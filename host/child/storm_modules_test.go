package child

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// userSite is the folder of a user's own packages for Python, below the working directory. A virtual environment ignores that
// folder, so python is the interpreter outside of it.
func userSite(t *testing.T) (site, python string) {
	t.Helper()
	command := exec.Command("python3", "-c", "import site, sys; print(site.getusersitepackages()); print(sys._base_executable)")
	command.Env = append(os.Environ(), "PYTHONUSERBASE=home")
	out, err := command.Output()
	if err != nil {
		t.Skip(err)
	}
	site, python, _ = strings.Cut(strings.TrimSpace(string(out)), "\n")
	return site, python
}

// TestScriptsFindAModuleStorm starts scripts that write down which module storm they have got, and then do the handshake with it
// or by hand.
func TestScriptsFindAModuleStorm(t *testing.T) {
	stormJS, err := os.ReadFile("storm/javascript/storm.js")
	if err != nil {
		t.Fatal(err)
	}
	const (
		python = "import storm\nopen('seen', 'w').write(storm.__file__)\nstorm.initComponent()\nstorm.readMsg()\n"
		node   = "const storm = require('./storm');\nrequire('fs').writeFileSync('seen', require.resolve('./storm'));\nnew storm.BasicBolt().run();\n"
		theirs = "import json, os, sys\ndef initComponent():\n  while sys.stdin.readline() != 'end\\n': pass\n  print(json.dumps({'pid': os.getpid()}) + '\\nend', flush=True)\ndef readMsg(): sys.stdin.read()\n"
		ruby   = "File.write('seen', Storm::Protocol.instance_method(:handshake).source_location.first)\ninclude Storm::Protocol\nhandshake\nSTDIN.read\n"
		rubys  = "module Storm; module Protocol\n def handshake; nil until STDIN.gets == \"end\\n\"; puts %({\"pid\":#{$$}}), 'end'; STDOUT.flush; end\nend; end\n"
	)
	libraries := map[string]fs.FS{"python": fstest.MapFS{"ours.py": {}, "compat/beside.py": {}}}
	site, basePython := userSite(t)
	for name, tc := range map[string]struct {
		files   map[string]string
		command string
		env     map[string]string
		want    string // which file the script loads: of the folder, or with a * gstorm's own
	}{
		"python":                {files: map[string]string{"a.py": python}, command: "python3 a.py", want: "*/python/storm.py"},
		"python, beside":        {files: map[string]string{"a.py": python, "storm.py": theirs}, command: "python3 a.py", want: "storm.py"},
		"python, on PYTHONPATH": {files: map[string]string{"a.py": python, "x/storm.py": theirs}, env: map[string]string{"PYTHONPATH": "x"}, command: "python3 a.py", want: "x/storm.py"},
		"python, an installed one": {
			files:   map[string]string{"a.py": python, site + "/storm/__init__.py": theirs},
			env:     map[string]string{"PYTHONUSERBASE": "home"},
			command: basePython + " a.py", want: site + "/storm/__init__.py",
		},
		"python, with another sitecustomize": {
			files: map[string]string{"a.py": "import os\nassert os.MARK\n" + python, "x/sitecustomize.py": "import os\nos.MARK = 1\n"},
			env:   map[string]string{"PYTHONPATH": "x"}, command: "python3 a.py", want: "*/python/storm.py",
		},
		"python, a library": {
			files:   map[string]string{"a.py": "import beside\nimport ours\n" + python},
			command: "python3 a.py", want: "*/python/storm.py",
		},
		"ruby":                  {files: map[string]string{"a.rb": "require './storm'\n" + ruby}, command: "ruby a.rb", want: "*/ruby/gstorm_storm/storm.rb"},
		"ruby, by its name":     {files: map[string]string{"a.rb": "require 'storm'\n" + ruby}, command: "ruby a.rb", want: "*/ruby/gstorm_storm/storm.rb"},
		"ruby, by its file":     {files: map[string]string{"a.rb": "load 'storm.rb'\n" + ruby}, command: "ruby a.rb", want: "*/ruby/gstorm_storm/storm.rb"},
		"ruby, relative":        {files: map[string]string{"x/a.rb": "require_relative 'b'\nrequire_relative '../storm'\n" + ruby, "x/b.rb": ""}, command: "ruby x/a.rb", want: "*/ruby/gstorm_storm/storm.rb"},
		"ruby, from a part":     {files: map[string]string{"a.rb": "require './b'\n" + ruby, "b.rb": "require File.expand_path('../storm', __FILE__)\n"}, command: "ruby a.rb", want: "*/ruby/gstorm_storm/storm.rb"},
		"ruby, beside":          {files: map[string]string{"a.rb": "require './storm'\n" + ruby, "storm.rb": rubys}, command: "ruby a.rb", want: "storm.rb"},
		"ruby, beside, related": {files: map[string]string{"x/a.rb": "require_relative 'storm'\n" + ruby, "x/storm.rb": rubys}, command: "ruby x/a.rb", want: "x/storm.rb"},
		"ruby, on RUBYLIB":      {files: map[string]string{"a.rb": "require 'storm'\n" + ruby, "y/storm.rb": rubys}, env: map[string]string{"RUBYLIB": "y"}, command: "ruby a.rb", want: "y/storm.rb"},
		"javascript":            {files: map[string]string{"a.js": node}, command: "node a.js", want: "*/javascript/storm.js"},
		"javascript, beside":    {files: map[string]string{"a.js": node, "storm.js": string(stormJS)}, command: "node a.js", want: "storm.js"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			command := strings.Fields(tc.command)
			if _, err := exec.LookPath(command[0]); err != nil {
				t.Skip(err)
			}
			dir, err := filepath.EvalSymlinks(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			for name, text := range tc.files {
				path := filepath.Join(dir, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			l := newTestLauncher(t, LauncherOptions{Libraries: libraries})
			mustStart(t, l, Spec{Command: command, Dir: dir, Env: tc.env, Storm: true})
			seen, err := os.ReadFile(filepath.Join(dir, "seen"))
			if err != nil {
				t.Fatal(err)
			}
			got := string(seen)
			if !filepath.IsAbs(got) {
				got = filepath.Join(dir, got)
			}
			want := filepath.Join(dir, tc.want)
			if below, own := strings.CutPrefix(tc.want, "*/"); own {
				want = filepath.Join(l.pidDir, "storm", below)
			}
			if got != want {
				t.Errorf("loaded %s, want %s", got, want)
			}
		})
	}
}
