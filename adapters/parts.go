package adapters

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/gstorm/gstorm"
)

// Open opens the file of r with the adapter for its ending, and also the other files from which components of its
// topology come, with theirs. Such a file declares the outputs of its components and how to start their tasks. The
// error is a gstorm.Problems if the user can correct it. The caller must close the Session.
func Open(ctx context.Context, r Request, all []Adapter) (Session, error) {
	a, err := ForFile(r.File, all)
	if err != nil {
		return nil, err
	}
	s, err := a.Open(ctx, r)
	if err != nil {
		return nil, err
	}
	return OpenParts(ctx, s, 0, r, all)
}

// OpenParts opens the other files of a session's components from an index on, for those that were added after Open. It returns the
// session that replaces s. If that fails it closes the session.
func OpenParts(ctx context.Context, s Session, first int, r Request, all []Adapter) (Session, error) {
	parts := foreignParts(s.Topology().Components[first:], r.File)
	if len(parts) == 0 {
		return s, nil
	}
	m := &mixed{Session: s, parts: parts}
	if err := m.open(ctx, r, all); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	return m, nil
}

// mixed is a file whose topology has components from other files.
type mixed struct {
	Session
	parts []*part // by file
}

// part is another file, with the topology's components that come from it.
type part struct {
	file       string
	components []*gstorm.Component
	session    Session
}

// foreignParts returns the other files of components, in the order in which they name them. file is the topology's own
// file.
func foreignParts(components []gstorm.Component, file string) []*part {
	var parts []*part
	for i := range components {
		c := &components[i]
		if c.Implementation.Type != gstorm.FileImplementation || c.Implementation.File == "" {
			continue
		}
		name := PartFile(file, c.Implementation.File)
		at := slices.IndexFunc(parts, func(p *part) bool { return p.file == name })
		if at < 0 {
			at, parts = len(parts), append(parts, &part{file: name})
		}
		parts[at].components = append(parts[at].components, c)
	}
	return parts
}

// PartFile returns the path of a component's file. named is its path in the topology's file: relative to the folder of that file, or
// to the working directory if only that has it. file is the path of the topology's file.
func PartFile(file, named string) string {
	if filepath.IsAbs(named) {
		return named
	}
	near := filepath.Join(filepath.Dir(file), named)
	if _, err := os.Stat(near); err != nil {
		if _, err := os.Stat(named); err == nil {
			return named
		}
	}
	return near
}

// open opens all parts at once, and adds their declarations to the topology. It returns all problems of the parts as
// one gstorm.Problems.
func (m *mixed) open(ctx context.Context, r Request, all []Adapter) error {
	errs := make([]error, len(m.parts))
	var opening sync.WaitGroup
	for i, p := range m.parts {
		opening.Go(func() { errs[i] = p.open(ctx, r, all) })
	}
	opening.Wait()
	var problems gstorm.Problems
	for i, p := range m.parts {
		var found gstorm.Problems
		switch {
		case errs[i] == nil:
			problems = append(problems, p.settle()...)
		case errors.As(errs[i], &found):
			problems = append(problems, p.explained(found)...)
		default:
			return errs[i]
		}
	}
	if len(problems.Errors()) > 0 {
		return problems
	}
	return nil
}

func (p *part) open(ctx context.Context, r Request, all []Adapter) error {
	a, err := ForFile(p.file, all)
	if err != nil {
		return err
	}
	r.File, r.Class, r.Components = p.file, "", nil
	for _, c := range p.components {
		if !slices.Contains(r.Components, c.Implementation.Component) {
			r.Components = append(r.Components, c.Implementation.Component)
		}
	}
	p.session, err = a.Open(ctx, r)
	return err
}

// explained adds to the problems of a part which component needs it.
func (p *part) explained(found gstorm.Problems) gstorm.Problems {
	c := p.components[0]
	return append(slices.Clone(found), gstorm.Problem{
		Severity: gstorm.Error, At: c.At,
		Message: fmt.Sprintf("%s %q can't be had from %s", c.Kind, c.ID, p.file),
	})
}

// settle adds the part's declarations to the topology's components.
func (p *part) settle() gstorm.Problems {
	problems := slices.Clone(p.session.Topology().Problems)
	for _, c := range p.components {
		if message := p.settleOne(c); message != "" {
			problems = append(problems, gstorm.Problem{Severity: gstorm.Error, Message: fmt.Sprintf("%s %q: %s", c.Kind, c.ID, message), At: c.At})
		}
	}
	return problems
}

// settleOne does so for one component. It returns what is wrong with it, or "".
func (p *part) settleOne(c *gstorm.Component) string {
	name := c.Implementation.Component
	theirs := p.session.Topology().Component(name)
	switch {
	case theirs == nil:
		return fmt.Sprintf("%s has no component %s", p.file, name)
	case theirs.Kind != c.Kind:
		return fmt.Sprintf("%s of %s is a %s, it is declared as a %s", name, p.file, theirs.Kind, c.Kind)
	case theirs.Implementation.File != "":
		return fmt.Sprintf("%s of %s is itself of another file; name %s:%s", name, p.file, theirs.Implementation.File, theirs.Implementation.Component)
	}
	if len(c.Outputs) == 0 {
		c.Outputs = theirs.Outputs
	}
	c.Class, c.Steps, c.Fused, c.Reads = theirs.Class, theirs.Steps, theirs.Fused, theirs.Reads
	c.Config = theirs.Config.Merge(c.Config)
	if theirs.Implementation.Type != gstorm.FileImplementation {
		c.Implementation = theirs.Implementation // a command, or one of gstorm's own, whose id in the other file it is
	}
	return ""
}

// Launch asks the session of the component's file.
func (m *mixed) Launch(c *gstorm.Component) (Launch, error) {
	session, c := m.of(c)
	return session.Launch(c)
}

// LaunchDebugged asks the session of the component's file.
func (m *mixed) LaunchDebugged(ctx context.Context, c *gstorm.Component, port int) (Launch, string, error) {
	session, c := m.of(c)
	d, ok := session.(Debugged)
	if !ok {
		return Launch{}, "", errors.New("its language has no debugger here")
	}
	return d.LaunchDebugged(ctx, c, port)
}

// of returns the session of a component's file, and the component as that file declares it.
func (m *mixed) of(c *gstorm.Component) (Session, *gstorm.Component) {
	for _, p := range m.parts {
		for _, of := range p.components {
			if of.ID == c.ID && c.Implementation.File != "" {
				theirs := *p.session.Topology().Component(c.Implementation.Component)
				theirs.Config = m.Topology().Config.Merge(c.Config) // it runs here
				theirs.Fused = c.Fused
				return p.session, &theirs
			}
		}
	}
	return m.Session, c
}

// Close closes all files.
func (m *mixed) Close() error {
	errs := []error{m.Session.Close()}
	for _, p := range m.parts {
		if p.session != nil {
			errs = append(errs, p.session.Close())
		}
	}
	return errors.Join(errs...)
}
