package seed

import (
	"slices"
	"strings"
	"testing"
)

func TestTheVariableIsAPositiveNumber(t *testing.T) {
	for text, want := range map[string]uint64{"": 1, "1": 1, "4294967295": 4294967295} {
		if got, err := Parse(text); got != want || err != nil {
			t.Errorf("%q gives %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"0", "-1", "db708ac9", "4294967296"} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "GSTORM_SEED") {
			t.Errorf("%q gives the error %v; want one that names the variable", text, err)
		}
	}
}

func TestFailedSeedsAreAlwaysTried(t *testing.T) {
	if got := slices.Collect(Range[uint64](1, 77)); !slices.Equal(got, []uint64{77, First()}) {
		t.Errorf("the seeds are %v", got)
	}
}

func TestEachSeedHasItsOwnCases(t *testing.T) {
	original := value
	t.Cleanup(func() { value = original })

	value = func() uint64 { return 1 }
	first, drawn := slices.Collect(Range(3)), Rand(0).Uint64()
	if !slices.Equal(first, []int{0, 1, 2}) || Rand(0).Uint64() != drawn {
		t.Errorf("seed 1 has the range %v, or its generator does not repeat", first)
	}

	value = func() uint64 { return 2 }
	second := slices.Collect(Range(3))
	if len(second) != 3 || slices.Contains(first, second[0]) || Rand(0).Uint64() == drawn {
		t.Errorf("seed 2 has the range %v, or the generator of seed 1", second)
	}
}
