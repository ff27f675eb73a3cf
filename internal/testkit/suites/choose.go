package main

import (
	"fmt"
	"hash/fnv"
	"path"
	"slices"
	"strings"
)

// choice has the names of the suites that run, each with the reason.
type choice map[string]string

const byName = "named"

// changes is what has happened to the repository recently.
type changes struct {
	commit  string   // HEAD
	base    string   // the commit that files are compared with
	files   []string // changed, added or removed since base
	unknown string   // if not empty, why the files can't be known
}

// choose returns the suites that words stand for. A word is the name of a suite, quick, recent or all. Only recent calls history.
func choose(words []string, history func() (changes, error)) (choice, error) {
	chosen := choice{}
	for _, word := range words {
		switch word {
		case "quick":
			chosen.addUpTo(quick, "always")
		case "all":
			chosen.addUpTo(slow, "all")
		case "recent": // last, so that the rotation adds a suite that would not run otherwise
		default:
			if _, err := find(word); err != nil {
				return nil, err
			}
			chosen[word] = byName
		}
	}
	if slices.Contains(words, "recent") {
		recent, err := history()
		if err != nil {
			return nil, err
		}
		chosen.addRecent(recent)
	}
	return chosen, nil
}

func (c choice) addUpTo(l level, reason string) {
	for _, s := range table {
		if s.level <= l && c[s.name] == "" {
			c[s.name] = reason
		}
	}
}

// A change that concerns more than mostSuites slow suites would take CI beyond its 90 minutes on a slow machine. It gets no rotation, and
// longestSuite, which takes as long as four others, has to be run by name.
const (
	mostSuites   = 12
	longestSuite = "corpus-matrix"
)

// addRecent adds the slow suites that the changes concern, and one of the others, which depends on the commit.
func (c choice) addRecent(recent changes) {
	var concerned, others []string
	for _, s := range table {
		if s.level != slow || c[s.name] != "" {
			continue
		}
		first := slices.IndexFunc(recent.files, s.dependsOn)
		switch {
		case recent.unknown != "":
			c[s.name] = recent.unknown
		case first >= 0:
			c[s.name] = fmt.Sprintf("%s has changed since %.8s", recent.files[first], recent.base)
			concerned = append(concerned, s.name)
		default:
			others = append(others, s.name)
		}
	}
	if len(concerned) > mostSuites {
		if slices.Contains(concerned, longestSuite) {
			delete(c, longestSuite)
			fmt.Printf("%d slow suites are concerned, too many for one run: also run scripts/suites run %s\n", len(concerned), longestSuite)
		}
		return
	}
	if len(others) > 0 {
		hash := fnv.New32a()
		hash.Write([]byte(recent.commit))
		c[others[hash.Sum32()%uint32(len(others))]] = "rotation"
	}
}

// paths returns the files and directories that a suite depends on. The pattern for the whole module adds none.
func (s suite) paths() []string {
	var paths []string
	for word := range strings.FieldsSeq(s.packages + " " + s.depends) {
		if word != "..." {
			paths = append(paths, strings.TrimSuffix(word, "/..."))
		}
	}
	return paths
}

// dependsOn reports whether a change of a file chooses the suite. The Go tests of another suite's package don't.
func (s suite) dependsOn(file string) bool {
	if s.packages != "" && strings.HasSuffix(file, "_test.go") && owner(slow, path.Dir(file)) != s.name {
		return false
	}
	return slices.ContainsFunc(s.paths(), func(dir string) bool { return within(file, dir) })
}
