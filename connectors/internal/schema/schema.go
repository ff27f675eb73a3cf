// Package schema is the contract between package codec and the formats whose messages have schemas. It keeps their libraries out of programs
// that only read files: a connector for messages links them by importing package languages.
package schema

// Schema decodes and encodes messages. Several goroutines can use it at once.
type Schema interface {
	// Decode returns the value of a message, made of the values that tuples have. It does not refer to the bytes of the message. If only is
	// not nil, other fields of the outermost object may be left out.
	Decode(message []byte, only []string) (any, error)
	// Append appends a value as a message.
	Append(dst []byte, value any) ([]byte, error)
}

// Closed is a Schema whose messages can only have certain fields.
type Closed interface {
	Schema
	// CheckFields returns an error if no message can have one of the fields.
	CheckFields(names []string) error
}

// Reader is a Schema that can give its own form to messages that were written with other versions of it.
type Reader interface {
	Schema
	// Resolve returns a schema that decodes the messages of writer, which is a result of the same Language's Registered. It is not for encoding.
	// The error says why their values can't be converted exactly.
	Resolve(writer Schema) (Schema, error)
}

// Reference is a schema to which another one refers by a name.
type Reference struct{ Name, Text string }

// Choice is what the options say about a schema besides its source.
type Choice struct {
	MessageType string   // which of the types of a schema the messages have; "": the only one, or the one that a message names
	ImportPaths []string // where imported files are
}

// Language reads the schemas of a format.
type Language interface {
	// Given returns the schema that an option has, as text or as the name of a file.
	Given(option string, c Choice) (Schema, error)
	// Registered returns a schema of a registry, for what follows the schema's ID in a message. references are all that it needs, each after those
	// that it refers to.
	Registered(text string, references []Reference, c Choice) (Schema, error)
}

// The languages that package languages sets; nil: the program does not import it.
var Protobuf, JSON Language

// Partial is a Schema that may be good for decoding only.
type Partial interface {
	Schema
	// Usable returns an error if Append fails for every value.
	Usable() error
}

// Typed is a Schema that knows the types of its fields.
type Typed interface {
	Schema
	// Types returns the type of each field in SQL's spelling; "": it has none.
	Types() map[string]string
}

// ArrayOf returns the type of arrays for Typed; "" if their elements have none.
func ArrayOf(element string) string {
	if element == "" {
		return ""
	}
	return "ARRAY<" + element + ">"
}

// MapOf is ArrayOf for maps.
func MapOf(member string) string {
	if member == "" {
		return ""
	}
	return "MAP<STRING, " + member + ">"
}
