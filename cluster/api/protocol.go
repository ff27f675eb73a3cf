package api

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
)

// Newest and Oldest are the newest and the oldest version of the protocol between agents, workers and programs that this gstorm
// supports.
//
// Versions 2 to 5 added commands of the replicated log that older agents do not know (fsm.Protocol). Version 6 reads state format 2.
// Version 7 has savepoints, and moves replicas. Version 8 has limited rights. Version 9 has fsm.Move.
const (
	Newest = 9
	Oldest = 1
)

// protocolHeader has the versions that the sender of a request supports, as OLDEST-NEWEST, followed by its version of gstorm.
// Agents and workers must send it (see CheckProtocol); people's programs need not, because they can see from an answer whether
// they understand it.
const protocolHeader = "Gstorm-Protocol"

// SetProtocol adds the header to a request.
func SetProtocol(h http.Header) {
	h.Set(protocolHeader, fmt.Sprintf("%d-%d %s", Oldest, Newest, gstorm.Version()))
}

// limitsSince is the first protocol in which agents apply the limited rights of a forwarded request.
const limitsSince = 8

// SetProtocolOfLimits is SetProtocol for a request that an agent forwards for a user with limited rights. An older agent would give it all
// rights of a member, and refuses it by this header.
func SetProtocolOfLimits(h http.Header) {
	h.Set(protocolHeader, fmt.Sprintf("%d-%d %s (limited rights)", limitsSince, Newest, gstorm.Version()))
}

// CheckProtocol returns an error if the two sides of a request have no common version. member reports that only agents and
// workers make such requests, so the header must not be missing.
func CheckProtocol(h http.Header, member bool) *Error {
	said := h.Get(protocolHeader)
	if said == "" && !member {
		return nil
	}
	spoken, version, _ := strings.Cut(said, " ")
	from, to, _ := strings.Cut(spoken, "-")
	first, err := strconv.Atoi(from)
	last, err2 := strconv.Atoi(to)
	if err == nil && err2 == nil && first <= Newest && Oldest <= last {
		return nil
	}
	who := fmt.Sprintf("gstorm %.40s, which speaks protocol %.20s", version, spoken)
	if version == "" {
		who = "a gstorm that does not name its protocol"
	}
	return &Error{Kind: Protocol, Message: fmt.Sprintf("the client is %s, and the agent is gstorm %s, which speaks %d-%d: install the same version on both",
		who, gstorm.Version(), Oldest, Newest)}
}
