package settings

import (
	"strings"
	"testing"
)

// loginValues are values for the settings of access, and loginNeeds is what oidc-issuer needs in a file.
var loginValues = map[string]string{
	"read-state": "false", "public-url": "https://ops/g", "oidc-issuer": "https://id", "oidc-client": "c", "oidc-secret": "s", "oidc-groups": "g",
	"oidc-groups-claim": "teams", "oidc-scopes": "email,teams", "oidc-session": "1h",
}

const loginNeeds = "public-url: https://ops\noidc-client: c\noidc-secret: s\noidc-groups: g\ntokens: t\ngossip-key: k\n"

func TestMistakesOfALogin(t *testing.T) {
	for line, want := range map[string]string{
		"--oidc-issuer=id.example.com":                                 "expected the URL of a provider",
		"--oidc-issuer=http://id.example.com":                          "a login needs https",
		"--oidc-issuer=https://id --public-url=http://ops.example.com": "a login needs https",
		"--oidc-issuer=https://id --oidc-session=0s":                   "at least a second",
		"--public-url=/gstorm":                                         "expected a URL such as",
		"--public-url=https://ops/a/../b":                              "expected a URL such as",
	} {
		if _, err := Load(sources(flags("--dev "+line), nil, loginNeeds)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", line, err)
		}
	}
	if _, err := Load(sources(flags("--dev --oidc-issuer=https://id"), nil, "")); err == nil || strings.Count(err.Error(), "is missing") != 6 {
		t.Errorf("only an issuer: %v", err)
	}
}
