package report

import "testing"

func TestBugsAreToldFromOutages(t *testing.T) {
	for _, test := range []struct {
		class, text string
		bug         bool
	}{
		{"NoMethodError", "a.rb:3: undefined method 'upcse' (NoMethodError)", true},
		{"Gstorm::StateError", "a.rb:3: a Proc can't be stored", true},
		{"AttributeError", "Traceback (most recent call last):\n  File \"a.py\"\nAttributeError: no upcse", true},
		{"", "Traceback (most recent call last):\n  File \"a.py\"\nNameError: name 'x' is not defined", true},
		{"TypeError", "a.js:3: t.upcse is not a function (TypeError)", true},
		{"panic", "panic: runtime error: index out of range [3] with length 1\n\tmain.split", true},
		{"TypeError", "a.js:3: fetch failed (TypeError)", false},
		{"Errno::ECONNREFUSED", "a.rb:3: Connection refused, not a NameError", false},
		{"JSONDecodeError", "JSONDecodeError: Expecting value", false},
		{"RuntimeError", "a.rb:3: status 503 (RuntimeError)", false},
		{"", "ConnectionError: refused", false},
		{"panic", "panic: dial tcp: connection refused", false},
	} {
		if got := IsBug(test.class, test.text); got != test.bug {
			t.Errorf("IsBug(%q, %q) = %v", test.class, test.text, got)
		}
	}
}
