package pace

import "testing"

func TestThePaceOnlyShortens(t *testing.T) {
	for text, want := range map[string]float64{"0.25": 0.25, "1": 1, "": 1, "0": 1, "-1": 1, "4": 1, "NaN": 1, "fast": 1} {
		if got := parse(text); got != want {
			t.Errorf("%q gives %v, want %v", text, got, want)
		}
	}
}
