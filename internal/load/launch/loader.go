package launch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	fluxadapter "github.com/gstorm/gstorm/adapters/flux"
	"github.com/gstorm/gstorm/adapters/goplugin"
	"github.com/gstorm/gstorm/adapters/javascript"
	"github.com/gstorm/gstorm/adapters/python"
	"github.com/gstorm/gstorm/adapters/ruby"
	"github.com/gstorm/gstorm/adapters/sqlfile"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/survey"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/typing"
	"github.com/gstorm/gstorm/internal/query/sharing"
	"github.com/gstorm/gstorm/stream/sql"
)

// Adapters returns the adapters of all languages that gstorm supports.
func Adapters() []adapters.Adapter {
	return []adapters.Adapter{ruby.Adapter{}, python.Adapter{}, javascript.Adapter{}, goplugin.Adapter{}, fluxadapter.Adapter{}, sqlfile.Adapter{}}
}

// Builtins are the built-in components that a topology can name. builtin.Catalog implements it.
type Builtins interface {
	// Outline is a gstorm.Builtins.
	Outline(kind gstorm.Kind, impl *gstorm.Implementation, inputs []gstorm.Fields) (gstorm.Outline, error)
	// Find returns the definition of a component.
	Find(kind gstorm.Kind, name string) (*catalog.Definition, error)
	// New returns the constructor of a component: spout or bolt, depending on kind.
	New(kind gstorm.Kind, impl *gstorm.Implementation) (spout func() gstorm.Spout, bolt func() gstorm.Bolt, err error)
}

// Loader loads topologies. Both fields must be set.
type Loader struct {
	Adapters []adapters.Adapter
	Builtins Builtins
}

// Selection names a topology and changes its configuration.
type Selection struct {
	Request  adapters.Request
	Settings gstorm.Config // override the configuration of the file
	// WholeQueries has each query compute its views itself, for callers that feed single components or run them elsewhere.
	WholeQueries bool
}

// Loaded is a topology that was loaded, and its open files. The caller closes it after the last task has ended.
type Loaded struct {
	Selection
	Session  adapters.Session
	Topology *gstorm.Topology           // with the name and the settings of the Selection
	Problems gstorm.Problems            // all errors and warnings
	Launches map[string]adapters.Launch // how to start the tasks of a component, by its ID

	builtins Builtins
}

// InterruptedError says that the context ended while a file was loaded.
type InterruptedError struct{ File string }

// Error returns the message for the user.
func (e *InterruptedError) Error() string { return "interrupted while loading " + e.File }

// Load loads the topology of a file and validates it. The error is a gstorm.Problems if the file does not describe a topology, and an
// *InterruptedError if ctx ended before it was loaded. A topology with mistakes is no error: see Loaded.Invalid.
func (l Loader) Load(ctx context.Context, s Selection) (*Loaded, error) {
	var loaded *Loaded
	session, err := adapters.Open(ctx, s.Request, l.Adapters)
	if err == nil {
		loaded, err = l.inspect(ctx, session, s)
	}
	if err != nil && ctx.Err() != nil {
		return nil, &InterruptedError{s.Request.File}
	}
	return loaded, err
}

// Take does the same for a topology that a program has built. It opens the files that components come from, and changes t. The request's File
// is not used.
func (l Loader) Take(ctx context.Context, t *gstorm.Topology, s Selection) (*Loaded, error) {
	session, err := adapters.OpenBuilt(ctx, t, s.Request, l.Adapters)
	if err != nil {
		return nil, err
	}
	return l.inspect(ctx, session, s)
}

