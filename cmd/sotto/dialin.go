package main

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// loadDialIn reads what a service on another machine needs to connect to appliances, if it names any.
func loadDialIn(servers []string, tokenFile, rootsFile string) (bearer string, _ http.RoundTripper, _ error) {
	if len(servers) == 0 {
		return "", nil, nil
	}
	for _, url := range servers {
		if !strings.HasPrefix(url, "https://") {
			return "", nil, fmt.Errorf("-server %q is not an https URL", url)
		}
	}
	text, err := textfile.ReadToken(tokenFile)
	if err != nil {
		return "", nil, err
	}
	trust := &tls.Config{}
	if rootsFile != "" {
		if trust.RootCAs, err = certfile.LoadPool(rootsFile); err != nil {
			return "", nil, err
		}
	}
	return text, egress.NewTransport(trust), nil
}
