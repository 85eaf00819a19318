package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	probeTimeout    = 5 * time.Second
	maxReasonLength = 4 << 10
)

// CheckReadiness returns nil if the service on a readiness socket is ready.
func CheckReadiness(socket string) error {
	reason, err := fetchReadiness(socket)
	return errors.Join(reason, err)
}

// CheckLiveness returns an error only if a restart may help: the service does not answer, or it
// cannot write to its database although a new connection can. A restart during an outage would delay
// the recovery, and one of a sealed KMS would unseal it. databaseFile may be empty.
func CheckLiveness(socket, databaseFile string) error {
	reason, err := fetchReadiness(socket)
	if reason == nil || databaseFile == "" || !strings.Contains(reason.Error(), store.ErrNotWritable.Error()) {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	// Like the service's own probe, this is logged and waits for synchronous standbys.
	const write = "SELECT lo_unlink(lo_create(0))"
	if database, err := config.ReadSecret(databaseFile); err == nil && provision.Execute(ctx, database, write) == nil {
		return fmt.Errorf("the service is stuck: a new connection can write, but it reports: %w", reason)
	}
	return nil
}

// fetchReadiness returns why a service is not ready, or the error of a service that does not answer.
func fetchReadiness(socket string) (reason, err error) {
	client := http.Client{Transport: unixsock.Transport(socket), Timeout: probeTimeout}
	defer client.CloseIdleConnections()
	response, err := client.Get("http://service/readyz")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxReasonLength))
	if err != nil || response.StatusCode == http.StatusOK {
		return nil, err
	}
	return errors.New(strings.TrimSpace(string(text))), nil
}
