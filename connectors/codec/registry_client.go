package codec

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/tlsfiles"
)

// registryOptions returns the options for the connection to a registry, besides its URL.
func registryOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "registry_token", Type: catalog.Text, Doc: "bearer token for the registry, for example `$secret:REGISTRY_TOKEN`"},
		{Name: "registry_tls_ca", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with the authorities to trust for the registry instead of the system's"},
		{Name: "registry_tls_cert", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with the client's certificate for the registry"},
		{Name: "registry_tls_key", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with its key, for example `$secretfile:NAME`"},
	}
}

// checkUnusedRegistry returns an error for registryOptions without a registry.
func checkUnusedRegistry(v catalog.Values) error {
	for _, o := range registryOptions() {
		if v.Has(o.Name) && !v.Has("registry") {
			return fmt.Errorf("option %s needs the option registry", o.Name)
		}
	}
	return nil
}

// registryAddress returns the registry's URL, or an error if the options for the connection contradict each other.
func registryAddress(v catalog.Values) (*url.URL, error) {
	address, err := url.Parse(v.Text("registry"))
	switch {
	case err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https":
		return nil, errors.New("option registry: a URL such as http://localhost:8081 is expected") // without the value, which can have a password
	case v.Has("registry_tls_cert") != v.Has("registry_tls_key"):
		return nil, errors.New("the options registry_tls_cert and registry_tls_key belong together")
	case address.Scheme != "https" && (v.Has("registry_tls_ca") || v.Has("registry_tls_cert")):
		return nil, errors.New("the options registry_tls_ca and registry_tls_cert need a registry with https://")
	case address.User != nil && v.Has("registry_token"):
		return nil, errors.New("option registry_token can't be used with a user in the option registry: remove one of them")
	}
	return address, nil
}

// newRegistryClient reads files that only a worker may have, so it is not called when the options are checked.
func newRegistryClient(v catalog.Values) (*sr.Client, error) {
	address, err := registryAddress(v)
	if err != nil {
		return nil, err
	}
	client := &http.Client{Timeout: answerLimit, CheckRedirect: redirect}
	if v.Has("registry_tls_ca") || v.Has("registry_tls_cert") {
		config, err := tlsfiles.Load(v, "registry_tls")
		if err != nil {
			return nil, err
		}
		// Requests are rare, and nothing would close an idle connection.
		client.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}
	}
	options := []sr.ClientOpt{sr.HTTPClient(client)}
	if user := address.User; user != nil {
		password, _ := user.Password()
		options = append(options, sr.BasicAuth(user.Username(), password))
		address.User = nil
	}
	if v.Has("registry_token") {
		options = append(options, sr.BearerToken(strings.TrimSpace(v.Text("registry_token"))))
	}
	return sr.NewClient(append(options, sr.URLs(address.String()))...)
}
