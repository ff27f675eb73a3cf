package flux

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/sys/yamltoken"
)

// maxAliased is the maximum number of nodes that the aliases of a document may expand to. No topology needs as many, but ten lines with
// aliases of aliases can expand to billions.
const maxAliased = 100_000

// maxDepth is how deep lists and mappings may be nested.
const maxDepth = 200

// parse reads a document as a tree of nodes. An empty document is a node of kind null.
func parse(s source) (*node, *gstorm.Problem) {
	file, err := parseText(s.text)
	if err != nil {
		return nil, syntaxError(s, err)
	}
	c := converter{source: s, anchors: map[string]*node{}}
	var root *node
	for _, document := range file.Docs {
		if document.Body == nil {
			continue
		}
		if root != nil {
			return nil, syntaxProblem(c.at(document.Body), 0, "there is more than one document in the file")
		}
		if root, err = c.node(document.Body, 0); err != nil {
			return nil, syntaxError(s, err)
		}
	}
	if root == nil {
		root = &node{kind: null, at: s.position(1)}
	}
	return root, nil
}

// parseText calls the parser of the YAML library. It returns panics of the parser as errors, because a text of a user can cause them.
func parseText(text string) (file *ast.File, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the YAML can't be read: %v", p)
		}
	}()
	tokens := yamltoken.Tokenize(text)
	if t := tooDeep(tokens); t != nil {
		return nil, &nodeError{t, fmt.Sprintf("lists and mappings are nested more than %d deep", maxDepth)}
	}
	return parser.Parse(tokens, 0)
}

// tooDeep finds the place where brackets, or values that begin in one line (- - -), are nested too deep. The time of the parser grows with
// the square of the depth, and a stack overflow can't be recovered from.
func tooDeep(tokens token.Tokens) *token.Token {
	brackets, begun, line := 0, 0, 0
	for _, t := range tokens {
		if t.Position != nil && t.Position.Line != line {
			begun, line = 0, t.Position.Line
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets--
		case token.SequenceEntryType, token.MappingKeyType, token.TagType, token.AnchorType:
			begun++
		case token.CollectEntryType:
			begun = 0
		}
		if max(brackets, begun) > maxDepth {
			return t
		}
	}
	return nil
}

// nodeError is an error about a node that the parser has accepted.
type nodeError struct {
	token   *token.Token
	message string
}

func (e *nodeError) Error() string { return e.message }

func syntaxError(s source, err error) *gstorm.Problem {
	var own *nodeError
	var theirs yaml.Error
	message, t := err.Error(), (*token.Token)(nil)
	switch {
	case errors.As(err, &own):
		message, t = own.message, own.token
	case errors.As(err, &theirs):
		message, t = theirs.GetMessage(), theirs.GetToken()
	}
	if t == nil || t.Position == nil {
		return syntaxProblem(gstorm.Position{File: s.file}, 0, message)
	}
	if lines := strings.Split(s.text, "\n"); t.Position.Line >= 1 && t.Position.Line <= len(lines) {
		message += textfile.Unseen(lines[t.Position.Line-1])
	}
	return syntaxProblem(s.position(t.Position.Line), t.Position.Column, message)
}

// syntaxProblem is a problem with the YAML itself; column 0: unknown.
func syntaxProblem(at gstorm.Position, column int, message string) *gstorm.Problem {
	if column > 0 {
		message = fmt.Sprintf("column %d: %s", column, message)
	}
	return &gstorm.Problem{Severity: gstorm.Error, Message: message, At: at}
}
