package gossip

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
)

// prelude is the beginning of each line of a handshake. It is followed by the version of the format, which changes only if older
// agents could not understand a line. New fields do not need a new version.
const prelude = "gstorm-gossip/"

// formatVersion is the version that this agent uses.
const formatVersion = "1"

// maxHandshake is the maximum length of a line in bytes.
const maxHandshake = 16 << 10

// handshake is the first line on a stream, sent by the agent that connects. It is necessary because memberlist does not tell an
// agent why it is ignored, and because memberlist's own messages can be read only if keys and all else match. So the two agents
// first compare everything that would make them members of different clusters.
type handshake struct {
	Announcement announcement `json:"card"`
	ID           string       `json:"id"`
	Gossip       string       `json:"gossip"` // address for gossip
	Cluster      string       `json:"cluster"`
	Keys         []string     `json:"keys,omitempty"` // fingerprints of the keys, the one that encrypts first
	Secure       bool         `json:"secure,omitempty"`
}

// reply is the line that the other agent answers with.
type reply struct {
	ID      string   `json:"id"` // id of the agent that answers
	Name    string   `json:"name"`
	Address string   `json:"address,omitempty"` // address for requests
	Cluster string   `json:"member,omitempty"`  // id of the agent's cluster
	Refusal *Refusal `json:"refused,omitempty"`
}

// Refusal says why an agent is refused.
type Refusal struct {
	Kind   string `json:"kind"`
	Reason string `json:"reason"` // with a hint what to do
}

// Kinds of refusals. Recovered, TakenID and TakenName may pass by themselves, see temporary.
const (
	OtherForm     = "form"      // another version of the handshake, or none
	OtherCluster  = "cluster"   // another name of the cluster
	OtherProtocol = "protocol"  // no common protocol version
	OtherKey      = "key"       // another key, no key, or a key where there should be none
	OtherTLS      = "tls"       // one side has certificates, the other has none
	OtherData     = "data"      // the data folder belongs to another cluster
	Recovered     = "recovered" // one cluster was recovered from the other
	TakenID       = "id"        // a running agent has the same id
	TakenName     = "name"      // a running agent has the same name
)

// temporary reports whether a later attempt may succeed: the agent with the same id or name may leave, and an agent of the
// cluster before a recovery joins the recovered one.
func (r *Refusal) temporary() bool {
	return r.Kind == TakenID || r.Kind == TakenName || r.Kind == Recovered
}

// RefusedError says that all agents that were asked have refused this agent, for reasons that do not pass by themselves.
type RefusedError struct {
	Name, Address string // of one of them
	Reason        string
}

// Error says which agent has refused this one, and why.
func (e *RefusedError) Error() string {
	return fmt.Sprintf("this agent can't join the cluster: %s at %s refuses it, because %s", orSomebody(e.Name), e.Address, e.Reason)
}

// attempt is the result of trying to join other agents.
type attempt struct {
	own       int // how many addresses were those of this agent itself
	refusals  int
	temporary bool          // at least one refusal is temporary
	last      *RefusedError // a refusal that is not temporary, or nil
}

// refused notes that an agent has refused this one.
func (g *Gossip) refused(address, name string, r *Refusal) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.attempt.refusals++
	if r.temporary() {
		g.attempt.temporary = true
		return
	}
	g.attempt.last = &RefusedError{name, address, r.Reason}
}

// foundSelf notes that an address was this agent's own.
func (g *Gossip) foundSelf() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.attempt.own++
}

// fingerprint returns a text that identifies a key without revealing it.
func fingerprint(key []byte) string {
	m := hmac.New(sha256.New, key)
	_, _ = m.Write([]byte("gstorm: which key of the gossip is it?")) // never returns an error
	return hex.EncodeToString(m.Sum(nil)[:8])
}

func fingerprints(keys [][]byte) (list []string) {
	for _, k := range keys {
		list = append(list, fingerprint(k))
	}
	return list
}

// handshake returns the handshake of this agent.
func (g *Gossip) handshake() handshake {
	g.mu.Lock()
	defer g.mu.Unlock()
	return handshake{
		Announcement: g.announcement, ID: g.options.ID, Gossip: g.address, Cluster: g.options.Cluster, Keys: fingerprints(g.options.Keys), Secure: g.options.Secure,
	}
}

