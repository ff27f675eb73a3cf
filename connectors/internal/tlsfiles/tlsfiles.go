// Package tlsfiles reads the certificates that a connector's options name.
package tlsfiles

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/gstorm/gstorm/connectors/catalog"
)

// Load returns a client's configuration with the PEM files of the options PREFIX_ca, PREFIX_cert and PREFIX_key, which are all optional.
func Load(v catalog.Values, prefix string) (*tls.Config, error) {
	config := &tls.Config{}
	if file := v.Text(prefix + "_ca"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("option %s_ca: %w", prefix, err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("option %s_ca: %s has no certificate in PEM form", prefix, file)
		}
	}
	if v.Has(prefix + "_cert") {
		pair, err := tls.LoadX509KeyPair(v.Text(prefix+"_cert"), v.Text(prefix+"_key"))
		if err != nil {
			return nil, fmt.Errorf("options %s_cert and %s_key: %w", prefix, prefix, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
