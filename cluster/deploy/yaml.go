package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/sys/yamltoken"
)

// value is a part of the file with its line. A nil *value stands for a missing key.
type value struct {
	at      gstorm.Position
	text    string  // text of a scalar as it is written, without quotes
	scalar  bool    // neither a list nor a mapping
	items   []value // items of a list
	entries []entry // entries of a mapping
}

// entry is a key of a mapping.
type entry struct {
	key   string
	at    gstorm.Position
	value *value
}

// kind describes the value in messages.
func (v *value) kind() string {
	switch {
	case v.scalar:
		return strconv.Quote(v.text)
	case v.entries != nil:
		return "a mapping"
	}
	return "a list"
}

// problems collects what is wrong with a file.
type problems gstorm.Problems

func (p *problems) addf(at gstorm.Position, format string, args ...any) {
	*p = append(*p, gstorm.Problem{Severity: gstorm.Error, At: at, Message: fmt.Sprintf(format, args...)})
}

// parse reads a file in any encoding that textfile supports. Only scalars, lists and mappings are allowed; aliases, anchors and
// tags are errors.
func parse(path string, content []byte) (root *value, wrong problems) {
	text, err := textfile.Decode(path, content)
	if bad := new(textfile.Error); errors.As(err, &bad) {
		wrong.addf(gstorm.Position{File: path, Line: bad.Line}, "%s: %s", bad.Reason, textfile.Fix)
		return nil, wrong
	}
	defer func() {
		if p := recover(); p != nil { // the library has panicked, which the user has to be told
			wrong.addf(gstorm.Position{File: path}, "the YAML can't be read: %v", p)
		}
	}()
	file, err := parser.Parse(yamltoken.Tokenize(text), 0)
	var theirs yaml.Error
	switch {
	case errors.As(err, &theirs):
		at, unseen := gstorm.Position{File: path}, ""
		if t := theirs.GetToken(); t != nil && t.Position != nil {
			at.Line = t.Position.Line
			if lines := strings.Split(text, "\n"); at.Line >= 1 && at.Line <= len(lines) {
				unseen = textfile.Unseen(lines[at.Line-1])
			}
		}
		wrong.addf(at, "%s%s", theirs.GetMessage(), unseen)
		return nil, wrong
	case err != nil:
		wrong.addf(gstorm.Position{File: path}, "%v", err)
		return nil, wrong
	}
	for _, document := range file.Docs {
		switch {
		case document.Body == nil:
		case root != nil:
			wrong.addf(position(path, document.Body), "there is more than one document in the file")
		default:
			root = convert(path, document.Body, &wrong)
		}
	}
	return root, wrong
}

func position(path string, n ast.Node) gstorm.Position {
	at := gstorm.Position{File: path}
	if t := n.GetToken(); t != nil && t.Position != nil {
		at.Line = t.Position.Line
	}
	return at
}

// convert converts a node of the parser. It returns nil for null.
func convert(path string, n ast.Node, wrong *problems) *value {
	v := &value{at: position(path, n)}
	switch n := n.(type) {
	case *ast.AnchorNode, *ast.AliasNode, *ast.TagNode, *ast.MergeKeyNode:
		wrong.addf(v.at, "anchors, aliases and tags are not supported: write the value itself")
		return nil
	case *ast.NullNode:
		return nil
	case ast.MapNode:
		v.entries = []entry{}
		for all := n.MapRange(); all.Next(); {
			key := all.Key()
			e := entry{key: key.GetToken().Value, at: position(path, key)}
			if slices.ContainsFunc(v.entries, func(other entry) bool { return other.key == e.key }) {
				wrong.addf(e.at, "%s is set twice", e.key)
				continue
			}
			e.value = convert(path, all.Value(), wrong)
			v.entries = append(v.entries, e)
		}
	case *ast.SequenceNode:
		for _, item := range n.Values {
			if i := convert(path, item, wrong); i != nil {
				v.items = append(v.items, *i)
			}
		}
	case *ast.LiteralNode:
		v.scalar, v.text = true, n.Value.Value
	case *ast.StringNode:
		v.scalar, v.text = true, n.Value
	case ast.ScalarNode:
		v.scalar, v.text = true, n.GetToken().Value
	default:
		wrong.addf(v.at, "this is not supported: expected a value, a list or a mapping")
		return nil
	}
	return v
}

// keys returns the values of a mapping by key. An unknown key is a problem that names the most similar key.
func (v *value) keys(wrong *problems, what string, known ...string) map[string]*value {
	found := map[string]*value{}
	if v == nil {
		return found
	}
	if v.entries == nil {
		wrong.addf(v.at, "%s is %s: expected a mapping with some of %s", what, v.kind(), strings.Join(known, ", "))
		return found
	}
	for _, e := range v.entries {
		if !slices.Contains(known, e.key) {
			message := fmt.Sprintf("%s has no key %q", what, e.key)
			if near := gstorm.Nearest(e.key, known); near != "" {
				message += fmt.Sprintf(", did you mean %s?", near)
			} else {
				message += ", but " + strings.Join(known, ", ")
			}
			wrong.addf(e.at, "%s", message)
			continue
		}
		found[e.key] = e.value
	}
	return found
}

// string returns a scalar. It returns otherwise if v is nil, and also if v is not a scalar, which is a problem.
func (v *value) string(wrong *problems, what, otherwise string) string {
	if v == nil {
		return otherwise
	}
	switch {
	case !v.scalar:
		wrong.addf(v.at, "%s is %s: expected one value", what, v.kind())
		return otherwise
	case strings.ContainsFunc(v.text, func(c rune) bool { return c < ' ' || c == 0x7f }):
		wrong.addf(v.at, "%s has an invisible character", what)
		return otherwise
	}
	return v.text
}

// list returns a list of scalars. A single scalar is a list with one item.
func (v *value) list(wrong *problems, what string) []string {
	switch {
	case v == nil:
		return nil
	case v.scalar:
		return []string{v.string(wrong, what, "")}
	}
	if v.entries != nil {
		wrong.addf(v.at, "%s is a mapping: expected a list", what)
	}
	var all []string
	for i := range v.items {
		all = append(all, v.items[i].string(wrong, what, ""))
	}
	return all
}

// number returns a whole number from least to most.
func (v *value) number(wrong *problems, what string, least, most, otherwise int) int {
	text := v.string(wrong, what, strconv.Itoa(otherwise))
	n, err := strconv.Atoi(text)
	if err != nil || v != nil && (n < least || n > most) {
		wrong.addf(v.at, "%s is %q: expected an integer from %d to %d", what, text, least, most)
		return otherwise
	}
	return n
}

// truth returns true or false.
func (v *value) truth(wrong *problems, what string, otherwise bool) bool {
	switch v.string(wrong, what, strconv.FormatBool(otherwise)) {
	case "true":
		return true
	case "false":
		return false
	}
	wrong.addf(v.at, "%s is %s: expected true or false", what, v.kind())
	return otherwise
}
