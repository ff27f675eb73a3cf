package guard

import (
	"errors"
	"strings"
	"testing"
)

func TestDeclaredIsNothingOfGstormItself(t *testing.T) {
	if file, line := Declared(TestDeclaredIsNothingOfGstormItself); file != "" || line != 0 {
		t.Errorf("%s:%d", file, line)
	}
	if file, line := Declared(strings.ToUpper); !strings.HasSuffix(file, "strings.go") || line == 0 {
		t.Errorf("%s:%d", file, line)
	}
	for _, component := range []any{strings.NewReader(""), new(strings.Builder)} {
		if file, line := Declared(component, "Missing", "Len"); !strings.Contains(file, "strings/") || line == 0 {
			t.Errorf("%T: %s:%d", component, file, line)
		}
	}
}

// TestAtCall uses strings.Map as a component's code that calls gstorm.
func TestAtCall(t *testing.T) {
	plain := errors.New("wrong")
	var err error
	_ = Call(func() error {
		_ = strings.Map(func(r rune) rune { err = AtCall(plain); return r }, "a")
		return nil
	})
	if file, line := Position(err); !strings.HasSuffix(file, "strings.go") || line == 0 || !errors.Is(err, plain) {
		t.Errorf("%v at %s:%d", err, file, line)
	}
}
