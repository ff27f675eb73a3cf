package adapters

import (
	"context"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sys/forkserver"
)

// roleVariable is the variable that tells the user's file why it is loaded: describe or task.
const roleVariable = "GSTORM_ROLE"

// stepsVariable is the variable that tells a task which steps of a flow it runs; see spec/flows.md.
const stepsVariable = "GSTORM_STEPS"

// Interpreted opens files of languages with an interpreter and a Library. It starts the library's boot file with a
// role, the file, and the options of Request:
//
//	INTERPRETER BOOT describe FILE [--component NAME]... [OPTIONS] -- ARGUMENTS
//	INTERPRETER BOOT task     FILE  --component NAME     [OPTIONS] -- ARGUMENTS
//	INTERPRETER BOOT preload  FILE [--component NAME]    [OPTIONS] -- ARGUMENTS
//
// OPTIONS are --class, --env and --name. A NAME is the ID of a component in the file's topology, or the name of a
// component that the file has outside of any topology.
type Interpreted struct {
	// Library is gstorm's library for the language.
	Library Library
	// Command starts the interpreter. Program is the interpreter's word in Command and in the result of Debug.
	Command []string
	Program string
	// Switches returns further arguments of the interpreter after Command, for a task with a configuration; nil:
	// none.
	Switches func(gstorm.Config) []string
	// Env is added to gstorm's environment for all processes.
	Env map[string]string
	// Preloads lets the describing process fork the preloader, which then need not load the same again.
	Preloads bool
	// Limit and Explain are passed to Describer.
	Limit   time.Duration
	Explain func(ctx context.Context) error
	// Debug returns a command that replaces Command and makes the interpreter wait for a debugger on a port of this
	// machine before it runs the file. attach tells the user how to attach one. The error is a gstorm.Problems that
	// says what to install.
	Debug func(ctx context.Context, port int) (command []string, attach string, err error)
}

// Open loads the file in a process that describes it.
func (i Interpreted) Open(ctx context.Context, r Request) (Session, error) {
	library, err := i.Library.Open()
	if err != nil {
		return nil, err
	}
	s := &interpretedSession{interpreted: i, request: r, library: library}
	var options []string
	for _, name := range r.Components {
		options = append(options, "--component", name)
	}
	describer := Describer{
		Command: s.command("describe", options...),
		Env:     s.environment("describe"),
		Limit:   i.Limit,
		Explain: i.Explain,
	}
	if i.Preloads {
		if s.preloader, describer.socket, err = forkserver.Open(); err != nil {
			library.Close()
			return nil, err
		}
		defer func() { _ = describer.socket.Close() }()
	}
	if s.Description, err = describer.Describe(ctx, r); err != nil {
		s.preloader.Close()
		library.Close()
		return nil, err
	}
	if err := s.keepRequested(); err != nil {
		_ = s.Close() // it returns nil
		return nil, err
	}
	return s, nil
}

// keepRequested removes the components that Request.Components does not name. A library describes its whole topology if
// a name can be the ID of a step, because only gstorm knows these IDs.
func (s *interpretedSession) keepRequested() error {
	if len(s.request.Components) == 0 {
		return nil
	}
	t := s.Topology()
	var kept []gstorm.Component
	for _, name := range s.request.Components {
		c, err := t.Lookup(name)
		if err != nil {
			return slices.Concat(t.Problems.Errors(), s.problem(err.Error(), ""))
		}
		c.Inputs = nil
		kept = append(kept, *c)
	}
	t.Components, t.Queries, t.Scripts, t.Tables = kept, nil, nil, nil
	return nil
}

// interpretedSession is an open file.
type interpretedSession struct {
	*Description
	interpreted Interpreted
	request     Request
	library     LibraryCopy
	preloader   *forkserver.Server // nil: the describing process can fork none
}

// Launch returns how to start a task. The task loads the same file again, with the same arguments and working
// directory, so that it finds everything that it requires.
func (s *interpretedSession) Launch(c *gstorm.Component) (Launch, error) {
	command, config := s.interpreted.Command, s.Topology().Config.Merge(c.Config)
	if switches := s.interpreted.Switches; switches != nil {
		command = append(slices.Clone(command), switches(config)...)
	}
	launch := Launch{Command: s.direct(s.commandBy(command, "task", "--component", c.ID)), Env: s.taskEnvironment(c)}
	if forks, given, _ := config.Bool(gstorm.Preload); forks || !given { // the validator reports a wrong value
		launch.Preload = s.preloadOf(c, command, launch.Env)
	}
	return launch, nil
}

