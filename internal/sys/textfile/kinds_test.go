package textfile_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters/flux"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/deploy"
	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/settings"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// kind is a kind of file that users write.
type kind struct {
	file, text string
	// read returns the content of the file as text, and all messages about it.
	read func(t *testing.T, path string) (meaning, said string)
}

var kinds = []kind{
	{"t.yaml", "name: grün\nspouts:\n  - {id: s, builtin: generate}\n\nbolts:\n  - id: b\n    builtin: log\n", func(_ *testing.T, path string) (string, string) {
		topology, err := flux.Loader{}.Load(path)
		return show(topology), fmt.Sprint(err)
	}},
	{"f.properties", "# grün\na = b\nlong: x \\\n  y\ngreeting=grüße\n", func(t *testing.T, path string) (string, string) {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		properties, problems := flux.ReadProperties(path, content)
		return show(properties), fmt.Sprint(problems)
	}},
	{blob.IgnoreFile, "# grün\nsecret.csv\n/grüße/\n*.key\n", func(t *testing.T, path string) (string, string) {
		folder := filepath.Dir(path)
		for _, name := range []string{"kept", "secret.csv", "a.key", "grüße/x"} {
			err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Join(folder, name)), 0o755), os.WriteFile(filepath.Join(folder, name), nil, 0o600))
			if err != nil {
				t.Fatal(err)
			}
		}
		packed, err := blob.Pack(folder, &bytes.Buffer{})
		return show(packed.Files), fmt.Sprint(err)
	}},
	{"cluster.yaml", "# grün\nname: prod\nhosts: [127.0.0.1, 127.0.0.2]\n", func(t *testing.T, path string) (string, string) {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		f, err := deploy.Read(path, content, func(host string) (string, error) { return host, nil }, true)
		return show(f), fmt.Sprint(err)
	}},
	{"agent.yaml", "# grün\ndev: true\ntags:\n  - a\n  - grün\n", func(_ *testing.T, path string) (string, string) {
		s, err := settings.Load(settings.Sources{Flags: map[string][]string{"config": {path}}, Getenv: func(string) string { return "" }})
		return show(s), fmt.Sprint(err)
	}},
	{"tokens", "# grün\nann read sha256:" + strings.Repeat("ab", 32) + "\nbob admin sha256:" + strings.Repeat("cd", 32) + "\n", func(t *testing.T, path string) (string, string) {
		_, err := identity.OpenTokens(path, connectortest.Task(t, 0, 1).Logger)
		return "", fmt.Sprint(err)
	}},
	{"f.txt", "a b\n\ngrün\nc", spout("lines")},
	{"f.ndjson", "{\"a\": \"grün\"}\n{\"a\": 2, \"b\": [1]}\n{\n  \"a\": 3\n}\n", spout("json_lines")},
	{"f.csv", "name,größe\ngrün,1\n\"a\nb\",2\n", spout("csv")},
}

func show(v any) string {
	text, err := json.Marshal(v)
	return string(text) + fmt.Sprint(err)
}

// spout reads a file with a built-in spout.
func spout(name string) func(*testing.T, string) (string, string) {
	return func(t *testing.T, path string) (string, string) {
		impl := &gstorm.Implementation{Name: name, Options: map[string]any{"path": path}}
		newSpout, _, err := builtin.All().New(gstorm.SpoutKind, impl)
		if err != nil {
			t.Fatal(err)
		}
		s := newSpout()
		task := connectortest.Task(t, 0, 1)
		task.Subscribers = map[string][]string{}
		if err := s.(gstorm.Opener).Open(t.Context(), task); err != nil {
			t.Fatal(err)
		}
		defer connectortest.Close(t, s)
		var out connectortest.Recorder
		for err == nil {
			err = s.Next(t.Context(), gstorm.NewSpoutCollector(&out))
		}
		var values [][]any
		for _, e := range out.Emitted() {
			values = append(values, e.Values)
		}
		return show(values), fmt.Sprint(errors.Join(append(out.Losses(), err)...))
	}
}

// save encodes a text as some program does.
func save(t *rapid.T, text string, breaks []byte) []byte {
	text = strings.ReplaceAll(text, "\n", rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "line end"))
	if rapid.Bool().Draw(t, "no last line end") {
		text = strings.TrimRight(text, "\r\n")
	}
	encodings := map[string]encoding.Encoding{
		"UTF-8": encoding.Nop, "UTF-8 with a mark": unicode.UTF8BOM, "Windows-1252": charmap.Windows1252, "old DOS": charmap.CodePage850,
		"UTF-16": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	}
	name := rapid.SampledFrom([]string{"UTF-8", "UTF-8 with a mark", "Windows-1252", "old DOS", "UTF-16", "UTF-16BE"}).Draw(t, "encoding")
	content, err := encodings[name].NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if rapid.IntRange(0, 3).Draw(t, "broken") == 0 { // by a bad connection, or a tool that ignores encodings
		at := rapid.IntRange(0, len(content)).Draw(t, "at")
		broken := slices.Insert(slices.Clone(content), at, rapid.SampledFrom(breaks).Draw(t, "byte"))
		if _, size := utf8.DecodeRune(broken[at:]); size == 1 { // otherwise the new byte is part of a valid character, and nobody can notice it
			return broken
		}
	}
	return content
}

// TestNothingIsMisreadInSilence saves files of each kind in many ways. They must mean the same, or a message must name the file.
func TestNothingIsMisreadInSilence(t *testing.T) {
	for _, k := range kinds {
		t.Run(k.file, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), k.file)
			write := func(content []byte) {
				if err := os.WriteFile(path, content, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			write([]byte(k.text))
			want, _ := k.read(t, path)
			breaks := []byte{0x00, 0x81, 0xC3, 0xFF}
			switch k.file {
			case "f.txt", "f.csv": // a line may have any character
				breaks = breaks[1:]
			case "f.properties": // can be Latin-1
				breaks = breaks[:2]
			}
			rapid.Check(t, func(r *rapid.T) {
				content := save(r, k.text, breaks)
				write(content)
				got, said := k.read(t, path)
				if got != want && !strings.Contains(said, k.file) {
					r.Errorf("%q (UTF-8: %t) is read as\n%s\nand not as\n%s\nand only this is said: %s", content, utf8.Valid(content), got, want, said)
				}
			})
		})
	}
}
