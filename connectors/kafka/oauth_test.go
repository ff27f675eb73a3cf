package kafka

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

func must(t *testing.T, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

// provider is an identity provider for the client app.
type provider struct {
	*httptest.Server
	key    *rsa.PrivateKey
	issued atomic.Int64
	down   atomic.Bool
}

var encoded = base64.RawURLEncoding.EncodeToString

func newProvider(t *testing.T, lifetime time.Duration) *provider {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	p := &provider{key: key}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch id, secret, _ := r.BasicAuth(); {
		case r.URL.Path == "/keys":
			fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"1","alg":"RS256","use":"sig","e":"AQAB","n":%q}]}`, encoded(key.N.Bytes()))
		case p.down.Load():
			w.WriteHeader(http.StatusServiceUnavailable)
		case id != "app" || secret != connectortest.Secret:
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = fmt.Fprint(w, `{"error":"invalid_client"}`)
		default:
			fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":%.0f}`, p.token(r.FormValue("audience"), lifetime), lifetime.Seconds())
		}
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *provider) token(audience string, lifetime time.Duration) string {
	now := time.Now()
	text := encoded([]byte(`{"alg":"RS256","kid":"1"}`)) + "." +
		encoded(fmt.Appendf(nil, `{"iss":"test","sub":"app","aud":%q,"iat":%d,"exp":%d,"jti":"%d"}`, audience, now.Unix(), now.Add(lifetime).Unix(), p.issued.Add(1)))
	hash := sha256.Sum256([]byte(text))
	signature, _ := rsa.SignPKCS1v15(nil, p.key, crypto.SHA256, hash[:]) // the broker would refuse the token
	return text + "." + encoded(signature)
}

func TestTokensAreRenewed(t *testing.T) {
	p, ahead := newProvider(t, time.Hour), time.Duration(0)
	b := &bearer{now: func() time.Time { return time.Now().Add(ahead) },
		values: catalog.Values{"oauth_url": p.URL, "oauth_client_id": "app", "oauth_client_secret": connectortest.Secret}}
	at := func(minutes time.Duration) (string, error) {
		ahead = minutes * time.Minute
		_, sent, err := b.Authenticate(t.Context(), "")
		return string(sent), err
	}
	first, err := at(0)
	must(t, err)
	if again, err := at(20); again != first || err != nil {
		t.Errorf("a young token is not used again: %v", err)
	}
	p.down.Store(true)
	if again, err := at(40); again != first || err != nil {
		t.Errorf("a valid token is not used during an outage: %v", err)
	}
	if _, err := at(70); err == nil || broker.IsPermanent(err) {
		t.Errorf("an outage without a valid token: %v", err)
	}
	p.down.Store(false)
	if next, err := at(40); next == first || err != nil {
		t.Errorf("an old token is not renewed: %v", err)
	}
}

