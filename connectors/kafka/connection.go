package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// Values of the option sasl.
const (
	saslPlain    = "plain"
	saslScram256 = "scram-sha-256"
	saslScram512 = "scram-sha-512"
	saslOAuth    = "oauthbearer"
	saslMSK      = "aws-msk-iam"
)

// connectionOptions are the options of the spout and the bolt about the cluster.
func connectionOptions() []catalog.Option {
	return slices.Concat([]catalog.Option{
		{Name: "brokers", Type: catalog.Texts, Required: true, Doc: "addresses of one or more brokers, such as `k1:9092`; the others are discovered"},
		{Name: "user", Type: catalog.Text, Doc: "name for SASL"},
		{Name: "password", Type: catalog.Text, Doc: "password for SASL, for example `$secret:KAFKA_PASSWORD`"},
		{Name: "sasl", Type: catalog.Text, Default: saslScram512, Choices: []string{saslPlain, saslScram256, saslScram512, saslOAuth, saslMSK}, Doc: "the [SASL mechanism](docs/guides/kafka-authentication.md). `plain` and `scram-*` are used if `user` is given; `aws-msk-iam` has not been tested on AWS"},
	}, oauthOptions(), broker.TLSOptions())
}

// checkConnection returns an error for connectionOptions that can't work.
func checkConnection(v catalog.Values) error {
	for _, address := range v.Texts("brokers") {
		if strings.Contains(address, "://") || strings.TrimSpace(address) == "" {
			return fmt.Errorf("option brokers: %q is not an address; it must be like k1:9092", address)
		}
	}
	if v.Has("user") != v.Has("password") {
		return errors.New("the options user and password belong together")
	}
	if mechanism := v.Text("sasl"); v.Has("user") && (mechanism == saslOAuth || mechanism == saslMSK) {
		return fmt.Errorf("sasl: %s takes no user and password: remove them", mechanism)
	}
	if v.Text("sasl") == saslMSK && !v.Bool("tls") {
		return fmt.Errorf("sasl: %s needs tls: true", saslMSK)
	}
	return errors.Join(checkOAuth(v), broker.CheckTLS(v))
}

// connection returns the client's options for the cluster.
func connection(v catalog.Values) ([]kgo.Opt, error) {
	var brokers []string
	for _, list := range v.Texts("brokers") {
		for address := range strings.SplitSeq(list, ",") {
			brokers = append(brokers, strings.TrimSpace(address))
		}
	}
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.ClientID("gstorm"), kgo.DialTimeout(5 * time.Second), kgo.RetryTimeout(10 * time.Second)}
	switch user, password, mechanism := v.Text("user"), v.Text("password"), v.Text("sasl"); {
	case mechanism == saslOAuth:
		options = append(options, kgo.SASL(&bearer{values: v, now: time.Now}))
	case mechanism == saslMSK:
		options = append(options, kgo.SASL(mskIAM()))
	case !v.Has("user"):
	case mechanism == saslPlain:
		options = append(options, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	case mechanism == saslScram256:
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism()))
	default:
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	}
	config, err := broker.TLS(v)
	if config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	return options, err
}

// dial returns a client of the cluster with more options. Its errors are permanent.
func dial(v catalog.Values, more ...kgo.Opt) (*kgo.Client, error) {
	options, err := connection(v)
	if err != nil {
		return nil, broker.Permanent(err)
	}
	client, err := kgo.NewClient(append(options, more...)...)
	if err != nil {
		return nil, broker.Permanent(err)
	}
	return client, nil
}

// newTopic is how long a cluster may not know a topic that was created just now, or while brokers start.
const newTopic = 5 * time.Second

// describe returns the topics with the given names; without names, all.
func describe(ctx context.Context, client *kadm.Client, names ...string) (kadm.TopicDetails, error) {
	for began := time.Now(); ; {
		topics, err := client.ListTopics(ctx, names...)
		if err != nil {
			return nil, explain(err)
		}
		for _, topic := range topics.Sorted() {
			if len(names) > 0 && topic.Err != nil {
				err = explain(fmt.Errorf("topic %q: %w", topic.Topic, topic.Err))
				break
			}
		}
		if !errors.Is(err, kerr.UnknownTopicOrPartition) || time.Since(began) > newTopic {
			return topics, err
		}
		if err := broker.Wait(ctx, newTopic/20); err != nil {
			return nil, err
		}
	}
}

// advice says what to do about errors that waiting does not mend.
var advice = []struct {
	of  *kerr.Error
	say string
}{
	{kerr.SaslAuthenticationFailed, "the broker refuses the options user and password, or the token or AWS identity if the option sasl uses one"},
	{kerr.UnsupportedSaslMechanism, "the broker does not know this way to log in: change the option sasl"},
	{kerr.IllegalSaslState, "the broker does not expect this way to log in: change the option sasl"},
	{kerr.TopicAuthorizationFailed, "the user has no right to the topic"},
	{kerr.GroupAuthorizationFailed, "the user has no right to the group: change the option group, or the rights"},
	{kerr.TransactionalIDAuthorizationFailed, "the user has no right to write with transactions"},
	{kerr.ClusterAuthorizationFailed, "the user has no right to write"},
	{kerr.UnknownTopicOrPartition, "there is no such topic: create it, or correct its name"},
	{kerr.InvalidTopicException, "this can't be the name of a topic"},
}

// explain adds advice to an error of the client, and marks it if waiting does not mend it.
func explain(err error) error {
	for _, a := range advice {
		if errors.Is(err, a.of) {
			return broker.Permanent(fmt.Errorf("%s: %w", a.say, err))
		}
	}
	if provider := new(providerError); errors.Is(err, io.EOF) && !errors.As(err, &provider) {
		return fmt.Errorf("a broker has closed the connection; perhaps it needs tls: true, or user and password: %w", err)
	}
	return err
}
