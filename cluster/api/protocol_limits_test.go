package api

import (
	"fmt"
	"net/http"
	"testing"
)

// TestOlderAgentsRefuseLimitedRequests: agents up to protocol 7 would answer them with all rights. They refuse a request whose oldest protocol
// is newer than their own.
func TestOlderAgentsRefuseLimitedRequests(t *testing.T) {
	h := http.Header{}
	SetProtocolOfLimits(h)
	var oldest int
	if _, err := fmt.Sscanf(h.Get(protocolHeader), "%d-", &oldest); err != nil || oldest <= 7 || CheckProtocol(h, true) != nil {
		t.Errorf("%v, %v", h, err)
	}
}
