package setup

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const maxResponseBytes = 1 << 20

// callSocket sends a request to the operator's socket of a service.
func callSocket(ctx context.Context, socket, method, path string, in, out any) error {
	transport := unixsock.Transport(socket)
	defer transport.CloseIdleConnections()
	client := rpc.Client{Send: transport.RoundTrip, MaxResponseBytes: maxResponseBytes, Timeout: startTimeout}
	if err := client.Call(ctx, method, "http://service"+path, in, out); err != nil {
		return fmt.Errorf("%s: %w", socket, err)
	}
	return nil
}

// callAdmin sends a request to the admin listener.
func callAdmin(ctx context.Context, dataDir, method, path string, in any) error {
	running, ok := dirlock.ReadInstance(dataDir)
	if !ok {
		return errors.New("the appliance is not running")
	}
	token, tokenErr := atomicfile.Read(datadir.AdminToken(dataDir), 1<<10)
	roots, err := certfile.LoadPool(tlscert.CertFile(datadir.Admin(dataDir)))
	if err := errors.Join(tokenErr, err); err != nil {
		return err
	}
	transport := egress.NewDirectTransport(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})
	defer transport.CloseIdleConnections()
	client := rpc.Client{MaxResponseBytes: maxResponseBytes, Timeout: startTimeout, Send: func(r *http.Request) (*http.Response, error) {
		r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
		return transport.RoundTrip(r)
	}}
	err = client.Call(ctx, method, running.Admin+path, in, nil)
	if refusal, ok := errors.AsType[*rpc.StatusError](err); ok {
		var details problem.Problem
		if refusal.Status == http.StatusAccepted {
			return nil
		} else if json.Unmarshal([]byte(refusal.Body), &details) == nil && details.Detail != "" {
			return errors.New(details.Detail)
		}
	}
	return err
}
