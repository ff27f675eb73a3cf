package multilang

import "github.com/gstorm/gstorm/internal/value/packed"

// Message is one message from a component. Reader.Next fills it. Command decides which fields are set; the others are
// zero. Byte slices stay valid, but must not be changed. They keep all data in memory that was read together with
// them (64 KiB and more), so copy what is kept for long. Only Anchors is reused when the same Message is passed to
// Next again.
type Message struct {
	Command Command

	// Name is the name of a metric or a Timer, the state of a Put, or the command of an Unknown message.
	Name string

	// ID is the "id" of the message; nil if it is missing or null. For an Emit or Error it is the JSON text, so that
	// a spout gets back exactly the value that it sent. For an Ack or Fail it is the tuple ID as plain text for log
	// messages (17 for both "17" and 17). For a Put or a Timer it is the JSON text of the key, an array.
	ID []byte

	// TupleID is ID as the number that the host gave to the tuple (Ack, Fail, Error). TupleIDOK is false if the ID is
	// missing or is not one that a host could have given. For a Timer it is the tuple from whose time on After counts, and
	// TupleIDOK is false if the timer is deleted.
	TupleID   uint64
	TupleIDOK bool

	// After is how many milliseconds after the time of the tuple a Timer is due.
	After int64

	// LastID is the last of the tuples that an Ack or Fail answers, and TupleID the first. They only differ in
	// batches.
	LastID uint64

	// Stream is the stream of an Emit, "default" if none was named. It is never empty.
	Stream string

	// Task is the task that an Emit names. 0 means that the groupings decide. -1, with Invalid set, means that the
	// given value is not a task ID.
	Task int

	// Tuple is the text of a JSON array with the values of an Emit: valid, ASCII, one line. It is nil if the emit has
	// no tuple, if the tuple is not an array, or if Invalid is about it. For a Put it is the JSON text of the value; nil
	// deletes it, unless Invalid is set.
	Tuple []byte

	// Packed is the row with the values of an Emit that came packed (FeaturePacked), for package packed. Tuple is
	// then nil. Only the number of values was checked. For Results it is the content of a block that is a string (FeatureIntegers).
	Packed []byte

	// Tuples is the number of tuples of an Emit if there are several (Reader.Runs), otherwise 0 or 1. Several tuples have
	// the same anchor, stream and number of values, Rows has all of them, and Tuple or Packed is the first.
	Tuples int
	Rows   packed.Rows

	// Arity is the number of values in Tuple or Packed.
	Arity int

	// Anchors are the tuples to which a bolt's Emit is anchored, in the given order and with repetitions. BadAnchors
	// counts invalid IDs.
	Anchors    []uint64
	BadAnchors int

	// Alike is the number of Emits that follow at once and differ from this one only in their values. Next returns them without
	// waiting.
	Alike int

	// NeedTaskIDs reports whether the component waits for the task IDs of an Emit. That is the default. For an Emit
	// that names a task there is never an answer, whatever this field is.
	NeedTaskIDs bool

	// Msg is the text of a Log or Error. For an End it is what the component waits for; "": nothing. A value that is
	// not a string is here as JSON text.
	Msg string

	// Level is the level of a Log. It is LevelInfo for numbers that are not levels.
	Level Level

	// Params is the JSON text of a Metrics' parameters, nil if there are none; of the keys of a Get, which are an array; or of a
	// Position, which is never null. For an Error it is the member "match", with the classes of its exception.
	Params []byte

	// Counts reports whether a Metrics' parameters are added to the previous ones, instead of replacing them.
	Counts bool

	// PID is the process ID that the component has sent; 0 if it was not usable. It may differ from that of the
	// started process (wrapper scripts, containers).
	PID int

	// Extension is the JSON text of a Pid's answer to the extension; nil if there is none. See Extension.Agree.
	Extension []byte

	// Busy is how many seconds a handler has been running, in the answer to a heartbeat (extension); otherwise 0.
	Busy float64

	// Idle reports, in the answer to a heartbeat or in a Background, that the component has no work in progress
	// (extension).
	Idle bool

	// Initializing reports, in the answer to a heartbeat, that Busy is the time of the component's initialization, and not of a
	// handler (extension).
	Initializing bool

	// File, Line and Class are the position and the class of an Error's exception (extension).
	File  string
	Line  int
	Class string

	// Lost is the number of tuples or records that were lost by an Error, because they will not be sent again
	// (extension).
	Lost uint64

	// Invalid is set if JSON can't express a value of the message. The field with that value is nil, and all others
	// are set, so that the host can fail just this tuple and name the value.
	Invalid *ValueError
}