// check returns why an agent is refused, or nil. Both agents log the reason, so "it" in the text always means the agent that
// connects.
func (g *Gossip) check(it *handshake) *Refusal {
	g.mu.Lock()
	defer g.mu.Unlock()
	if it.Cluster != g.options.Cluster {
		return refuse(OtherCluster, "it belongs to the cluster %q, and this one is %q: set its cluster to %[2]s, or give it the addresses of its own cluster", it.Cluster, g.options.Cluster)
	}
	if r := g.checkKeys(it.Keys); r != nil {
		return r
	}
	switch {
	case it.Secure && !g.options.Secure:
		return refuse(OtherTLS, "it has certificates, and the cluster has none: give certificates to all agents, or remove its settings ca, cert and key")
	case !it.Secure && g.options.Secure:
		return refuse(OtherTLS, "it has no certificate, but the cluster uses them: give it one (settings ca, cert and key; gstorm tls makes them)")
	}
	if r := checkMeta(g.announcement.Meta, it.Announcement.Meta, it.Cluster); r != nil {
		return r
	}
	for _, m := range g.members {
		switch same := m.ID == it.ID; {
		case m.Status != Alive:
		case same && m.Gossip != it.Gossip:
			return refuse(TakenID, "another running agent, at %s, has the same id: was a data directory copied? Each agent needs one of its own", m.Gossip)
		case !same && m.Meta.Name == it.Announcement.Name:
			return refuse(TakenName, "another running agent, at %s, has the same name, %q: give it another name (setting name), unless the other agent is about to stop", m.Gossip, it.Announcement.Name)
		}
	}
	return nil
}

func refuse(kind, format string, args ...any) *Refusal {
	return &Refusal{kind, fmt.Sprintf(format, args...)}
}

// checkMeta returns why an agent with a description can't be a member, or nil.
func checkMeta(own, other Meta, cluster string) *Refusal {
	switch {
	case other.Oldest > own.Protocol || own.Oldest > other.Protocol:
		return refuse(OtherProtocol, "it is gstorm %s with %s, and the cluster is gstorm %s with %s: install the same version on all machines",
			other.Version, protocols(other), own.Version, protocols(own))
	case Succeeds(own.Cluster, other.Cluster):
		return refuse(Recovered, "its cluster was recovered without it; it will join the recovered cluster by itself")
	case Succeeds(other.Cluster, own.Cluster):
		return refuse(Recovered, "the agent that it asks still belongs to the cluster before the recovery; that agent will join the recovered cluster by itself")
	case other.Cluster != "" && own.Cluster != "" && other.Cluster != own.Cluster:
		return refuse(OtherData, "its data directory belongs to another cluster, which is also called %q: start it with an empty one, or give it the addresses of its own cluster", cluster)
	}
	return nil
}

// checkKeys returns a refusal if one of the agents can't decrypt what the other one encrypts, or nil.
func (g *Gossip) checkKeys(its []string) *Refusal {
	own := fingerprints(g.options.Keys)
	switch {
	case len(its) == 0 && len(own) > 0:
		return &Refusal{OtherKey, "it has no gossip key, but the cluster has one: give it the cluster's key (setting gossip-key)"}
	case len(its) > 0 && len(own) == 0:
		return &Refusal{OtherKey, "it has a gossip key, but the cluster has none: give a key to all agents, or remove its setting gossip-key"}
	case len(its) > 0 && (!slices.Contains(own, its[0]) || !slices.Contains(its, own[0])):
		return &Refusal{OtherKey, "its gossip key is not the cluster's: give it the cluster's key (setting gossip-key)"}
	}
	return nil
}

// protocols returns the protocol versions that an agent speaks, as text.
func protocols(m Meta) string {
	if m.Oldest == m.Protocol {
		return fmt.Sprintf("protocol %d", m.Protocol)
	}
	return fmt.Sprintf("protocols %d to %d", m.Oldest, m.Protocol)
}

// writeLine writes a line of a handshake.
func writeLine(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s%s %s\n", prelude, formatVersion, text)
	return err
}

// formatError says that the other side uses another version of the handshake, or none.
type formatError struct{ version string }

// Error says which of the two it is.
func (e *formatError) Error() string {
	if e.version == "" {
		return "it does not send the handshake of this version: is it another version of gstorm, or no agent at all?"
	}
	return fmt.Sprintf("it uses version %.20q of the handshake, and this gstorm version %s: install the same gstorm on all machines", e.version, formatVersion)
}

// readLine reads a line of a handshake. It returns early if the first byte shows that there is none.
func readLine(r *bufio.Reader, v any) error {
	start, err := r.Peek(1)
	if err != nil {
		return err
	}
	if start[0] != prelude[0] {
		return &formatError{}
	}
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		line = append(line, part...)
		if err == nil {
			break
		}
		if err != bufio.ErrBufferFull {
			return err
		}
		if len(line) > maxHandshake {
			return &formatError{}
		}
	}
	rest, ok := strings.CutPrefix(string(line), prelude)
	spoken, text, split := strings.Cut(rest, " ")
	switch {
	case !ok || !split:
		return &formatError{}
	case spoken != formatVersion:
		return &formatError{spoken}
	}
	return json.Unmarshal([]byte(text), v)
}

// bufferedConn is a stream after its handshake. Bytes that were read too far are returned first.
type bufferedConn struct {
	net.Conn
	from *bufio.Reader
}

// Read returns the buffered bytes, and then those of the stream.
func (c *bufferedConn) Read(p []byte) (int, error) { return c.from.Read(p) }
