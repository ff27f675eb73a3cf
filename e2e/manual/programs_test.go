package manual

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// shell runs commands in a directory of its own, with gstorm on the PATH and a link to the examples.
type shell struct {
	t   *testing.T
	dir string
	env []string
}

func newShell(t *testing.T) *shell {
	t.Helper()
	gstorm, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	examples, err := filepath.Abs(root + "/examples")
	if err != nil {
		t.Fatal(err)
	}
	dir, bin := t.TempDir(), t.TempDir()
	for name, target := range map[string]string{filepath.Join(bin, "gstorm"): gstorm, filepath.Join(dir, "examples"): examples} {
		if err := os.Symlink(target, name); err != nil {
			t.Fatal(err)
		}
	}
	return &shell{t, dir, append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "GSTORM="+gstorm, "XDG_STATE_HOME="+t.TempDir())}
}

func (s *shell) save(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o666); err != nil {
		s.t.Fatal(err)
	}
}

// run returns the standard output of a command. It ends the test if the command fails.
func (s *shell) run(command string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = s.dir, s.env, &stderr, time.Second
	stdout, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s%s", command, err, stdout, stderr.String())
	}
	return string(stdout)
}

var (
	prompt = regexp.MustCompile(`(?m)^\$ `)
	// duration is what differs between runs, with the spaces that align a table after it.
	duration = regexp.MustCompile(`\b\d[\dm.]*s\b(?: ago +)?`)
)

// shows reports whether a command's output is what a page shows. A first line "..." stands for any lines.
func shows(shown, output string) bool {
	shown, output = duration.ReplaceAllString(shown, "Ns"), duration.ReplaceAllString(output, "Ns")
	if end, cut := strings.CutPrefix(shown, "...\n"); cut {
		return strings.HasSuffix(output, "\n"+end)
	}
	return output == shown
}

// TestCommandsPrintWhatThePagesShow follows each page as a reader would: the README, the tutorials and the examples in the manual.
func TestCommandsPrintWhatThePagesShow(t *testing.T) {
	followed := 0
	for _, p := range userPages(t) {
		if !slices.ContainsFunc(p.blocks, func(b block) bool { return b.language == "console" }) {
			continue
		}
		followed++
		t.Run(p.path, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			for _, b := range p.blocks {
				if b.file != "" {
					s.save(b.file, b.text)
				}
				if b.language != "console" {
					continue
				}
				for _, step := range prompt.Split(b.text, -1)[1:] {
					command, shown, _ := strings.Cut(step, "\n")
					if output := s.run(command); !shows(shown, output) {
						t.Fatalf("%s printed:\n%s\nthe page shows:\n%s", command, output, shown)
					}
				}
			}
		})
	}
	if followed < 8 {
		t.Errorf("only %d pages have commands", followed)
	}
}

// wholeTopologies say, by language, how to recognize a block that needs no other code.
var wholeTopologies = map[string]struct {
	extension string
	pattern   *regexp.Regexp
}{
	"ruby":   {".rb", regexp.MustCompile(`(?s)require "gstorm"\n.*< Gstorm::Topology`)},
	"python": {".py", regexp.MustCompile(`(?s)from gostorm import.*\(Topology\):`)},
	"js":     {".mjs", regexp.MustCompile(`(?s)from 'gstorm'.*export default topology`)},
	"go":     {".go", regexp.MustCompile(`(?m)^package main$`)},
	"yaml":   {".yaml", regexp.MustCompile(`(?ms)^name:.*^spouts:`)},
	"sql":    {".sql", regexp.MustCompile(`(?m)^STREAM |FROM '`)},
}

// TestWholeTopologiesAreValid covers the topologies that no command of their page runs, such as those that need a server.
func TestWholeTopologiesAreValid(t *testing.T) {
	found := 0
	for _, p := range userPages(t) {
		for i, b := range p.blocks {
			whole, known := wholeTopologies[b.language]
			if !known || !whole.pattern.MatchString(b.text) || b.file != "" && strings.Contains(p.text, "gstorm run "+b.file) {
				continue
			}
			found++
			t.Run(fmt.Sprintf("%s/block %d", p.path, i+1), func(t *testing.T) {
				t.Parallel()
				s := newShell(t)
				for _, data := range p.blocks {
					if data.file != "" {
						s.save(data.file, data.text)
					}
				}
				s.save("topology"+whole.extension, b.text)
				s.run("gstorm validate topology" + whole.extension)
			})
		}
	}
	if found < 5 {
		t.Errorf("only %d topologies were found", found)
	}
}

// TestNamedCommandsAndFlagsExist checks each gstorm command that a page has in backquotes or at the start of a line of code.
func TestNamedCommandsAndFlagsExist(t *testing.T) {
	var commands []string
	_, table, _ := strings.Cut(read(t, "docs/reference/commands.md"), "<!-- all commands")
	for _, m := range regexp.MustCompile("(?m)^\\| `gstorm((?: [a-z][a-z0-9-]*)+)[ `]").FindAllStringSubmatch(table, -1) {
		commands = append(commands, m[1][1:])
	}
	used := regexp.MustCompile("(?:`|\n *\\$ |\n {4})gstorm ([a-z][^`\n#|;&>\\\\]*)")
	flag := regexp.MustCompile(` (--?[a-z][a-z0-9-]*)`)
	s, options, found := newShell(t), map[string][]string{}, 0
	for _, p := range userPages(t) {
		for _, m := range used.FindAllStringSubmatch(p.text, -1) {
			line, _, _ := strings.Cut(m[1]+" ", " -- ")
			i := slices.IndexFunc(commands, func(c string) bool { return strings.HasPrefix(line+" ", c+" ") })
			if i < 0 {
				group := slices.ContainsFunc(commands, func(c string) bool { return strings.HasPrefix(c, line) })
				if !group && !strings.HasPrefix(line, "help ") {
					t.Errorf("%s: gstorm %s: there is no such command", p.path, m[1])
				}
				continue
			}
			found++
			for _, f := range flag.FindAllStringSubmatch(line, -1) {
				if options[commands[i]] == nil {
					_, help, _ := strings.Cut(s.run("gstorm "+commands[i]+" --help"), "OPTIONS:")
					options[commands[i]] = strings.Fields(strings.ReplaceAll(help, ",", " "))
				}
				if !slices.Contains(options[commands[i]], f[1]) {
					t.Errorf("%s: gstorm %s: there is no flag %s", p.path, m[1], f[1])
				}
			}
		}
	}
	if found < 100 {
		t.Errorf("only %d commands were found", found)
	}
}
