package gstorm

import (
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/generated"
)

// TestMakeDocsVersion writes the version of VERSION into the libraries' files, without what follows a hyphen.
func TestMakeDocsVersion(t *testing.T) {
	version, _, _ := strings.Cut(strings.TrimSpace(versionFile), "-")
	for file, pattern := range map[string]string{
		"adapters/ruby/lib/gstorm/version.rb":    `(?m)^(  VERSION = ").*(")$`,
		"adapters/python/lib/gostorm/version.py": `(?m)^(VERSION = ").*(")$`,
		"adapters/javascript/package.json":       `(?m)^(  "version": ").*(",)$`,
		"package.json":                           `(?m)^(  "version": ").*(",)$`,
	} {
		text, place := generated.Read(t, file), regexp.MustCompile(pattern)
		if !place.MatchString(text) {
			t.Errorf("%s has no version", file)
		}
		generated.File(t, file, place.ReplaceAllString(text, "${1}"+version+"${2}"))
	}
}

// TestTheTagIsTheVersion: a tagged build says its tag, so the libraries and VERSION have to say the same.
func TestTheTagIsTheVersion(t *testing.T) {
	if _, err := os.Stat(".git"); err != nil {
		t.Skip("tags are in a checkout, and this is none")
	}
	tags, err := exec.Command("git", "tag", "--points-at", "HEAD", "--list", "v[0-9]*").Output()
	if err != nil {
		t.Fatal(err)
	}
	for tag := range strings.FieldsSeq(string(tags)) {
		if want := "v" + strings.TrimSpace(versionFile); tag != want {
			t.Errorf("this commit has the tag %s, but VERSION says %s", tag, want)
		}
	}
}

func TestWhichTagAProgramWasBuiltFrom(t *testing.T) {
	const module = "github.com/gstorm/gstorm"
	for version, want := range map[string]string{
		"v1.2.3": "1.2.3", "v1.2.3-rc.1": "1.2.3-rc.1",
		"": "", "(devel)": "", "v1.2.3+dirty": "", "v0.0.0-20261218174512-0123456789ab": "",
		"v1.2.4-0.20261218174512-0123456789ab": "", "v1.2.3-rc.1.0.20261218174512-0123456789ab+dirty": "",
	} {
		for name, info := range map[string]*debug.BuildInfo{
			"itself":       {Main: debug.Module{Path: module, Version: version}},
			"as a library": {Main: debug.Module{Path: "a", Version: "v9.9.9"}, Deps: []*debug.Module{{Path: module, Version: version}}},
			"replaced":     {Deps: []*debug.Module{{Path: module, Version: "v9.9.9", Replace: &debug.Module{Path: "b", Version: version}}}},
		} {
			if got := builtFrom(info); got != want {
				t.Errorf("%s, %q: %q instead of %q", name, version, got, want)
			}
		}
	}
}
