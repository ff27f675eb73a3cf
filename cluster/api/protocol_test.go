package api

import (
	"net/http"
	"strings"
	"testing"
)

// TestCheckProtocol checks that one common version is enough, and that the error names the versions of both sides otherwise.
func TestCheckProtocol(t *testing.T) {
	own := http.Header{}
	SetProtocol(own)
	for name, tc := range map[string]struct {
		said   string
		member bool
		want   string // "": accepted
	}{
		"this version":       {own.Get(protocolHeader), true, ""},
		"one that knows it":  {"1-5 0.4.0", true, ""},
		"a program":          {"", false, ""},
		"a newer one":        {"98-99 0.4.0", true, "the client is gstorm 0.4.0, which speaks protocol 98-99, and the agent is gstorm"},
		"a newer program":    {"98-99 0.4.0", false, "install the same version on both"},
		"an older one":       {"0-0 0.0.1", true, "the client is gstorm 0.0.1, which speaks protocol 0-0"},
		"one without a word": {"", true, "a gstorm that does not name its protocol"},
		"nonsense":           {"many", true, "a gstorm that does not name its protocol"},
	} {
		h := http.Header{}
		if tc.said != "" {
			h.Set(protocolHeader, tc.said)
		}
		switch err := CheckProtocol(h, tc.member); {
		case tc.want == "" && err != nil:
			t.Errorf("%s: %v", name, err)
		case tc.want != "" && (err == nil || err.Kind != Protocol || !strings.Contains(err.Message, tc.want)):
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
}
