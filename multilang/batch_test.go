package multilang

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// White space keeps a frame off the paths for plain rows and puts, so both ways have to agree.
func TestCompactBatchesSayWhatSpacedOnesSay(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	value := func() string {
		return pick(`0`, `7`, `07`, `-1.5e3`, `1x`, `""`, `"u1"`, `"a\"b"`, `"é"`, `"\u00e9"`, `null`, `true`, `NaN`, `[]`, `[1,[2]]`, `{"n":1}`, `{"n":NaN}`)
	}
	list := func(element func() string) string {
		elements := make([]string, random.IntN(4))
		for i := range elements {
			elements[i] = element()
		}
		return "[" + strings.Join(elements, ",") + "]"
	}
	row := func() string {
		return "[_" + pick("1", "17", "0", "017", "null", "[1,2]") + "," + list(value) + pick("", "", `,["x"]`) + "]"
	}
	put := func() string {
		return "[_" + pick(`"sums"`, `"n"`, `"é"`, `"a\"b"`) + "," + list(value) + pick("", ","+value(), ","+value()+" ", ", "+value()) + "]"
	}
	puts := 0
	for range 5000 {
		frame := `{"command":"batch","emits":[{"tuples":` + list(row) + `}],"puts":` + list(put) + `,"acks":[1]}` + "\nend\n"
		compact := readAll(strings.NewReader(strings.ReplaceAll(frame, "_", "")), true)
		spaced := readAll(strings.NewReader(strings.ReplaceAll(frame, "_", " ")), true)
		isBroken := strings.HasPrefix(compact, "broken") && strings.HasPrefix(spaced, "broken") // each quotes its own text
		if compact != spaced && !isBroken {
			t.Fatalf("%s gives\n%s\nand with spaces\n%s", frame, compact, spaced)
		}
		puts += strings.Count(compact, "sums")
	}
	if puts == 0 {
		t.Error("no frame had a put")
	}
}
