// Package servicechecks has the health checks that ask a KMS or a connector about its state. It is apart from
// package operations, which a program without services imports too.
package servicechecks

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

const approvalTimeout = 5 * time.Second

// ConnectorLink is the connection of a connector to this node.
type ConnectorLink struct {
	Service, ID, Remote string
	Transport           http.RoundTripper
}

// WatchConnectors checks the approvals of the services that report theirs, and of separate connectors.
func WatchConnectors(monitor *health.Monitor, services supervisor.Descriptors, listLinks func() []ConnectorLink, readRevision func(context.Context) string) {
	monitor.AddCheck(health.Interval, health.NewConnectorCheck(func(context.Context) []health.Connector {
		connectors := ListConnectors(services)
		for _, l := range listLinks() {
			host, _, _ := net.SplitHostPort(l.Remote) // only for display
			connectors = append(connectors, health.Connector{Service: l.Service + " at " + host, Instance: l.ID, CheckApproval: l.checkApproval})
		}
		return connectors
	}, readRevision))
}

func (l ConnectorLink) checkApproval(ctx context.Context) (health.Approval, error) {
	approval, err := requestApproval(ctx, l.Transport)
	if _, lacksRoute := errors.AsType[*rpc.StatusError](err); lacksRoute { // a child process
		return health.Approval{}, nil
	}
	return approval, err
}

// ListConnectors returns the running services that report their approvals.
func ListConnectors(services supervisor.Descriptors) (connectors []health.Connector) {
	for _, service := range services {
		if !service.Configured || !service.ReportsApproval {
			continue
		}
		if socket, err := os.Stat(service.ReadySocket); err == nil { // each start creates it
			connectors = append(connectors, health.Connector{
				Service: service.Name, Instance: socket.ModTime().String(),
				CheckApproval: func(ctx context.Context) (health.Approval, error) { return fetchApproval(ctx, service.ReadySocket) },
			})
		}
	}
	return connectors
}

func fetchApproval(ctx context.Context, socket string) (health.Approval, error) {
	transport := unixsock.Transport(socket)
	defer transport.CloseIdleConnections()
	return requestApproval(ctx, transport)
}

func requestApproval(ctx context.Context, transport http.RoundTripper) (health.Approval, error) {
	client := rpc.Client{Send: transport.RoundTrip, MaxResponseBytes: 1 << 16, Timeout: approvalTimeout}
	var status connectorauth.Status
	err := client.Call(ctx, http.MethodGet, "http://service"+connectorauth.StatusPath, nil, &status)
	if status.Error != "" {
		err = operations.CertificationError{Reason: status.Error}
	}
	return health.Approval{Account: status.Account, Command: status.Command}, err
}
