package protobuf

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// single implements schema.Closed for messages of one type.
type single struct {
	of protoreflect.MessageDescriptor
}

func (s single) Decode(message []byte, only []string) (any, error) {
	if len(message) > 0 && message[0] == 0 { // no field has the number 0
		return nil, errors.New("it begins like a message of a schema registry: use the option registry instead of schema")
	}
	return decode(s.of, message, only)
}

func (s single) Append(dst []byte, value any) ([]byte, error) { return encode(dst, s.of, value) }

func (s single) CheckFields(names []string) error {
	if s.of.FullName() == structType {
		return nil
	}
	for _, name := range names {
		if s.of.Fields().ByName(protoreflect.Name(name)) == nil {
			return noField(s.of, name)
		}
	}
	return nil
}

// indexed implements schema.Schema for messages that begin with message indexes: the path to their type in a file.
type indexed struct {
	file     protoreflect.FileDescriptor
	chosen   protoreflect.MessageDescriptor // nil: unchosen says why
	unchosen error
	strict   bool // messages of other types are invalid
}

// typeOf returns the type that a message names, and what follows the indexes.
func (s *indexed) typeOf(message []byte) (protoreflect.MessageDescriptor, []byte, error) {
	indexes, body, err := new(sr.ConfluentHeader).DecodeIndex(message, 0)
	if err != nil {
		return nil, nil, errors.New("no message indexes follow the number of its schema: write it with a serializer for the registry")
	}
	var of protoreflect.MessageDescriptor
	types := s.file.Messages()
	for _, i := range indexes {
		if i < 0 || i >= types.Len() {
			return nil, nil, fmt.Errorf("its schema has no message type with the indexes %v: check that the producer uses the same registry", indexes[:min(len(indexes), 8)])
		}
		of = types.Get(i)
		types = of.Messages()
	}
	return of, body, nil
}

func (s *indexed) Decode(message []byte, only []string) (any, error) {
	of, body, err := s.typeOf(message)
	switch {
	case err != nil:
		return nil, err
	case s.strict && s.chosen == nil:
		return nil, s.unchosen
	case s.strict && of != s.chosen:
		return nil, fmt.Errorf("it is a %s, not a %s: remove the option message_type to read all types", of.FullName(), s.chosen.FullName())
	}
	return decode(of, body, only)
}

// Usable returns why no message can be written.
func (s *indexed) Usable() error {
	if s.chosen != nil && s.chosen.ParentFile() != s.file {
		return fmt.Errorf("the message type %s is imported: set the option schema_subject to the subject that defines it", s.chosen.FullName())
	}
	return s.unchosen
}

func (s *indexed) Append(dst []byte, value any) ([]byte, error) {
	if err := s.Usable(); err != nil {
		return nil, err
	}
	var indexes []int
	for d := protoreflect.Descriptor(s.chosen); d.Parent() != nil; d = d.Parent() {
		indexes = append(indexes, d.Index())
	}
	slices.Reverse(indexes)
	header, err := new(sr.ConfluentHeader).AppendEncode(make([]byte, 0, 16), 0, indexes)
	if err != nil {
		return nil, err
	}
	return encode(append(dst, header[idBytes:]...), s.chosen, value)
}

// idBytes is the length of a header before its indexes.
const idBytes = 5
