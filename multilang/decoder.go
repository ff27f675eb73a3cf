package multilang

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	jsoniter "github.com/json-iterator/go"
)

// wire is the configuration of jsoniter, without options that use reflection or lose digits.
var wire = jsoniter.Config{UseNumber: true}.Froze()

// defaultStream is the stream of an emit that names none (Storm's Utils.DEFAULT_STREAM_ID).
const defaultStream = "default"

var errNoCommand = errors.New("the message has neither a command nor a pid")

// maxNames limits the memory for names, because a component may use another stream for each emit.
const maxNames = 1024

// key is a known key of a message.
type key uint8

const (
	keyOther key = iota
	keyCommand
	keyPid
	keyID
	keyStream
	keyTask
	keyTuple
	keyAnchors
	keyNeedTaskIDs
	keyMsg
	keyLevel
	keyName
	keyParams
	keyExtension
	keyBusy
	keyIdle
	keyInitializing
	keyClass
	keyFile
	keyLine
	keyLost
	keyType
	keyEmits
	keyFails
	keyAcks
	keySync
	keyPuts
	keyShapes
	keyTimers
	keyPosition
	keyKeys
	keyNew
	keyRows
	keyBlock
	keyMatch
	numKeys
)

var keys = map[string]key{
	"command": keyCommand, "pid": keyPid, "id": keyID, "stream": keyStream, "task": keyTask, "tuple": keyTuple,
	"anchors": keyAnchors, "need_task_ids": keyNeedTaskIDs, "msg": keyMsg, "level": keyLevel, "name": keyName,
	"params": keyParams, extensionKey: keyExtension, "busy": keyBusy, "idle": keyIdle, "class": keyClass, "file": keyFile, "line": keyLine, "lost": keyLost, "type": keyType,
	"emits": keyEmits, "fails": keyFails, "acks": keyAcks, "sync": keySync, "puts": keyPuts, "timers": keyTimers, "position": keyPosition, "keys": keyKeys, "new": keyNew,
	"initializing": keyInitializing, "rows": keyRows, "block": keyBlock, "match": keyMatch, "shapes": keyShapes,
}

// part is the text of one value of a message, as the scanner has found it. The zero part is a missing value or null.
type part struct {
	text  []byte
	dirty bool
	bad   *ValueError
	arity int
}

// begins reports whether the value is of the type that begins with c.
func (p part) begins(c byte) bool { return len(p.text) > 0 && p.text[0] == c }

// decoder parses messages. It reuses its memory for the next message.
type decoder struct {
	lastState string // the name in the last plain put
	spare     []byte // empty; no message has a part of its memory

	scan  scanner
	parts [numKeys]part
	iter  *jsoniter.Iterator
	names names
	batch batch
	runs  bool // see Reader.Runs
}

func newDecoder() *decoder {
	return &decoder{iter: jsoniter.NewIterator(wire)}
}

// split scans the object at the start of text into parts and returns its end. It returns false if there is no object
// or it is not a message; cause returns the reason.
func (d *decoder) split(text []byte) (end int, ok bool) {
	d.scan = scanner{buf: text}
	d.parts = [numKeys]part{}
	d.batch.reset()
	ok = d.object() && d.isMessage()
	return d.scan.pos, ok
}

func (d *decoder) object() bool {
	s := &d.scan
	if c, ok := s.peek(); !ok || c != '{' {
		return s.stop("a message begins with {")
	}
	return s.members(d.member)
}

// member scans the value of one key.
func (d *decoder) member(name []byte) (ok bool) {
	s := &d.scan
	k := d.key(name)
	switch k {
	case keyEmits:
		return d.batch.emits(s, d.key)
	case keyPuts:
		return d.batch.changes(s, false)
	case keyShapes:
		return d.batch.scanShapes(s)
	case keyTimers:
		return d.batch.changes(s, true)
	case keyFails:
		return d.batch.answers(s, &d.batch.fails)
	case keyAcks:
		return d.batch.answers(s, &d.batch.acks)
	}
	d.parts[k], ok = s.part()
	return ok
}

// part scans one value.
func (s *scanner) part() (p part, ok bool) {
	start := s.pos
	if s.reset(start); !s.value() {
		return part{}, false
	}
	text := trimSpace(s.buf[start:s.pos])
	if string(text) == "null" {
		return part{}, true
	}
	return part{text: slices.Clip(text), dirty: s.dirty, bad: s.bad, arity: s.arity}, true
}

func (d *decoder) key(name []byte) key {
	if bytes.IndexByte(name, '\\') >= 0 {
		return keys[d.text(part{text: []byte(`"` + string(name) + `"`)})]
	}
	return keys[string(name)]
}

func (d *decoder) isMessage() bool {
	return d.parts[keyCommand].text != nil || d.parts[keyPid].text != nil
}

