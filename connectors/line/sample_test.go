package line

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// TestSampleCSV has tables as programs and people save them.
func TestSampleCSV(t *testing.T) {
	for text, want := range map[string]Sample{
		"at,user,n\n1,ann,-2.5e3\n2,-,.7\n":                             {Columns: []string{"at", "user", "n"}, Numbers: []string{"at", "n"}, Decimal: point},
		"\uFEFFsep=;\nitem, of a shop;price\r\na;12,5":                  {Columns: []string{"item, of a shop", "price"}, Numbers: []string{"price"}, Decimal: comma},
		"price\tcode\n1.234\t007\n":                                     {Columns: []string{"price", "code"}, Numbers: []string{"price"}}, // the spout asks which number it is
		"price|share\r0.125|\"1,234\"\r1.234|nan\r":                     {Columns: []string{"price", "share"}, Numbers: []string{"price"}, Decimal: point},
		"ip\n192.168.100.101\n":                                         {Columns: []string{"ip"}},
		"price;ip;phone\n1.234,5;10.100.100.101;171 234 567\n2.000;;\n": {Columns: []string{"price", "ip", "phone"}, Numbers: []string{"price"}, Decimal: comma},
		"a|b\n1,234,567|1'234.50\n12|7\n":                               {Columns: []string{"a", "b"}, Numbers: []string{"a", "b"}, Decimal: point},
		"blank,word,typo,house,hex\n1,1,1.5,1,12\nn/a,2,2,2a,13\nNULL,many,2..5,3b,12E3\n,3,3,4,14\n,4,4,5,15\n": {Columns: []string{"blank", "word", "typo", "house", "hex"}, Numbers: []string{"blank", "word", "typo"}, Decimal: point},
		"zip,n\n" + strings.Repeat("10115,1\n", 5000) + "01067,n/a\n":                                            {Columns: []string{"zip", "n"}, Numbers: []string{"n"}},
		"id,late,zip,word\n" + strings.Repeat("1,,,\n", 150) + "2,5.5,10115,a\n3,100,01067,7\n4,,,b\n":           {Columns: []string{"id", "late", "zip", "word"}, Numbers: []string{"id", "late"}, Decimal: point},
		"only,a,header": {Columns: []string{"only", "a", "header"}},
	} {
		got, err := SampleCSV("table", strings.NewReader(text), 100)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		if diff := cmp.Diff(&want, got, cmpopts.IgnoreFields(Sample{}, "Cells", "Later")); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
	if _, err := SampleCSV("table", strings.NewReader("\n"), 100); err == nil {
		t.Error("an empty file has a header")
	}
}

// A guess changes no id, wherever in the file it is.
func TestGuessedCells(t *testing.T) {
	for cell, want := range map[string]any{
		"12": json.Number("12"), "-0.50": json.Number("-0.50"), "1,234.5": json.Number("1234.5"), "12345678901234567890": json.Number("12345678901234567890"),
		"01067": "01067", "+4930123": "+4930123", "12E3": "12E3", "n/a": "n/a", ".": ".", "10.100.100.101": "10.100.100.101", strings.Repeat("9", 80): strings.Repeat("9", 80),
	} {
		if got, err := guessNumber(cell, "."); got != want || err != nil {
			t.Errorf("%s is %#v, %v", cell, got, err)
		}
	}
	for _, cell := range []string{"10.100.100.101", "171 234 567"} {
		if got, err := guessNumber(cell, ""); got != cell || err != nil {
			t.Errorf("without a decimal sign %s is %#v, %v", cell, got, err)
		}
	}
	if got, err := guessNumber("1.234", ""); err == nil {
		t.Errorf("1.234 can mean two numbers, but is %v", got)
	}
}
