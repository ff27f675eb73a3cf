package ui_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/generated"
	"github.com/gstorm/gstorm/monitor/operations"
	"github.com/gstorm/gstorm/ui"
	"github.com/gstorm/gstorm/ui/uitest"
)

// The following types have the fields in the order of the document.
type (
	document struct {
		OpenAPI    string                              `json:"openapi"`
		Info       json.RawMessage                     `json:"info"`
		Paths      map[string]map[string]operationItem `json:"paths"`
		Components json.RawMessage                     `json:"components"`
	}
	operationItem struct {
		Summary     string                `json:"summary"`
		Description string                `json:"description,omitempty"`
		Parameters  []parameter           `json:"parameters,omitempty"`
		RequestBody *response             `json:"requestBody,omitempty"`
		Responses   map[string]response   `json:"responses"`
		Security    []map[string][]string `json:"security,omitempty"`
	}
	response struct {
		Description string             `json:"description,omitempty"`
		Content     map[string]content `json:"content,omitempty"` // by media type
	}
	content struct {
		Schema json.RawMessage `json:"schema"`
	}
	parameter struct {
		Name        string `json:"name"`
		In          string `json:"in"`
		Required    bool   `json:"required,omitempty"`
		Description string `json:"description"`
		Schema      schema `json:"schema"`
	}
	schema struct {
		Type    operations.Kind `json:"type"`
		Enum    []string        `json:"enum,omitempty"`
		Minimum int             `json:"minimum,omitempty"`
		Maximum int             `json:"maximum,omitempty"`
		Default any             `json:"default,omitempty"`
	}
)

// TestMakeDocsOpenAPI writes all paths of openapi.json. Only the schemas that several of them share are written by hand.
func TestMakeDocsOpenAPI(t *testing.T) {
	const file = "openapi.json"
	var d document
	if err := json.Unmarshal([]byte(generated.Read(t, file)), &d); err != nil {
		t.Fatal(err)
	}
	d.Paths = map[string]map[string]operationItem{}
	for pattern, route := range uitest.NewServer(t).Routes() {
		method, path, _ := strings.Cut(pattern, " ")
		path = strings.NewReplacer("{$}", "", "...}", "}").Replace(path)
		if d.Paths[path] == nil {
			d.Paths[path] = map[string]operationItem{}
		}
		d.Paths[path][strings.ToLower(method)] = describe(t, method, path, &route)
	}
	var text bytes.Buffer
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	out.SetIndent("", " ")
	if err := out.Encode(d); err != nil {
		t.Fatal(err)
	}
	generated.File(t, file, text.String())
}

var inPath = regexp.MustCompile(`\{(\w+)\}`)

// describe returns the description of a route.
func describe(t *testing.T, method, path string, r *ui.Route) operationItem {
	t.Helper()
	if r.Doc.Summary == "" {
		t.Errorf("%s %s has no operations.Doc", method, path)
	}
	mediaType := func(kind, schema string) map[string]content {
		return map[string]content{cmp.Or(kind, "application/json"): {json.RawMessage(cmp.Or(schema, `{"type": "object"}`))}}
	}
	refused := "Error"
	if strings.HasPrefix(path, "/api/") {
		refused = "StormError"
	}
	o := operationItem{Summary: r.Doc.Summary, Responses: map[string]response{
		"default": {"Why the request was refused.", mediaType("", `{"$ref": "#/components/schemas/`+refused+`"}`)},
	}}
	if r.Doc.Answer == "" {
		o.Responses["204"] = response{Description: "Done."}
	} else {
		o.Responses["200"] = response{r.Doc.Answer, mediaType(r.Doc.Type, r.Doc.Schema)}
	}
	if r.Doc.Body != "" {
		o.RequestBody = &response{Content: mediaType("", r.Doc.Body)}
	}
	if r.Role != "" {
		o.Description, o.Security = "Needs the role "+r.Role+" if the cluster has tokens.", []map[string][]string{{}, {"token": {}}}
	}
	if method != http.MethodGet {
		o.Description += " A browser must send the header Gstorm-Request: 1."
	}
	o.Description = strings.TrimSpace(o.Description + " " + r.Doc.Remark)
	described := r.Doc.Parameters
	for _, part := range inPath.FindAllStringSubmatch(path, -1) {
		if part[1] == "name" {
			described = append([]operations.Parameter{{Name: "name", Description: "The topology's name or id.", Kind: operations.Text}}, described...)
		} else if !slices.ContainsFunc(described, func(p operations.Parameter) bool { return p.Name == part[1] }) {
			t.Errorf("the operations.Doc of %s %s lacks the parameter %s", method, path, part[1])
		}
	}
	for _, p := range described {
		q := parameter{Name: p.Name, In: "query", Required: p.Required, Description: p.Description, Schema: schema{Type: p.Kind, Enum: p.Values, Minimum: p.Least, Maximum: p.Most}}
		switch {
		case strings.Contains(path, "{"+p.Name+"}"):
			q.In, q.Required = "path", true
		case len(p.Values) > 0:
			q.Schema.Default = p.Values[0]
		case p.Default != 0:
			q.Schema.Default = p.Default
		}
		o.Parameters = append(o.Parameters, q)
	}
	return o
}