// cause returns why the last split found no message.
func (d *decoder) cause() error {
	if d.scan.fault == "" {
		return errNoCommand
	}
	return fmt.Errorf("%s (at byte %d)", d.scan.fault, d.scan.faultAt)
}

// fill sets m to the message of the last split.
func (d *decoder) fill(m *Message) {
	*m = Message{Anchors: m.Anchors[:0]}
	p := &d.parts
	if p[keyCommand].text == nil {
		m.Command = Pid
		m.PID, _ = d.integer(p[keyPid])
		m.Extension = d.raw(m, keyExtension, extensionKey)
		return
	}
	name := d.bytes(p[keyCommand])
	switch string(name) {
	case "emit":
		m.Command = Emit
		d.emit(m)
	case "ack":
		m.Command = Ack
		m.ID, m.TupleID, m.TupleIDOK = d.tupleID(p[keyID])
		m.LastID = m.TupleID
	case "fail":
		m.Command = Fail
		m.ID, m.TupleID, m.TupleIDOK = d.tupleID(p[keyID])
		m.LastID = m.TupleID
	case "sync":
		m.Command = Sync
		if busy := d.number(p[keyBusy], -1); busy >= 0 {
			m.Busy = max(busy, leastBusy)
		}
		m.Initializing = string(p[keyInitializing].text) == "true"
		m.Idle = string(p[keyIdle].text) == "true"
	case "log":
		m.Command = Log
		m.Msg = d.text(p[keyMsg])
		m.Level = d.level(p[keyLevel])
	case "error":
		m.Command = Error
		d.error(m)
	case "metrics":
		m.Command = Metrics
		m.Name = d.name(p[keyName])
		m.Params = d.raw(m, keyParams, "params")
		m.Counts = string(p[keyType].text) == `"count"`
	case "finished":
		m.Command = Finished
	case "started":
		m.Command = Started
	case "background":
		m.Command = Background
		m.Idle = string(p[keyIdle].text) == "true"
	case "end":
		m.Command = End
		m.Msg = d.text(p[keyMsg])
	case "profile":
		m.Command = Profile
		m.Params = d.raw(m, keyParams, "params")
	case "migrated":
		d.migrated(m)
	case "results":
		d.results(m)
	case "projection":
		m.Command = Projection
		m.Params = d.raw(m, keyParams, "params")
	case "steps":
		m.Command = Steps
		m.Params = d.raw(m, keyParams, "params")
	case "get":
		m.Command = Get
		m.Params = d.raw(m, keyKeys, "keys")
	default:
		m.Name = string(name)
	}
}

func (d *decoder) emit(m *Message) {
	p := &d.parts
	m.Stream = defaultStream
	if name := d.name(p[keyStream]); name != "" {
		m.Stream = name
	}
	m.NeedTaskIDs = string(p[keyNeedTaskIDs].text) != "false"
	m.ID = d.raw(m, keyID, "id")
	if p[keyTask].text != nil {
		d.task(m, p[keyTask])
	}
	if p[keyAnchors].text != nil {
		d.anchors(m, p[keyAnchors])
	}
	if t := p[keyTuple].text; len(t) > 0 && t[0] == '[' {
		m.Tuple = d.raw(m, keyTuple, "")
		m.Arity = p[keyTuple].arity
	}
	if m.Invalid != nil {
		m.Tuple, m.Arity = nil, 0
	}
}

// task reads the task of a direct emit. An invalid ID must not become 0, because the groupings would then choose the
// tasks.
func (d *decoder) task(m *Message, p part) {
	n, ok := d.integer(p)
	if !ok {
		n = -1
		m.Invalid = &ValueError{Field: -1, Path: "task", Text: clip(p.text, maxValueText), Reason: "not a task id"}
	}
	m.Task = n
}

func (d *decoder) error(m *Message) {
	p := &d.parts
	m.Msg = d.text(p[keyMsg])
	m.Class = d.text(p[keyClass])
	m.Params = p[keyMatch].text
	m.File = d.text(p[keyFile])
	m.Line, _ = d.integer(p[keyLine])
	if lost, ok := d.integer(p[keyLost]); ok && lost > 0 {
		m.Lost = uint64(lost)
	}
	_, m.TupleID, m.TupleIDOK = d.tupleID(p[keyID])
	m.ID = d.raw(m, keyID, "id")
}

// raw returns rawPart for the value of a key.
func (d *decoder) raw(m *Message, k key, name string) []byte { return rawPart(m, d.parts[k], name) }

// rawPart returns the JSON text of a part. If the value can't be written as JSON, it returns nil and sets m.Invalid.
// name is the beginning of the error's path, "" for the values of a tuple.
func rawPart(m *Message, p part, name string) []byte {
	switch {
	case p.text == nil:
		return nil
	case p.bad == nil:
		return canonicalText(p.text, p.dirty)
	}
	if m.Invalid == nil {
		m.Invalid = p.bad
		if name != "" {
			m.Invalid.Field = -1
			m.Invalid.Path = name + m.Invalid.Path
		}
	}
	return nil
}

