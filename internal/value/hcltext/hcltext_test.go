package hcltext

import "testing"

// TestText pins the spelling. Package e2e/nomad checks that Nomad reads it as intended.
func TestText(t *testing.T) {
	for _, c := range [][2]string{
		{Escape("$HOME 5% ${a} %{b} $${c}"), "$HOME 5% $${a} %%{b} $$${c}"},
		{Config("${a} %{b} {{c}}"), "$$${a} %%%{b} {{c}}"},
		{Template("${a} {{b}}"), `$${a} {{"{{"}}b}}`},
		{Quote("${a} \"é\" \\ \n\b"), `"${a} \"é\" \\ \u000a\u0008"`},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
}
