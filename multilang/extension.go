package multilang

import (
	"encoding/json"
	"slices"
)

// extensionKey is the key of the extension in the handshake, its conf, and the pid message.
const extensionKey = "gstorm"

// extensionVersion is the version of the extension that this package supports.
const extensionVersion = 1

// The features of the extension.
const (
	FeatureFinished = "finished" // a spout says that it has nothing more to emit
	FeatureBusy     = "busy"     // heartbeats are answered while a handler runs, with how long it has run
	FeatureErrorAt  = "error_at" // errors say the exception's class, file, line and tuple, and what is lost
	FeatureLevel    = "level"    // the host says from which level on the component logs
	FeatureEnd      = "end"      // a component says when nothing is under way, what its end waits for, and that it leaves in order
	FeatureBatch    = "batch"    // many tuples, acks and fails in one frame, both ways
	FeaturePacked   = "packed"   // the same in binary, with values of Go types: offered to components in Go alone
	FeatureState    = "state"    // the host keeps the states of a bolt: offered to bolts that declare some
	FeatureOrder    = "order"    // after a failure, a bolt with state returns the later tuples of that key unhandled
	FeatureEvict    = "evict"    // the host tells a bolt with state when to evict the keys that it has not used lately
	FeatureRecords  = "records"  // a bolt with state may send the value of a state as a flat list
	FeatureColumns  = "columns"  // a bolt may send tuples with one field as one flat list
	FeatureProfile  = "profile"  // the host has the component sample where its time goes
	FeaturePosition = "position" // a spout says where its source is, and can go back there
	FeatureFlush    = "flush"    // a bolt that gathers tuples handles them when the host asks for it
	FeatureMigrate  = "migrate"  // the process only converts stored values to the next version of their state, and runs no bolt
	FeatureBlock    = "block"    // a bolt that only computes results gets the values of many tuples in one list, and answers them in order
	FeatureIntegers = "integers" // the blocks of a function of SQL may have integers in binary, both ways
	FeatureSteps    = "steps"    // the bolt of a flow reports the rows between its steps
	FeatureStarted  = "started"  // a bolt says that it is initialized before it handles a tuple
)

// The features by which a library declares what it knows of a component. They add no message.
const (
	FeatureStorm        = "storm"        // a bolt is written for Storm's API
	FeatureAutoAck      = "auto_ack"     // the library acks the tuples of such a bolt
	FeatureManualAck    = "manual_ack"   // the code of such a bolt has a call of ack
	FeatureSerial       = "serial"       // the handlers of such a bolt run one after the other, and all other work is reported as background work
	FeatureBatching     = "batching"     // a bolt collects tuples, and handles many in one call
	FeatureHold         = "hold"         // a tuple stays unanswered only while the bolt has asked to hold it
	FeatureBackpressure = "backpressure" // the library stops reading while the bolt is behind
	FeatureFail         = "fail"         // a spout of Storm's API handles failed messages
)

// Extension is what a host offers in the handshake, or what host and component have agreed on. A nil *Extension is
// the classic protocol.
type Extension struct {
	V        int
	Features []string
}

// Offer returns the offer for components of all languages.
func Offer() *Extension {
	return &Extension{V: extensionVersion, Features: []string{FeatureFinished, FeatureBusy, FeatureErrorAt, FeatureBatch, FeatureLevel, FeatureEnd, FeatureProfile}}
}

// OfferPacked returns the offer for components in Go.
func OfferPacked() *Extension {
	e := Offer()
	e.Features = append(e.Features, FeaturePacked)
	return e
}

// With returns the offer with one more feature.
func (e *Extension) With(feature string) *Extension {
	return &Extension{V: e.V, Features: append(slices.Clip(e.Features), feature)}
}

// Has reports whether a feature is offered or agreed on.
func (e *Extension) Has(feature string) bool { return e != nil && slices.Contains(e.Features, feature) }

// Agree returns the features of the offer e that a component has accepted. raw is Message.Extension of its pid
// message. Features that were not offered are ignored. The result is nil, the classic protocol, if nothing was
// offered or raw is not a valid answer.
func (e *Extension) Agree(raw []byte) *Extension {
	if e == nil || raw == nil {
		return nil
	}
	var echo struct {
		V        int      `json:"v"`
		Features []string `json:"features"`
	}
	if err := json.Unmarshal(raw, &echo); err != nil || echo.V < 1 {
		return nil
	}
	agreed := &Extension{V: min(e.V, echo.V)}
	for _, f := range e.Features {
		if slices.Contains(echo.Features, f) {
			agreed.Features = append(agreed.Features, f)
		}
	}
	return agreed
}
