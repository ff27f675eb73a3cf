package codec

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// ofSchema7 is the string "a" in the schema 7 of a registry.
const ofSchema7 = "\x00\x00\x00\x00\x07\x02a"

func serve(t *testing.T, handle http.HandlerFunc) (url string) {
	t.Helper()
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return server.URL
}

func TestOtherAnswersBlameNoMessage(t *testing.T) {
	for body, status := range map[string]int{
		"<html>File not found</html>":                       404,
		`{"message":"no Route matched"}`:                    404,
		`{"error_code":404,"message":"HTTP 404 Not Found"}`: 404,
		`{"error_code":40401,"message":"no such subject"}`:  404,
		`{"status":"ok"}`:                                   200,
	} {
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body) // the client would report it
		})
		_, err := decoder(t, map[string]any{"format": "avro", "registry": url}).Decode(t.Context(), nil, []byte(ofSchema7))
		if !errors.Is(err, ErrRegistry) || !strings.Contains(err.Error(), "option registry") || strings.Contains(err.Error(), "<html>") {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestOutagesBlameNoMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, outage := range []error{&sr.ResponseError{StatusCode: 503}, &json.SyntaxError{}} {
			asked := 0
			_, err := patiently(t.Context(), func() (sr.SubjectSchema, error) {
				asked++
				return sr.SubjectSchema{}, outage
			})
			if !errors.Is(err, ErrRegistry) || asked != attempts {
				t.Errorf("%T: %v after %d requests", outage, err, asked)
			}
		}
	})
}

func TestAMissingSubjectBlamesNoTuple(t *testing.T) {
	url, _ := registry(t)
	e, err := encoder(t, map[string]any{"format": "avro", "registry": url, "schema_subject": "ordres"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.Append(t.Context(), nil, connectortest.Tuple(gstorm.Fields{"v"}, 1)); !errors.Is(err, ErrRegistry) || !strings.Contains(err.Error(), "ordres") {
		t.Error(err)
	}
}

func TestCredentialsStayWithTheRegistry(t *testing.T) {
	other := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("another server has received the credentials")
		}
		_, _ = io.WriteString(w, `{"schema":"\"string\""}`) // the client would report it
	})
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			t.Errorf("%s has no credentials", r.URL)
		}
		to := "/moved"
		if r.URL.Path == to {
			to = other
		}
		http.Redirect(w, r, to, http.StatusFound)
	})
	d := decoder(t, map[string]any{"format": "avro", "registry": strings.Replace(url, "//", "//ann:secret@", 1)})
	if rows, err := d.Decode(t.Context(), nil, []byte(ofSchema7)); err != nil || rows[0][0] != "a" {
		t.Error(rows, err)
	}
}