func TestSASLOptionsAreChecked(t *testing.T) {
	for want, options := range map[string]map[string]any{
		"needs sasl: oauthbearer":          {"oauth_token_file": "token"},
		"or the option oauth_token_file":   {"sasl": saslOAuth, "oauth_client_id": "app"},
		"has no use with oauth_token_file": {"sasl": saslOAuth, "oauth_token_file": "token", "oauth_scopes": "a"},
		"takes no user":                    {"sasl": saslOAuth, "user": "a", "password": "b"},
		"needs tls: true":                  {"sasl": saslMSK},
	} {
		options["brokers"], options["topics"] = "127.0.0.1:1", "orders"
		d := spoutDefinition()
		if _, err := d.Build(options, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// Nothing is sent: the test only sees that the request is signed with the keys of the environment.
func TestMSKSignsWithTheEnvironment(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{"EC2_METADATA_DISABLED": "true", "CONFIG_FILE": none, "SHARED_CREDENTIALS_FILE": none, "REGION": "eu-west-1"} {
		t.Setenv("AWS_"+name, value)
	}
	if _, _, err := mskIAM().Authenticate(t.Context(), "127.0.0.1:9098"); err == nil || !strings.Contains(err.Error(), "has no credentials") {
		t.Errorf("without keys: %v", err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "dummy")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "dummy-secret")
	t.Setenv("AWS_SESSION_TOKEN", "session")
	_, sent, err := mskIAM().Authenticate(t.Context(), "127.0.0.1:9098")
	must(t, err)
	var request map[string]string
	must(t, json.Unmarshal(sent, &request))
	if c := request["x-amz-credential"]; !strings.HasPrefix(c, "dummy/") || !strings.Contains(c, "/eu-west-1/kafka-cluster/") || request["x-amz-security-token"] != "session" {
		t.Errorf("%s", sent)
	}
}

func TestOAuthOnRealKafka(t *testing.T) {
	jars := os.Getenv("GSTORM_TEST_KAFKA")
	if jars == "" {
		t.Skip("GSTORM_TEST_KAFKA is not set: make test-servers downloads Kafka and runs this test")
	}
	const lifetime, listener = 6 * time.Second, "listener.name.sasl_plaintext."
	p, open, closed := newProvider(t, lifetime), porttest.Address(t), porttest.Address(t)
	t.Setenv("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+p.URL+"/keys")
	connectortest.KafkaWith(t, jars, open, open, closed, porttest.Address(t), "sasl.enabled.mechanisms=OAUTHBEARER", "connections.max.reauth.ms=3600000",
		listener+"oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
		listener+"oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
		"sasl.oauthbearer.jwks.endpoint.url="+p.URL+"/keys", "sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=test", "sasl.oauthbearer.clock.skew.seconds=0")
	client, err := kgo.NewClient(kgo.SeedBrokers(open))
	must(t, err)
	t.Cleanup(client.Close)
	type o = map[string]any
	with := func(all ...o) o {
		options := o{"brokers": closed, "sasl": saslOAuth}
		for _, some := range all {
			maps.Copy(options, some)
		}
		return options
	}
	credentials := o{"oauth_url": p.URL, "oauth_client_id": "app", "oauth_client_secret": connectortest.Secret, "oauth_parameters": o{"audience": "kafka"}}
	file := filepath.Join(t.TempDir(), "token")
	write := func(t *testing.T, audience string, lifetime time.Duration) {
		must(t, os.WriteFile(file+".new", []byte(p.token(audience, lifetime)+"\n"), 0o600))
		must(t, os.Rename(file+".new", file))
	}
	// flow passes messages from a bolt to a spout for longer than a token lasts.
	flow := func(t *testing.T, topic string, options o, each func()) (*connectortest.Running, gstorm.Bolt) {
		fill(t, client, topic, 1)
		each()
		r := connectortest.Begin(t, connectortest.NewSpout(t, spoutDefinition(), with(options, o{"topics": topic})), nil, connectortest.Task(t, 0, 1))
		bolt := connectortest.NewBolt(t, boltDefinition(), with(options, o{"topic": topic, "format": "text"}))
		connectortest.Open(t, bolt)
		for n, began := 0, time.Now(); time.Since(began) < 5*lifetime/2; n++ {
			each()
			connectortest.Execute(t, bolt, connectortest.Tuple(gstorm.Fields{"n"}, fmt.Sprint(n)))
			r.Want(fmt.Sprint(n))
		}
		return r, bolt
	}
	t.Run("client credentials", func(t *testing.T) {
		_, bolt := flow(t, "a", credentials, func() {})
		connectortest.Close(t, bolt)
		if n := p.issued.Load(); n < 6 {
			t.Errorf("three clients got %d tokens", n)
		}
	})
	t.Run("file", func(t *testing.T) {
		r, bolt := flow(t, "b", o{"oauth_token_file": file}, func() { write(t, "kafka", lifetime) })
		r.Fails(file, "expired at", "renew the file")
		send := func() error {
			return bolt.Execute(t.Context(), connectortest.Tuple(gstorm.Fields{"n"}, "late"), gstorm.NewCollector(new(connectortest.Recorder)))
		}
		err := send()
		for err == nil { // its session may last a little longer
			err = send()
		}
		if t.Log(err); !strings.Contains(err.Error(), "renew the file") {
			t.Error("the bolt does not name the fix")
		}
		write(t, "kafka", time.Hour)
		must(t, send())
		connectortest.Close(t, bolt)
	})
	t.Run("refused", func(t *testing.T) {
		write(t, "other", time.Hour)
		for want, options := range map[string]o{
			"write a valid one to the file":           with(o{"oauth_token_file": file}),
			"the broker refuses the token of oauth_u": with(credentials, o{"oauth_parameters": o{"audience": "other"}}),
			`401 "invalid_client": check the options`: with(credentials, o{"oauth_client_secret": connectortest.WrongSecret}),
		} {
			options["topics"] = "a"
			connectortest.SpoutFails(t, connectortest.NewSpout(t, spoutDefinition(), options), want)
		}
	})
}
