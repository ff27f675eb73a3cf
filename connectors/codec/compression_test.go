package codec

import (
	"bytes"
	"encoding/base64"
	"io"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"
)

func decompressed(file []byte) (string, error) {
	from, _, err := Decompress(bytes.NewReader(file))
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(from)
	return string(text), err
}

func TestXZAndBzip2AreReadWholeOrFail(t *testing.T) {
	const text = "one\ntwo\n"
	var inXZ bytes.Buffer
	w, _ := xz.WriterConfig{BlockSize: 4}.NewWriter(&inXZ)
	if _, err := w.Write([]byte(text)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	inBzip2, _ := base64.StdEncoding.DecodeString("QlpoOTFBWSZTWacUK3cAAALBgAAQAgGEgCAAIYAMAjj1G4u5IpwoSFOKFbuA")
	for name, file := range map[string][]byte{"xz": inXZ.Bytes(), "bzip2": inBzip2} {
		if got, err := decompressed(bytes.Repeat(file, 2)); got != strings.Repeat(text, 2) || err != nil {
			t.Errorf("two streams of %s give %q, %v", name, got, err)
		}
		for length := len("BZh91AY&SY"); length < len(file); length++ {
			if got, err := decompressed(file[:length]); err == nil {
				t.Errorf("the first %d bytes of %s give %q and no error", length, name, got)
			}
		}
	}
	if got, err := decompressed([]byte("BZh9,Zurich\n")); got != "BZh9,Zurich\n" || err != nil {
		t.Errorf("a text that begins like bzip2 gives %q, %v", got, err)
	}
}