// inspect completes and validates the topology of a session. After an error the session is closed.
func (l Loader) inspect(ctx context.Context, session adapters.Session, s Selection) (*Loaded, error) {
	t := session.Topology()
	t.Config = t.Config.Merge(s.Settings)
	t.ReplaceSpouts(l.Builtins.Outline)
	declared := len(t.Components)
	queries := sql.Settle(t, l.Builtins.Outline)
	session, err := adapters.OpenParts(ctx, session, min(declared, len(t.Components)), s.Request, l.Adapters) // of functions that SQL calls
	if err != nil {
		return nil, err
	}
	if s.Request.Name != "" {
		t.Name = s.Request.Name
	}
	l.typeOptions(t)
	t.SettleBuiltins(l.Builtins.Outline)
	types := slices.Concat(typing.Settle(t, l.Builtins.Outline), tables.Settle(t, l.Builtins.Outline))
	digestCode(t, s.Request.File)
	launches, problems := adapters.Launches(session, s.Request.Logger) // they depend on the configuration and on the fields of flows
	whole := *t                                                        // t keeps only the problems that the file's process has reported
	_, references := secrets.Check(t)
	whole.Problems = slices.Concat(whole.Problems, queries, types, problems, references, checkResnapshot(t))
	loaded := &Loaded{
		Selection: s, Session: session, Topology: t, Problems: secrets.Problems(t, whole.Validate(l.Builtins.Outline)), Launches: launches, builtins: l.Builtins,
	}
	if !s.WholeQueries && loaded.Invalid() == nil {
		if err := sharing.Add(t, l.Builtins.Outline); err != nil {
			return nil, errors.Join(fmt.Errorf("share the views of SQL: %w", err), session.Close())
		}
	}
	return loaded, nil
}

// typeOptions converts the options that SQL has in quotes, so that validation, descriptions and workers all see the same values.
func (l Loader) typeOptions(t *gstorm.Topology) {
	for i := range t.Components {
		c := &t.Components[i]
		if c.Implementation.Type != gstorm.BuiltinImplementation {
			continue
		}
		if d, err := l.Builtins.Find(c.Kind, c.Implementation.Name); err == nil { // validation reports the error
			c.Implementation.Options = d.Typed(c.Implementation.Options)
		}
	}
}

// Invalid returns all problems if one of them is an error, else nil: the topology can run.
func (l *Loaded) Invalid() error {
	if len(l.Problems.Errors()) > 0 {
		return l.Problems
	}
	return nil
}

// Survey is evolve.Plan.Survey for a version of the topology that does not start yet. A source whose secret is missing can't be asked.
func (l *Loaded) Survey(ctx context.Context, p *evolve.Plan, version *plan.Plan, source secrets.Source) error {
	if !p.NeedsSurvey() {
		return nil
	}
	opened, _ := secrets.Open(ctx, secrets.Options{Plan: version, Logger: slog.New(slog.DiscardHandler), Source: source, Missing: secrets.HowToGive})
	p.Survey(l.Connectors(ctx, version, opened), false)
	return opened.Close()
}

// Connectors returns what asks the sources of a version, with secrets that may be nil.
func (l *Loaded) Connectors(ctx context.Context, version *plan.Plan, opened *secrets.Store) survey.Connectors {
	return survey.Connectors{Context: ctx, Version: version, Builtin: l.builtins.New, Secrets: opened}
}

// Choice returns a line for the user that says which of several topologies in the file was loaded. It is empty if the file has only
// one, or the request named the class.
func (l *Loaded) Choice() string {
	if len(l.Topology.Classes) < 2 || l.Request.Class != "" {
		return ""
	}
	return fmt.Sprintf("%s: holds %d topologies (%s), taking %s; -c CLASS takes another", l.Request.File,
		len(l.Topology.Classes), strings.Join(l.Topology.Classes, ", "), l.Topology.Class)
}

// Extension returns the extension of a file in lower case. It identifies the file's language. For a directory, which is a Go package, it is .go.
func Extension(file string) string {
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return ".go"
	}
	return strings.ToLower(filepath.Ext(file))
}

// Close ends the processes that have loaded the files and removes what they need on disk.
func (l *Loaded) Close() error { return l.Session.Close() }
