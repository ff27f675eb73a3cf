package codec

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// How often a registry that does not answer is asked for a schema, and the pause after the first time. Each pause is twice as long as the
// one before.
const (
	attempts   = 6
	firstPause = 250 * time.Millisecond
)

// Limits for one request to a registry.
const (
	answerLimit   = 5 * time.Second
	mostRedirects = 10
)

// ErrRegistry is the error for a schema that the registry may have, but does not give. The message or tuple itself may be valid.
var ErrRegistry = errors.New("the schema registry gives no schema")

// unavailable returns an error that wraps ErrRegistry, so that no message or tuple is blamed for it.
func unavailable(err error) error {
	if errors.Is(err, ErrRegistry) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrRegistry, err)
}

// patiently asks a registry again if it does not answer or has an error of its own. Each error wraps ErrRegistry, unless the registry says
// that it does not have the schema. Only its error code says so: proxies and wrong paths answer with the status 404 too.
func patiently(ctx context.Context, ask func() (sr.SubjectSchema, error)) (sr.SubjectSchema, error) {
	for n := 1; ; n++ {
		found, err := ask()
		var answer *sr.ResponseError
		switch {
		case err == nil && found.Schema.Schema == "":
			return found, unavailable(errors.New("its answer has none: check the option registry"))
		case err == nil:
			return found, nil
		case errors.As(err, new(*tls.CertificateVerificationError)):
			return found, unavailable(fmt.Errorf("%w: check the options registry and registry_tls_ca", err))
		case !errors.As(err, &answer):
		case answer.StatusCode == http.StatusUnauthorized, answer.StatusCode == http.StatusForbidden:
			return found, unavailable(fmt.Errorf("%s answers with the status %d %.200q: check the user in the option registry, or registry_token, or registry_tls_cert", answer.URL, answer.StatusCode, answer.Message))
		case answer.StatusCode == http.StatusNotFound && answer.ErrorCode == sr.ErrSchemaNotFound.Code:
			return found, fmt.Errorf("the schema registry does not have the schema: %w", err)
		default:
			// The library's error would be the whole body, which can be a web page.
			err = fmt.Errorf("%s answers with the status %d %.200q", answer.URL, answer.StatusCode, answer.Message)
			if answer.StatusCode < 500 && answer.StatusCode != http.StatusTooManyRequests {
				return found, unavailable(fmt.Errorf("%w: check the option registry", err))
			}
		}
		if n == attempts || backoff.Sleep(ctx, backoff.Policy{First: firstPause, Max: answerLimit}.Delay(n)) != nil {
			return found, unavailable(err)
		}
	}
}

// redirect removes the credentials from a request that leaves the registry's host and port, or its encryption. Package http would keep them
// for other ports, subdomains and plain HTTP.
func redirect(next *http.Request, before []*http.Request) error {
	if len(before) >= mostRedirects {
		return fmt.Errorf("stopped after %d redirects", mostRedirects)
	}
	if from, to := before[0].URL, next.URL; to.Host != from.Host || from.Scheme == "https" && to.Scheme != "https" {
		next.Header.Del("Authorization")
	}
	return nil
}
