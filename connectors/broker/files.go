package broker

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// fileLog is a Log whose messages are the rows of files that it reads one after the other. Each file is a partition.
type fileLog interface {
	Log
	eventtime.FileSpout
	// FileOf returns the file of a message, the lowest bound of the files after it (eventtime.Files), and whether the file ends with the
	// message. It runs beside all other methods.
	FileOf(place fmt.Stringer) (name string, others int64, last bool)
}

// fileSpout is the Spout of a fileLog.
type fileSpout struct {
	logSpout
	source fileLog
}

// SetFiles implements eventtime.FileSpout.
func (s *fileSpout) SetFiles(host eventtime.Files) {
	s.source.SetFiles(host)
	s.files = &files{host: host, log: s.source}
}

// files tells the host from which files messages are. For nil, its methods tell nothing.
type files struct {
	host   eventtime.Files
	log    fileLog
	name   string // that the host was told last, with others
	others int64
}

// before is called before the tuples of a message are emitted.
func (f *files) before(place fmt.Stringer) {
	if f != nil && place != nil {
		f.name, f.others, _ = f.log.FileOf(place)
		f.host.Enter(f.name, f.others)
	}
}

// after is called after that, and for marks.
func (f *files) after(place fmt.Stringer) {
	if f == nil || place == nil {
		return
	}
	name, others, last := f.log.FileOf(place)
	if last {
		f.name = ""
		f.host.Forget(name)
	}
	if last && others == eventtime.Unbounded {
		f.host.Finish()
	}
}

// continues reports whether before and after would tell the host nothing new for a message.
func (f *files) continues(place fmt.Stringer) bool {
	if f == nil {
		return true
	}
	name, others, last := f.log.FileOf(place)
	return name == f.name && others == f.others && !last
}

// replay calls emit, which emits a failed tuple again.
func (f *files) replay(emit func()) {
	if f == nil {
		emit()
		return
	}
	f.host.Replay(emit)
}