// text returns the part's string, or its JSON text if it is not a string.
func (d *decoder) text(p part) string {
	switch {
	case p.bad != nil:
		return strings.ToValidUTF8(strings.Trim(string(p.text), `"`), "\uFFFD")
	case p.dirty:
		p.text = canonicalText(p.text, true)
	}
	if len(p.text) == 0 || p.text[0] != '"' {
		return string(p.text)
	}
	d.read(p)
	return d.iter.ReadString()
}

// bytes returns the same as text, without a copy if possible.
func (d *decoder) bytes(p part) []byte {
	if p.bad != nil || p.dirty || bytes.IndexByte(p.text, '\\') >= 0 {
		return []byte(d.text(p))
	}
	if len(p.text) > 0 && p.text[0] == '"' {
		return slices.Clip(p.text[1 : len(p.text)-1])
	}
	return p.text
}

// name returns the same as text, for strings that a component sends repeatedly.
func (d *decoder) name(p part) string { return d.names.of(d.bytes(p)) }

// names keeps up to maxNames strings that are sent repeatedly, so that they are not allocated each time.
type names struct {
	kept map[string]string
	last string // what of has found last, which is usually asked for again
}

// of returns b as a string.
func (n *names) of(b []byte) string {
	if n.last == string(b) {
		return n.last
	}
	if s, ok := n.kept[string(b)]; ok {
		n.last = s
		return s
	}
	if n.kept == nil {
		n.kept = map[string]string{}
	}
	s := string(b)
	if len(n.kept) < maxNames {
		n.kept[s] = s
	}
	return s
}

// integer returns a whole number, which may be written as a string or with a fraction of zero.
func (d *decoder) integer(p part) (int, bool) {
	b := d.bytes(p)
	if n, err := strconv.Atoi(string(b)); err == nil {
		return n, true
	}
	f, err := strconv.ParseFloat(string(b), 64)
	if err != nil || f != math.Trunc(f) || math.Abs(f) >= 1<<53 {
		return 0, false
	}
	return int(f), true
}

// number returns a number, or otherwise if the part is not one.
func (d *decoder) number(p part, otherwise float64) float64 {
	if p.bad != nil || len(p.text) == 0 || !isNumber(p.text) {
		return otherwise
	}
	d.read(p)
	f := d.iter.ReadFloat64()
	if d.iter.Error != nil && d.iter.Error != io.EOF {
		return otherwise
	}
	return f
}

// level converts a number as Storm's ShellMsg does: it uses the whole part, and info for numbers that are not levels.
func (d *decoder) level(p part) Level {
	if f := d.number(p, -1); f >= float64(LevelTrace) && f < float64(LevelError)+1 {
		return Level(f)
	}
	return LevelInfo
}

// tupleID returns the ID of a bolt's tuple, as text and as a number.
func (d *decoder) tupleID(p part) (text []byte, id uint64, ok bool) {
	if p.text == nil {
		return nil, 0, false
	}
	text = d.bytes(p)
	id, ok = parseID(text)
	return text, id, ok
}

func parseID(text []byte) (uint64, bool) {
	id, err := strconv.ParseUint(string(text), 10, 64)
	return id, err == nil
}

// anchors reads a list of tuple IDs. It accepts what the libraries send: a single ID, numbers, null in the list, and
// nested lists (storm.js wraps its argument).
func (d *decoder) anchors(m *Message, p part) {
	if p.bad != nil {
		m.BadAnchors++
		return
	}
	d.read(p)
	d.anchor(m, bytes.IndexByte(p.text, '\\') < 0)
}

// anchor reads the next value. plain is true if no string has an escape, because ReadStringAsSlice can't read
// escapes.
func (d *decoder) anchor(m *Message, plain bool) {
	var text []byte
	switch d.iter.WhatIsNext() {
	case jsoniter.ArrayValue:
		for d.iter.ReadArray() {
			d.anchor(m, plain)
		}
		return
	case jsoniter.NilValue:
		d.iter.ReadNil()
		return
	case jsoniter.StringValue:
		if plain {
			text = d.iter.ReadStringAsSlice()
		} else {
			text = []byte(d.iter.ReadString())
		}
	case jsoniter.NumberValue:
		text = []byte(d.iter.ReadNumber())
	default:
		d.iter.Skip()
	}
	if id, ok := parseID(text); ok {
		m.Anchors = append(m.Anchors, id)
	} else {
		m.BadAnchors++
	}
}

// read makes a part the Iterator's next value. It clears the old error, which ResetBytes leaves.
func (d *decoder) read(p part) {
	d.iter.ResetBytes(p.text)
	d.iter.Error = nil
}

// leastBusy is the Message.Busy of a handler that has just begun, whose time libraries round to 0.
const leastBusy = 1e-6
