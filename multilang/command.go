package multilang

import "strconv"

// Command is the kind of a message from a component.
type Command uint8

// The commands of the protocol. Pid is the answer to the handshake, which has no "command" key. Finished and those after it
// belong to the extension. Unknown is any other command; the message has its name.
const (
	Unknown Command = iota
	Pid
	Emit
	Ack
	Fail
	Log
	Error
	Metrics
	Sync
	Finished
	Background
	End
	Get        // a bolt asks for the states of keys
	Put        // a bolt has changed a state of a key
	Position   // where a spout's source is behind what it has emitted
	Timer      // a bolt has set or deleted a timer of a key
	Profile    // samples of where the component's time went, in Message.Params
	Migrated   // the new values for a frame of AppendMigrate, in Message.Params; File and Line are those of the function
	Results    // the answer to the next rows of the block Message.TupleID: Params has its key "rows", Tuple and Arity its key "block"
	Projection // which fields a bolt with blocks reads, in Message.Params
	Steps      // the figures of the steps of a flow, in Message.Params
	Started    // a bolt is initialized
)

var commandNames = [...]string{"unknown", "pid", "emit", "ack", "fail", "log", "error", "metrics", "sync", "finished", "background", "end", "get", "put", "position", "timer", "profile", "migrated", "results", "projection", "steps", "started"}

// String returns the command as it is written on the wire, or "pid" and "unknown".
func (c Command) String() string {
	if int(c) < len(commandNames) {
		return commandNames[c]
	}
	return "command " + strconv.Itoa(int(c))
}

// Level is the level of a log message, with Storm's numbers.
type Level uint8

// The levels of log messages (Storm's ShellMsg.ShellLogLevel). There are no others.
const (
	LevelTrace Level = iota
	LevelDebug
	LevelInfo
	LevelWarn
	LevelError
)

var levelNames = [...]string{"trace", "debug", "info", "warn", "error"}

// String returns the level's name in lower case.
func (l Level) String() string {
	if int(l) < len(levelNames) {
		return levelNames[l]
	}
	return "level " + strconv.Itoa(int(l))
}
