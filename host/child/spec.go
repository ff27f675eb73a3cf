package child

import (
	"os"
	"time"

	"github.com/gstorm/gstorm/multilang"
)

// Defaults of Spec.
const (
	DefaultStartTimeout = 120 * time.Second
	DefaultStopGrace    = 5 * time.Second
	DefaultMaxFrame     = 64 << 20
)

// Spec describes a child process. It must not be changed after Start.
type Spec struct {
	Component string
	Task      int

	// Command is the argument vector, executed directly, without a shell (Storm's ShellProcess). A name without a slash
	// is looked up on the child's PATH.
	Command []string

	// Dir is the working directory, "" the host's. A relative command name with a slash is relative to it.
	Dir string

	// Env is added to the host's environment and replaces what is there, except PATH, which is appended to the host's
	// (Storm's ShellProcess).
	Env map[string]string

	// Inherit reports whether the child gets a variable of the host's environment. nil: it gets all.
	Inherit func(variable string) bool

	// Storm is set if the child is a command of the user, which may load Storm's storm.py, storm.rb or storm.js. If there is
	// none, it finds gstorm's.
	Storm bool

	// Link makes the connection that messages go over. nil: they go over the child's stdin and stdout.
	Link Link

	// Preload has the child forked. nil: Command starts it.
	Preload *Preload

	// Handshake is the first message. Start fills in PidDir.
	Handshake multilang.Handshake

	// Bolt is set if the child is a bolt.
	Bolt bool

	// Wire is the encoding of the child's messages.
	Wire Wire

	// StartTimeout is how long the child may take from its start to its pid message. 0: DefaultStartTimeout, below 0:
	// no limit. Storm has none; a JavaScript component sends its pid only after its own initialization.
	StartTimeout time.Duration

	// StopGrace is how long each step of Process.Stop waits. 0: DefaultStopGrace, below 0: not at all.
	StopGrace time.Duration

	// Resources limit the memory and CPU of the child.
	Resources Resources

	// MaxFrame is the longest message that is taken from the child, in bytes. 0: DefaultMaxFrame.
	MaxFrame int

	socket *os.File // set if the child is a preloader
}
