package dependencies

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

const projectFile = "config.json"

// withSpec adds what a streamparse project asks for: the file with the topology's name in the folder that virtualenv_specs of
// config.json names (default: virtualenvs). Lock files of uv and Poetry in the project's folder replace it, because they are
// complete.
func (f finder) withSpec(steps []Step, file string) ([]Step, error) {
	spec, err := f.spec(file)
	if err != nil || spec == "" {
		return steps, err
	}
	python := kinds[pythonKinds]
	pip := python[0]
	own := Step{Lock: spec, Needs: []string{projectFile}, Installs: []string{pip.installs}, folder: ".", files: []string{spec}, kind: pip}
	at := slices.IndexFunc(steps, func(s Step) bool {
		return s.folder == "." && slices.ContainsFunc(python, func(k kind) bool { return k.lock == s.kind.lock })
	})
	switch {
	case at < 0:
		return append([]Step{own}, steps...), nil
	case steps[at].kind.lock == pip.lock:
		steps[at].files = append(steps[at].files, spec)
	case steps[at].Advice != "": // the advice is not needed, because this file can be used
		steps[at] = own
	}
	return steps, nil
}

// spec returns the path of the project's file for a topology, or "" if there is none.
func (f finder) spec(file string) (string, error) {
	if file == "" || f.without(projectFile, false) {
		return "", nil
	}
	content, err := f.root.ReadFile(projectFile)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	var config struct {
		Envs  map[string]any `json:"envs"`
		Specs string         `json:"virtualenv_specs"`
	}
	text, err := textfile.Decode(projectFile, content)
	if err != nil || json.Unmarshal([]byte(text), &config) != nil || config.Envs == nil {
		return "", nil // the file is for something else; errors in a streamparse project are reported by its library, with their place
	}
	if config.Specs == "" {
		config.Specs = "virtualenvs"
	}
	name := path.Base(filepath.ToSlash(file))
	spec := path.Join(config.Specs, strings.TrimSuffix(name, path.Ext(name))+".txt")
	if !filepath.IsLocal(filepath.FromSlash(spec)) {
		return "", problem(projectFile, "virtualenv_specs is "+config.Specs+", which is not in the project", "name a directory of the project")
	}
	there, err := f.complete(&Step{Lock: spec})
	if err != nil || !there {
		return "", err
	}
	return spec, nil
}
