package ruby

import (
	"context"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
)

// yjit configures Ruby's just-in-time compiler. From Ruby 3.3 on, the library turns it on in the process
// (lib/gstorm/runtime/yjit.rb). In older versions the interpreter needs a switch.
type yjit struct {
	ruby adapters.Interpreter
	path string
}

// switches returns the interpreter's switches for a task with a configuration. It only asks the interpreter for its
// version if gstorm.RubyYJIT is always.
func (y yjit) switches(config gstorm.Config) []string {
	if config[gstorm.RubyYJIT] != "always" {
		return nil
	}
	_, version, known := y.ruby.Ask(context.Background(), y.path)
	switch {
	case !known, slices.Compare(version[:], []int{3, 3}) >= 0:
		return nil
	case version[1] == 1: // it would touch all of the 256 MiB that it takes otherwise
		return []string{"--yjit", "--yjit-exec-mem-size=4"}
	}
	return []string{"--yjit"}
}
