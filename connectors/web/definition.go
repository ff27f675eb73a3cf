package web

import (
	"errors"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

var label = stability.Label{Level: stability.Stable, TestedAgainst: "the HTTP servers and clients of Go's standard library"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{
		serverDefinition(), eventsDefinition(), clientDefinition(), batchDefinition(), clickHouseDefinition(),
		searchDefinition("opensearch", "OpenSearch", "OpenSearch 3.5 with one node"),
		searchDefinition("elasticsearch", "Elasticsearch", "OpenSearch 3.5, because it is the same bolt as `opensearch`; not against Elasticsearch"),
	}
}

// requestFields are the fields that the option metadata of the server can add.
var requestFields = []string{"path", "query", "headers", "remote"}

func serverDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "http", Kind: gstorm.SpoutKind, Doc: "receives messages over HTTP: the body of each POST request",
		Stability: label,
		Details:   "A request is answered when its message has been processed: with 200, or with 500 if a component has failed it. The client then has to send it again. A body may have `Content-Encoding: gzip`. Other responses: 400 if the body is invalid, a row is [refused](docs/guides/connectors.md#bad-input) for its event time or its types, or a field of `metadata` is not UTF-8, 401 without the token, 413 if the body is too long, 415 for another compression, 429 if too many requests are waiting, 504 after `timeout`. With several tasks, each listens at a port of its own: `listen` is that of the first one, and the next ones follow.",
		Options: slices.Concat([]catalog.Option{
			{Name: "listen", Type: catalog.Text, Required: true, Doc: "address, such as `127.0.0.1:8080`, or `:8080` for all interfaces"},
			{Name: "path", Type: catalog.Text, Default: "/", Doc: "path of the requests; one that ends with `/` also takes those below it"},
			{Name: "token", Type: catalog.Text, Doc: "requests need the header `Authorization: Bearer TOKEN`, for example `$secret:HOOK_TOKEN`. That header is then not emitted"},
			{Name: "pending", Type: catalog.Integer, Default: 1000, Least: 1, Doc: "maximum number of pending requests per task"},
			{Name: "timeout", Type: catalog.Seconds, Default: 30, Doc: "time after which a request is answered although its message has not been processed"},
			{Name: "max_bytes", Type: catalog.Size, Default: "10MB", Least: 1, Doc: "maximum length of a body, also after decompression"},
			{Name: "tls_cert", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with the certificate, for HTTPS"},
			{Name: "tls_key", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with its key, for example `$secretfile:NAME`"},
			broker.MetadataOption(requestFields, ""),
		}, messageOptions()),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `fields`, or `value`, then those of `metadata`", Doc: "each value or row of a body"}},
		Promise: "At least once, if the client retries: status 200 means that the message was processed. The spout replays nothing.",
		Example: `{listen: "127.0.0.1:8080", format: json, fields: [user, amount]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			strict := maps.Clone(v)
			strict["on_error"] = "fail" // the client is told
			decoder, err := codec.NewDecoder(strict)
			if _, _, wrong := net.SplitHostPort(v.Text("listen")); wrong != nil {
				err = errors.Join(err, errors.New("option listen must be like 127.0.0.1:8080"))
			}
			if v.Has("tls_cert") != v.Has("tls_key") {
				err = errors.Join(err, errors.New("the options tls_cert and tls_key belong together"))
			}
			if path := v.Text("path"); !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "{} \t") {
				err = errors.Join(err, errors.New("option path must begin with /, and have no spaces and braces"))
			}
			if err != nil {
				return catalog.Made{}, err
			}
			return catalog.Made{Outline: decoder.Outline(v.Texts("metadata")...), NewSpout: func() gstorm.Spout {
				return &server{values: v, decoder: decoder}
			}}, nil
		},
	}
}

// messageOptions returns codec.Options without on_error, because the client is told of an invalid message.
func messageOptions() []catalog.Option {
	return slices.DeleteFunc(codec.Options(), func(o catalog.Option) bool { return o.Name == "on_error" })
}

// eventFields are the fields that the option metadata of server_sent_events can add.
var eventFields = []string{"event", "id"}

func eventsDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "server_sent_events", Kind: gstorm.SpoutKind, Doc: "reads a stream of server-sent events (`text/event-stream`)",
		Stability: label,
		Details:   "After a lost connection it resumes after the last event, if the server gives events an id. It first waits as long as `retry:` or `Retry-After` says, up to an hour. A redirect to another server does not get `headers`. Only the first task reads.",
		Options: slices.Concat([]catalog.Option{
			{Name: "url", Type: catalog.Text, Required: true, Doc: "address of the stream"},
			{Name: "headers", Type: catalog.Variable, Doc: "headers of the request, such as `{Authorization: \"Bearer $secret:TOKEN\"}`"},
			broker.MetadataOption(eventFields, ""),
		}, codec.Options()),
		Streams: codec.Streams(", then those of `metadata`"),
		Promise: "Failed events are replayed from memory until they are acked. After a restart it begins with new events.",
		Example: `{url: "https://stream.wikimedia.org/v2/stream/recentchange", format: json, fields: [title, user]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			made, err := broker.Make(v, v.Texts("metadata"), func() broker.Client { return newEvents(v) })
			return made.Guarantees(gstorm.AtMostOnce), errors.Join(checkOption(v.Text("url")), err)
		},
	}
}

func clientDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "http", Kind: gstorm.BoltKind, Doc: "sends an HTTP request for each tuple, and emits the response",
		Stability: label,
		Traits:    trait.Set{trait.Scales, trait.Sink},
		Details:   "In `url` and `headers`, `{name}` stands for the value of a field, and `{{` is a brace. In the URL, values are escaped, so that each stays in its place; a URL that is only a field, `{url}`, is taken as it is. A request without a response, or with status 408, 429 or 5xx, is retried, after the time that `Retry-After` asks for, up to 30 seconds. The redirects 301, 307 and 308 are followed with the same method and body, and 303 with GET. 302 is followed only for GET, and fails the tuple otherwise. A redirect to another server does not get `headers`, except `Accept`, `Content-Type` and `User-Agent`. A response that is not UTF-8 is converted from the charset of its `Content-Type`. Bytes that are still invalid become U+FFFD; that is logged, and counted in the metric `invalid_utf8_answers`. Each task sends one request at a time: raise the component's parallelism for more.",
		Options: slices.Concat([]catalog.Option{
			{Name: "url", Type: catalog.Text, Required: true, Doc: "where to send the request, such as `https://example.org/users/{user}`"},
			{Name: "method", Type: catalog.Text, Default: "POST", Choices: []string{"GET", "POST", "PUT", "PATCH", "DELETE"}, Doc: "method; the body is the tuple, except for GET and DELETE"},
			{Name: "headers", Type: catalog.Variable, Doc: "headers of the request, such as `{Authorization: \"Bearer $secret:TOKEN\"}`"},
			{Name: "keep", Type: catalog.Texts, Doc: "fields of the tuple to emit before those of the response"},
			{Name: "tries", Type: catalog.Integer, Default: 3, Least: 1, Doc: "number of attempts before its tuple fails"},
			{Name: "timeout", Type: catalog.Seconds, Default: 10, Doc: "timeout of each request"},
			{Name: "max_bytes", Type: catalog.Size, Default: "10MB", Least: 1, Doc: "maximum length of an answer"},
			{Name: "committed", Type: catalog.Truth, Default: false, Doc: "with `gstorm run --state`: send each request only after its checkpoint, with the header `Idempotency-Key`. This delays the responses"},
		}, codec.EncoderOptions()),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `keep`, `status`, `body`", Doc: "each response: the status code, and the body as a string"}},
		Promise: "At least once. A tuple fails if the server responds with a status other than 2xx. With checkpoints and `committed`, a repeated request has the same `Idempotency-Key`, so that the server can deduplicate. For two minutes after a start or a temporary failure, 409 counts as still in progress, and is repeated too. A refused tuple is retried with a new key, unless an earlier request for it may have succeeded: then it is a dead letter.",
		Example: `{url: "https://example.org/hook", format: json}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			encoder, err := codec.NewEncoder(v, inputs)
			c := &client{values: v, encoder: encoder, headers: map[string]*broker.Template{}, http: http.Client{Timeout: v.Duration("timeout"), CheckRedirect: redirects(v.Variables("headers"))}}
			var wrong error
			if c.url, wrong = broker.ParseTemplate("url", v.Text("url"), inputs); wrong == nil && !c.url.Alone() {
				wrong = checkOption(v.Text("url"))
			}
			err = errors.Join(err, wrong, catalog.CheckFields("keep", v.Texts("keep"), inputs))
			for name, text := range v.Variables("headers") {
				c.headers[name], wrong = broker.ParseTemplate("headers", text, inputs)
				err = errors.Join(err, wrong)
			}
			made := catalog.Made{Outline: catalog.OnDefault(slices.Concat(v.Texts("keep"), []string{"status", "body"})...), NewBolt: func() gstorm.Bolt {
				own := *c
				if v.Bool("committed") {
					return &committed{client: own}
				}
				return &own
			}}
			if v.Text("method") != http.MethodGet {
				made = made.Guarantees(gstorm.AtLeastOnce)
			}
			return made, err
		},
	}
}

// checkOption is checkURL for the option url.
func checkOption(text string) error {
	if catalog.Unresolved(text) {
		return nil
	}
	return checkURL(text)
}

func checkURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("option url must begin with http:// or https:// and a host")
	}
	return nil
}
