package entrykey

import "testing"

// Sorted state stores a key in its parts, so two texts must never have the same ones.
func FuzzOnlyWhatAppendWritesIsParsed(f *testing.F) {
	for _, text := range []string{`[7,2,0,"YQ=="]`, `[65535,3,12,""]`, `[65536,2,1,""]`, `[07,2,1,""]`, `[7,2,01,""]`, `[7,1,1,""]`, `[7,2,1,"YR=="]`,
		"[7,2,1,\"YQ\n==\"]", `[7,2,1,"YQ"]`, `[7, 2,1,""]`, `[7,2,-1,""]`, `[7,2,1,"]`, `[7,2,99999999999999999999,""]`, `[]`, `[`, ``} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var k Key
		if k.Parse(text) && string(k.Append(nil)) != string(text) {
			t.Errorf("%q is read as %s", text, k.Append(nil))
		}
	})
}

func TestAKeyIsReadBack(t *testing.T) {
	var got Key
	want := Key{Hash: 65535, Format: FollowsClock, Table: 0, Name: []byte("\x00\xff")}
	if !got.Parse(want.Append(nil)) || got.Hash != want.Hash || got.Format != want.Format || string(got.Name) != string(want.Name) {
		t.Errorf("%+v is read as %+v", want, got)
	}
}