// preloadOf returns how the tasks of c are forked, or nil if the file has not asked for that. env is that of the tasks.
func (s *interpretedSession) preloadOf(c *gstorm.Component, interpreter []string, env map[string]string) *child.Preload {
	var options []string
	if !s.preload.All {
		if !slices.Contains(s.preload.Components, c.ID) {
			return nil
		}
		options = []string{"--component", c.ID}
	}
	p := &child.Preload{
		Command: s.direct(s.commandBy(interpreter, "preload", options...)), Env: s.environment("task"), Own: slices.Sorted(maps.Keys(env)),
		Version: s,
	}
	if s.preload.Running && slices.Equal(interpreter, s.interpreted.Command) {
		p.Running = s.preloader
	}
	return p
}

// LaunchDebugged starts a task under the debugger of its language.
func (s *interpretedSession) LaunchDebugged(ctx context.Context, c *gstorm.Component, port int) (Launch, string, error) {
	command, attach, err := s.interpreted.Debug(ctx, port)
	if err != nil {
		return Launch{}, "", err
	}
	launch := Launch{
		Command: s.direct(s.commandBy(command, "task", "--component", c.ID)), Env: s.taskEnvironment(c),
	}
	return launch, attach, nil
}

// Close ends the describing process and removes a library that only this session has.
func (s *interpretedSession) Close() error {
	s.preloader.Close()
	err := s.Description.Close()
	s.library.Close()
	return err
}

// command returns the command that loads the file in a role.
func (s *interpretedSession) command(role string, options ...string) []string {
	return s.commandBy(s.interpreted.Command, role, options...)
}

// commandBy is command with another way to start the interpreter.
func (s *interpretedSession) commandBy(interpreter []string, role string, options ...string) []string {
	argv := append(slices.Clone(interpreter), s.library.Boot(), role, s.request.File)
	for _, option := range [][2]string{{"--class", s.request.Class}, {"--env", s.request.Env}, {"--name", s.request.Name}} {
		if option[1] != "" {
			argv = append(argv, option[0], option[1])
		}
	}
	argv = append(argv, options...)
	return append(append(argv, "--"), s.request.Args...)
}

// shims is the name of the folder in which version managers (pyenv, rbenv, asdf, ...) have scripts that choose and
// start an interpreter.
const shims = "shims"

// direct replaces such a script by the interpreter that it has started, because the script takes longer than the
// interpreter's own start.
func (s *interpretedSession) direct(argv []string) []string {
	found := s.interpreted.Program
	if s.Description.program == "" || filepath.Base(filepath.Dir(found)) != shims {
		return argv
	}
	if at := slices.Index(argv, found); at >= 0 {
		argv[at] = s.Description.program
	}
	return argv
}

// taskEnvironment returns the variables of a task of c.
func (s *interpretedSession) taskEnvironment(c *gstorm.Component) map[string]string {
	env := s.environment("task")
	if plan, runsSteps := c.Config[gstorm.CallSteps].(string); runsSteps {
		env[stepsVariable] = plan
	}
	if len(c.Fused) == 0 {
		return env
	}
	var steps []map[string]any
	for _, step := range c.Fused {
		planned := map[string]any{"source": step.Source, "emits": step.Emits}
		if len(step.Types) > 0 {
			planned["types"] = typed.Trees(step.Types)
		}
		if step.Tags {
			planned["tags"] = true
		}
		if step.Tagged {
			planned["tagged"] = true
		}
		steps = append(steps, planned)
	}
	text, _ := json.Marshal(map[string]any{"last": c.Fused[len(c.Fused)-1].Key, "steps": steps}) // strings can always be encoded
	env[stepsVariable] = string(text)
	return env
}

func (s *interpretedSession) environment(role string) map[string]string {
	env := map[string]string{roleVariable: role}
	for name, value := range s.interpreted.Env {
		env[name] = value
	}
	return env
}
