package textfile

import (
	"fmt"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
)

// Named returns the encoding with a name that browsers know, such as windows-1252, or that is in the list of IANA, such as
// IBM850.
func Named(name string) (Encoding, error) {
	found, err := htmlindex.Get(name)
	if err != nil {
		found, err = ianaindex.IANA.Encoding(name)
	}
	if err != nil || found == nil || found == encoding.Replacement {
		return Encoding{}, fmt.Errorf("there is no encoding %q: expected utf-8, utf-16, windows-1252, shift_jis or another common name", name)
	}
	canonical, err := ianaindex.IANA.Name(found)
	if err != nil {
		canonical = name
	}
	for _, e := range marked {
		if e.name == canonical || e.name == canonical+"LE" {
			return e, nil
		}
	}
	return Encoding{name: canonical, other: found}, nil
}
