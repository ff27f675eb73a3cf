// Package protobuf converts between messages in Protobuf and the values of tuples, by schemas that are read at run time.
package protobuf

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// builtin has files that Confluent's registry lets schemas import without a reference.
//
//go:embed builtin
var builtin embed.FS

// inline is the name of a schema that is no file.
const inline = "(schema)"

// Language implements schema.Language.
type Language struct{}

// Given implements schema.Language. The option is the text of a schema, a .proto file, or a file with a descriptor set.
func (Language) Given(option string, c schema.Choice) (schema.Schema, error) {
	files, err := load(option, c.ImportPaths)
	if err != nil {
		return nil, err
	}
	chosen, err := choose(files, c.MessageType)
	return single{chosen}, err
}

// Registered implements schema.Language.
func (Language) Registered(text string, references []schema.Reference, c schema.Choice) (schema.Schema, error) {
	texts := map[string]string{inline: text}
	for _, r := range references {
		texts[r.Name] = r.Text
	}
	file, err := compile(inline, protocompile.SourceAccessorFromMap(texts), "register the schema with a reference to it")
	if err != nil {
		return nil, err
	}
	s := &indexed{file: file, strict: c.MessageType != ""}
	s.chosen, s.unchosen = choose([]protoreflect.FileDescriptor{file}, c.MessageType)
	return s, nil
}

// load returns the files whose message types can be chosen.
func load(option string, importPaths []string) ([]protoreflect.FileDescriptor, error) {
	name, text, folders := inline, option, append(slices.Clone(importPaths), ".")
	if !strings.Contains(option, "{") {
		content, err := os.ReadFile(option)
		if err != nil {
			return nil, err
		}
		if filepath.Ext(option) != ".proto" {
			return descriptorSet(option, content)
		}
		name, text, folders[len(folders)-1] = option, string(content), filepath.Dir(option)
	}
	file, err := compile(name, func(path string) (io.ReadCloser, error) {
		if path == name {
			return io.NopCloser(strings.NewReader(text)), nil
		}
		for _, folder := range folders {
			if file, err := os.Open(filepath.Join(folder, path)); !errors.Is(err, fs.ErrNotExist) {
				return file, err
			}
		}
		return nil, fs.ErrNotExist
	}, "add its root directory to the option import_paths")
	return []protoreflect.FileDescriptor{file}, err
}

// compile compiles a file. fix says what to do about an import that open does not have.
func compile(name string, open func(path string) (io.ReadCloser, error), fix string) (protoreflect.FileDescriptor, error) {
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
		Accessor: func(path string) (io.ReadCloser, error) {
			if file, err := open(path); !errors.Is(err, fs.ErrNotExist) {
				return file, err
			}
			if file, err := builtin.Open("builtin/" + path); err == nil {
				return file, nil
			}
			return nil, fmt.Errorf("the import %s is missing: %s", path, fix)
		},
	})}
	files, err := compiler.Compile(context.Background(), name)
	if err != nil {
		return nil, err
	}
	// The compiler's descriptors compute their properties for each call, which makes decoding several times slower.
	var set descriptorpb.FileDescriptorSet
	addFile(&set, files[0], map[string]bool{})
	linked, err := protodesc.NewFiles(&set)
	if err != nil {
		return nil, err
	}
	return linked.FindFileByPath(name)
}

// addFile adds a file and all that it imports.
func addFile(set *descriptorpb.FileDescriptorSet, file protoreflect.FileDescriptor, added map[string]bool) {
	if added[file.Path()] {
		return
	}
	added[file.Path()], set.File = true, append(set.File, protodesc.ToFileDescriptorProto(file))
	for i := range file.Imports().Len() {
		addFile(set, file.Imports().Get(i), added)
	}
}

// descriptorSet returns the files of a set that no other one imports.
func descriptorSet(name string, content []byte) (files []protoreflect.FileDescriptor, err error) {
	var set descriptorpb.FileDescriptorSet
	if proto.Unmarshal(content, &set) != nil || len(set.GetFile()) == 0 {
		return nil, fmt.Errorf("%s is no descriptor set, and its name does not end with .proto", name)
	}
	linked, err := protodesc.NewFiles(&set)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: write it with protoc --include_imports", name, err)
	}
	for file := range linked.RangeFiles {
		if !slices.ContainsFunc(set.GetFile(), func(f *descriptorpb.FileDescriptorProto) bool { return slices.Contains(f.GetDependency(), file.Path()) }) {
			files = append(files, file)
		}
	}
	return files, nil
}

// choose returns the message type with a name, of the files or their imports. The name may lack its package. Without a name, the files must have a
// single type at their top level.
func choose(files []protoreflect.FileDescriptor, name string) (protoreflect.MessageDescriptor, error) {
	var top, found []protoreflect.MessageDescriptor
	for _, file := range files {
		for i := range file.Messages().Len() {
			top = append(top, file.Messages().Get(i))
		}
	}
	if name == "" && len(top) == 1 {
		return top[0], nil
	} else if name == "" {
		return nil, fmt.Errorf("the schema has %d message types: set the option message_type to one of %s", len(top), names(top))
	}
	for seen := map[string]bool{}; len(files) > 0 && found == nil; { // a file's own types hide those of its imports
		var imported []protoreflect.FileDescriptor
		for _, file := range files {
			if !seen[file.Path()] {
				seen[file.Path()], found = true, named(found, file.Messages(), name)
				for i := range file.Imports().Len() {
					imported = append(imported, file.Imports().Get(i))
				}
			}
		}
		files = imported
	}
	if i := slices.IndexFunc(found, func(m protoreflect.MessageDescriptor) bool { return string(m.FullName()) == name }); i >= 0 {
		return found[i], nil
	}
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("the schema has no message type %s: set the option message_type to one of %s", name, names(top))
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("the message type %s is ambiguous: set the option message_type to one of %s", name, names(found))
}

// named appends the types, also nested ones, whose full names end with a name.
func named(found []protoreflect.MessageDescriptor, types protoreflect.MessageDescriptors, name string) []protoreflect.MessageDescriptor {
	for i := range types.Len() {
		m := types.Get(i)
		if strings.HasSuffix("."+string(m.FullName()), "."+name) {
			found = append(found, m)
		}
		found = named(found, m.Messages(), name)
	}
	return found
}

func names(types []protoreflect.MessageDescriptor) string {
	var all []string
	for _, m := range types {
		all = append(all, string(m.FullName()))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}
