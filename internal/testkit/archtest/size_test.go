package archtest

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// mostFiles is how many source files a directory may have, not counting tests.
const mostFiles = 30

func TestNoDirectoryIsCrowded(t *testing.T) {
	if _, err := os.Stat("../../../.git"); err != nil {
		t.Skip("the files are those of a checkout, and this is none")
	}
	source, test := regexp.MustCompile(`\.(go|py|rb|js|ts)$`), regexp.MustCompile(`_test\.go$|/(testdata|tests?)/`)
	files := map[string]int{}
	for name := range strings.SplitSeq(output(t, "../../..", "git", "ls-files", "-z"), "\x00") {
		if source.MatchString(name) && !test.MatchString(name) {
			files[path.Dir(name)]++
		}
	}
	if files["host"] == 0 {
		t.Fatal("no files were found")
	}
	for dir, n := range files {
		if n > mostFiles {
			t.Errorf("%s has %d source files: split it by topic, into directories of at most %d", dir, n, mostFiles)
		}
	}
}
