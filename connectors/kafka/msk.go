package kafka

import (
	"context"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/twmb/franz-go/pkg/sasl"
	msk "github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/gstorm/gstorm/connectors/broker"
)

// mskIAM returns the mechanism of Amazon MSK. The SDK finds the credentials, and renews those that expire.
func mskIAM() sasl.Mechanism {
	load := sync.OnceValues(func() (aws.Config, error) { return config.LoadDefaultConfig(context.Background()) })
	return msk.ManagedStreamingIAM(func(ctx context.Context) (msk.Auth, error) {
		c, err := load()
		if err != nil {
			return msk.Auth{}, broker.Permanent(fmt.Errorf("sasl: %s: the configuration of AWS is invalid: %w", saslMSK, err))
		}
		keys, err := c.Credentials.Retrieve(ctx)
		if err != nil {
			return msk.Auth{}, fmt.Errorf("sasl: %s has no credentials: give the machine or pod a role, or set AWS_PROFILE or AWS_ACCESS_KEY_ID: %w", saslMSK, err)
		}
		return msk.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken, UserAgent: "gstorm"}, nil
	})
}
