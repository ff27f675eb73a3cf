package functions_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/multilang"
)

// echo answers a call with its arguments, twice if the first one is "twice". It fails for "bad" after the first tuple.
type echo struct{ fields gstorm.Fields }

func (e echo) Call(_ context.Context, c *functions.Call) error {
	if c.Function != "echo" {
		return functions.Errorf(http.StatusNotFound, "there is no function %q (there are: echo)", c.Function)
	}
	values, err := c.Arguments(e.fields)
	if err != nil {
		return err
	}
	row := functions.Row{Fields: e.fields}
	for i := range values {
		text, err := multilang.AppendValues(nil, values[i:i+1])
		if err != nil {
			return err
		}
		row.Values = append(row.Values, text[1:len(text)-1])
	}
	if err := c.Row(row); err != nil || values[0] != "twice" && values[0] != "bad" {
		return err
	}
	if values[0] == "bad" {
		return functions.Errorf(http.StatusInternalServerError, "a bad word")
	}
	return c.Row(row)
}

func TestRequests(t *testing.T) {
	one, two := gstorm.Fields{"a"}, gstorm.Fields{"a", "b"}
	for _, test := range []struct {
		fields       gstorm.Fields
		request      string // method, path, body
		accept       string
		status       int
		kind, answer string
	}{
		{one, `POST /drpc/echo {"a": 1.50}`, "", 200, "application/json", `[{"a": 1.50}]`},
		{two, `POST /drpc/echo {"b": [true], "a": "ä"}`, "", 200, "application/json", `[{"a": "\u00e4", "b": [true]}]`},
		{two, `POST /drpc/echo ["twice", null]`, "", 200, "application/json", `[{"a": "twice", "b": null}, {"a": "twice", "b": null}]`},
		{one, `POST /drpc/echo http://x.org/?a=b`, "", 200, "text/plain; charset=utf-8", `http://x.org/?a=b`},
		{one, `GET /drpc/echo/x.org/a%20b%2Fc`, "", 200, "text/plain; charset=utf-8", `x.org/a b/c`},
		{one, `GET /drpc/echo`, "", 200, "text/plain; charset=utf-8", ``},
		{one, `GET /drpc/echo/twice`, "", 200, "text/plain; charset=utf-8", `[["twice"],["twice"]]`},
		{one, `POST /drpc/echo ["twice"]`, "application/x-ndjson", 200, "application/x-ndjson", `{"a": "twice"}` + "\n" + `{"a": "twice"}`},
		{one, `POST /drpc/echo ["bad"]`, "application/x-ndjson", 200, "application/x-ndjson", `{"a": "bad"}` + "\n" + `{"kind":"failed","error":"a bad word"}`},
		{one, `POST /drpc/echo ["bad"]`, "", 500, "application/json", `{"kind":"failed","error":"a bad word"}`},
		{one, `POST /drpc/ecko ["a"]`, "", 404, "application/json", `{"kind":"not_found","error":"there is no function \"ecko\" (there are: echo)"}`},
		{two, `POST /drpc/echo {"a": 1}`, "", 400, "application/json", `{"kind":"invalid","error":"the argument \"b\" is missing (the function's fields: a, b)"}`},
		{one, `POST /drpc/echo {"a": 1, "c": 2}`, "", 400, "application/json", `{"kind":"invalid","error":"the function has no argument \"c\" (its fields: a)"}`},
		{one, `POST /drpc/echo {"a": 1} x`, "", 400, "application/json", `{"kind":"invalid","error":"the arguments are no valid JSON: there is more behind the first JSON value"}`},
		{two, `POST /drpc/echo [1]`, "", 400, "application/json", `{"kind":"invalid","error":"the function has the fields a, b, and got an array with 1 values"}`},
		{two, `GET /drpc/echo/x`, "", 400, "application/json", `{"kind":"invalid","error":"the function has the fields a, b: send them as a JSON object"}`},
	} {
		mux := http.NewServeMux()
		for _, pattern := range functions.Patterns {
			mux.Handle(pattern, functions.Handler(echo{test.fields}))
		}
		method, rest, _ := strings.Cut(test.request, " ")
		path, body, _ := strings.Cut(rest, " ")
		r := httptest.NewRequest(method, path, strings.NewReader(body))
		r.Header.Set("Accept", test.accept)
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, r)
		got, err := io.ReadAll(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		if text := strings.TrimSpace(string(got)); w.Code != test.status || w.Header().Get("Content-Type") != test.kind || text != test.answer {
			t.Errorf("%s: %d %s %s, want %d %s %s", test.request, w.Code, w.Header().Get("Content-Type"), text, test.status, test.kind, test.answer)
		}
	}
}
