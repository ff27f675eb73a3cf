package parquet

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gstorm/gstorm/connectors/internal/columnar"
)

// list returns the files of patterns, sorted. A directory may be empty, as that of a sink is at first.
func list(patterns []string) (all []string, err error) {
	for _, pattern := range patterns {
		matches := []string{pattern}
		if _, err := os.Stat(pattern); err != nil { // the name may have characters that are special in patterns
			matches, _ = filepath.Glob(pattern) // Make has checked it
			if matches = slices.DeleteFunc(matches, func(name string) bool { return columnar.Hidden(filepath.Base(name)) }); len(matches) == 0 {
				return nil, fmt.Errorf("path %q has no files: %w", pattern, err)
			}
		}
		for _, match := range matches {
			if all, err = appendFiles(all, filepath.Clean(match)); err != nil {
				return nil, fmt.Errorf("path %q: %w", pattern, err)
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

func appendFiles(all []string, root string) ([]string, error) {
	if info, err := os.Stat(root); err != nil || !info.IsDir() {
		return append(all, root), err
	}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case columnar.Hidden(entry.Name()) && entry.IsDir():
			return fs.SkipDir
		case !columnar.Hidden(entry.Name()) && !entry.IsDir():
			all = append(all, filepath.Join(root, name))
		}
		return err
	})
	return all, err
}
