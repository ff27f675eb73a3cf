package ruby

import (
	"os"
	"path/filepath"
)

// railsRootVariable tells the library which Rails application to boot.
const railsRootVariable = "GSTORM_RAILS_ROOT"

// Root returns the folder of the Rails application that a file belongs to; "" if there is none.
func (Adapter) Root(file string) string { return railsRoot(file) }

// railsRoot returns the nearest folder above a file that has a Rails application; "" if there is none, or GSTORM_RAILS is 0. A
// folder with a Gemfile ends the search, because it is a project of its own.
func railsRoot(file string) string {
	path, err := filepath.Abs(file)
	if err != nil || os.Getenv("GSTORM_RAILS") == "0" {
		return ""
	}
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if has(dir, "config/application.rb") && has(dir, "config/environment.rb") && has(dir, "bin/rails") {
			return dir
		}
		if has(dir, "Gemfile") || dir == filepath.Dir(dir) {
			return ""
		}
	}
}

func has(dir, file string) bool {
	_, err := os.Stat(filepath.Join(dir, file))
	return err == nil
}
