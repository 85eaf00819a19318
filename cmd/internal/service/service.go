// Package service has the parts that the KMS process and the identity process share.
package service

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/certfile"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/kms/door"
)

// Endpoint configures the certificate that identifies a service to clients, and the appliance
// through which remote clients reach it.
type Endpoint struct {
	Cert, Key      string // PEM files; empty: a self-signed certificate
	Relay          string // URL of the appliance to connect to; empty: none
	RelayRoots     string // PEM file of the CAs trusted for the appliance; empty: the system's
	RelayTokenFile string // token that authenticates the service to the appliance
}

// Validate reports a missing option.
func (e Endpoint) Validate() error {
	switch {
	case (e.Cert == "") != (e.Key == ""):
		return errors.New("--cert and --key must be given together")
	case e.Relay != "" && e.RelayTokenFile == "":
		return errors.New("--relay requires --relay-token-file")
	}
	return nil
}

// RelayDialer returns the dialer of the outbound connection to the appliance.
func (e Endpoint) RelayDialer(name, domain string, log *slog.Logger) (door.Relay, error) {
	text, err := os.ReadFile(e.RelayTokenFile)
	if err != nil {
		return door.Relay{}, err
	}
	client := &http.Client{}
	if e.RelayRoots != "" {
		pool, err := certfile.LoadPool(e.RelayRoots)
		if err != nil {
			return door.Relay{}, err
		}
		client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}
	}
	url := strings.TrimRight(e.Relay, "/") + "/" + name + "/" + domain + "/serve"
	return door.Relay{Service: name, URL: url, Bearer: strings.TrimSpace(string(text)), Client: client, Log: log}, nil
}

// NewLogger returns the logger of a service: text, or JSON when an appliance supervises the
// process and forwards its log.
func NewLogger(w io.Writer) *slog.Logger {
	log, control := obs.NewLogger(w)
	if run.Supervised() {
		if err := control.Set("json", "info"); err != nil {
			panic(err) // the arguments are constants
		}
	}
	return log
}
