package sourcetext

import (
	"strings"
	"testing"
)

const ruby = `RATE = 2
OTHER = 5

def rounded(n) = n.round(1)

class Job < Gstorm::Topology
  class Price < Gstorm::Bolt
    # in cents
    def process(t)
      emit(rounded(t.n * RATE) + 7)
    end
  end

  class Log < Gstorm::Bolt
    def process(t) = warn(OTHER, "log")
  end
  stream(:a).to(Price)
end
`

const python = `FEES: dict = {
    "card": 3,
}

def Price(
    amount,
):
    return amount + FEES["card"] + 7

def other():
    return "log"
`

const javascript = `const RATE = 2;
exports.Price = (n) => {
  // in cents
  return n * RATE + 7;
};
export function other() { return 'log'; }
`

func TestOnlyAnEditOfWhatADefinitionUsesChangesItsDigest(t *testing.T) {
	changes := map[[2]string]bool{
		{"+ 7", "+ 8"}: true, {"RATE = 2", "RATE = 3"}: true, {"round(1)", "round(2)"}: true, {`"card": 3`, `"card": 4`}: true,
		{"+ 7", "+7"}: false, {"in cents", "in euros"}: false, {"log", "note"}: false, {"OTHER = 5", "OTHER = 6"}: false, {"(:a)", "(:b)"}: false, {"\n", "\r\n"}: false,
	}
	for _, text := range []string{ruby, python, javascript} {
		for edit, want := range changes {
			edited := strings.ReplaceAll(text, edit[0], edit[1])
			if got := Digest(edited, "Price") != Digest(text, "Price"); edited != text && got != want {
				t.Errorf("the edit %q changes the digest: %t, want %t, in\n%s", edit, got, want, text)
			}
		}
		if digest := Digest(text, "Absent"); digest != "" {
			t.Errorf("a name without a definition has the digest %s", digest)
		}
	}
}
