package agent

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/load/secrets"
)

// secretRoutes returns the routes for secrets. The role that may submit topologies may also set and remove secrets, because a
// topology can do anything with them anyway. No route returns a value in clear text: workers get the values sealed.
func (a *Agent) secretRoutes() map[string]route {
	return map[string]route{
		"GET /v1/secrets":               {role: Operate, leader: true, handle: a.getSecrets},
		"PUT /v1/secrets/{name}":        {role: Operate, leader: true, handle: a.putSecret},
		"DELETE /v1/secrets/{name}":     {role: Operate, leader: true, handle: a.deleteSecret},
		"GET /v1/internal/secrets/{id}": {role: Internal, leader: true, handle: a.getSealedSecrets},
	}
}

// getSecrets lists the secrets without their values.
func (a *Agent) getSecrets(w http.ResponseWriter, _ *http.Request) error {
	state, _ := a.consensus.State()
	list := []api.Secret{}
	users := a.secretUsers(state)
	for _, name := range slices.Sorted(maps.Keys(state.Secrets)) {
		s := state.Secrets[name]
		list = append(list, api.Secret{Name: name, Set: s.Set, By: s.By, Topologies: append([]string{}, users[name]...)})
	}
	return a.answer(w, list)
}

// secretUsers returns the names of the topologies that refer to each secret.
func (a *Agent) secretUsers(state *fsm.State) map[string][]string {
	users := map[string][]string{}
	for _, t := range state.Sorted() {
		p, err := a.plans.of(t)
		if err != nil {
			continue // the plan was valid when the topology was submitted, so this does not happen
		}
		uses, _ := secrets.Of(p)
		for _, name := range uses.Names {
			users[name] = append(users[name], t.Name)
		}
	}
	return users
}

// putSecret seals the value of a secret and stores it.
func (a *Agent) putSecret(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	if err := secrets.CheckName(name); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	r.Body = http.MaxBytesReader(w, r.Body, 8*api.MostSecret) // JSON escapes can take several bytes each
	var v api.SecretValue
	if err := read(r, &v); err != nil {
		return err
	}
	if v.Value == "" || len(v.Value) > api.MostSecret {
		return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("the value of secret %s has %d bytes: from 1 to %d are expected", name, len(v.Value), api.MostSecret)}
	}
	if a.vault == nil {
		return &fsm.ConflictError{Reason: "the cluster has no key to seal secrets with: make one by gstorm keygen -o gossip.key, and name it in the setting gossip-key of every agent"}
	}
	if err := a.outdated(&fsm.SetSecret{}); err != nil {
		return err
	}
	v.By = by(r.Context(), v.By)
	if err := a.apply(v.By, &fsm.SetSecret{Name: name, Sealed: a.vault.Seal(name, v.Value), At: time.Now().UTC(), By: v.By}); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// deleteSecret removes a secret that no topology refers to.
func (a *Agent) deleteSecret(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	state, _ := a.consensus.State()
	if state.Secrets[name] == nil {
		return missingSecrets(state, []string{name})
	}
	if users := a.secretUsers(state)[name]; len(users) > 0 {
		return &fsm.ConflictError{Reason: fmt.Sprintf("secret %s is used by %s: kill or upgrade that first", name, strings.Join(users, ", "))}
	}
	by := by(r.Context(), r.URL.Query().Get("by"))
	if err := a.apply(by, &fsm.RemoveSecret{Name: name, By: by}); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// getSealedSecrets answers a worker with the sealed secrets that its topology refers to.
func (a *Agent) getSealedSecrets(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	t, err := state.ByID(r.PathValue("id"))
	if err != nil {
		return err
	}
	p, err := a.plans.of(t)
	if err != nil {
		return err
	}
	uses, err := secrets.Of(p)
	if err != nil {
		return err
	}
	sealed := map[string][]byte{}
	for _, name := range uses.Names {
		if s := state.Secrets[name]; s != nil {
			sealed[name] = s.Sealed
		}
	}
	return a.answer(w, sealed)
}

// checkSecrets returns what is wrong with a topology's references to secrets.
func (a *Agent) checkSecrets(p *plan.Plan) error {
	uses, err := secrets.Of(p)
	if err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	state, _ := a.consensus.State()
	missing := slices.DeleteFunc(uses.Names, func(name string) bool { return state.Secrets[name] != nil })
	if len(missing) > 0 {
		return missingSecrets(state, missing)
	}
	if len(uses.Names) > 0 {
		return a.outdated(&fsm.SetSecret{})
	}
	return nil
}

// missingSecrets returns the error for names of secrets that do not exist.
func missingSecrets(state *fsm.State, names []string) error {
	known := slices.Sorted(maps.Keys(state.Secrets))
	var parts []string
	for _, name := range names {
		text := fmt.Sprintf("there is no secret %q", name)
		if near := gstorm.Nearest(name, known); near != "" {
			text += fmt.Sprintf(", did you mean %q?", near)
		} else if secrets.CheckName(name) == nil {
			text += fmt.Sprintf(": gstorm secret set %s adds it", name)
		}
		parts = append(parts, text)
	}
	return &api.Error{Kind: api.NotFound, Message: strings.Join(parts, "; ")}
}

// outdated returns a *consensus.OutdatedError if there are alive agents that do not know a command. Their workers do not know either what it is
// about: they would use references to secrets as values.
func (a *Agent) outdated(c fsm.Command) error {
	var old []consensus.AgentInfo
	members, _ := a.gossip.Members()
	for _, m := range members {
		if m.Status == gossip.Alive && m.Meta.Protocol < fsm.Protocol(c) {
			old = append(old, a.agentInfo(m.ID))
		}
	}
	if len(old) > 0 {
		return &consensus.OutdatedError{Members: old}
	}
	return nil
}

// openSecret returns the value of a secret. The error is identity.ErrNoKey if the cluster does not have its key.
func (a *Agent) openSecret(name string, sealed []byte) (string, error) {
	if a.vault == nil {
		return "", identity.ErrNoKey
	}
	return a.vault.Open(name, sealed)
}

// reseal finds the secrets that are sealed with an old key, and seals them with the first key, so that the old one can be removed.
// The leader calls it.
func (a *Agent) reseal(state *fsm.State) {
	for name, s := range state.Secrets {
		if a.vault != nil && a.vault.Current(s.Sealed) {
			continue
		}
		value, err := a.openSecret(name, s.Sealed)
		if err == nil {
			err = a.consensus.Apply(&fsm.ResealSecret{Name: name, Revision: s.Revision, Sealed: a.vault.Seal(name, value)})
		}
		if err == nil {
			a.log.Info("a secret is sealed with the new key of the gossip", slog.String("secret", name))
			continue
		}
		if !errors.As(err, new(*consensus.NotLeaderError)) && a.logLimit.Allow("secret "+name) {
			a.log.Warn("a secret can't be sealed with the cluster's key; set it again if that key is lost", slog.String("secret", name), "error", err)
		}
	}
}
