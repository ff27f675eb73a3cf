// Package fileglob finds the input files of a pattern, and knows what the endings of their names mean.
package fileglob

import (
	"path/filepath"
	"slices"
	"strings"
)

// Glob is filepath.Glob, except that a wildcard does not match the dot that begins a file's name, as in a shell. Such names are those of
// unfinished uploads, checksums and editors' copies. Nor does it match an ending that only programs for transfers give an unfinished file.
func Glob(pattern string) ([]string, error) {
	names, err := filepath.Glob(pattern)
	isLeftOut := func(name string) bool {
		return isHidden(name) && !isHidden(pattern) || IsUnfinished(name) && filepath.Ext(name) != filepath.Ext(pattern)
	}
	return slices.DeleteFunc(names, isLeftOut), err
}

// InOtherCase returns a file that a pattern with a wildcard only misses because of the case of its extension, such as W2.CSV for *.csv; "": there is none.
func InOtherCase(pattern string) string {
	extension := filepath.Ext(pattern)
	stem := strings.TrimSuffix(pattern, extension)
	other := strings.ToUpper(extension)
	if other == extension {
		other = strings.ToLower(extension)
	}
	if other == extension || !strings.ContainsAny(stem, "*?[") || strings.ContainsAny(extension, "*?[") {
		return ""
	}
	names, _ := Glob(stem + other) // the pattern itself reports an error
	if len(names) == 0 {
		return ""
	}
	return names[0]
}

// IsUnfinished reports whether a name has an ending that only programs for transfers give an unfinished file, as in day.csv.tmp.
func IsUnfinished(path string) bool {
	ending := filepath.Ext(path)
	if ending == ".tmp" || ending == ".part" {
		hasOwnEnding := filepath.Ext(strings.TrimSuffix(path, ending)) != ""
		return hasOwnEnding
	}
	return slices.Contains([]string{".filepart", ".partial", ".crdownload", "._COPYING_"}, ending)
}

func isHidden(path string) bool { return strings.HasPrefix(filepath.Base(path), ".") }

// CompressedEndings are those of the compressed formats that sources read.
var CompressedEndings = []string{".gz", ".zst", ".xz", ".bz2"}

// Uncompressed returns the name that a file had before its compression.
func Uncompressed(name string) string {
	for _, ending := range CompressedEndings {
		name = strings.TrimSuffix(name, ending)
	}
	return name
}
