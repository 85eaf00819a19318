package dbsetup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// systemIDKey has PostgreSQL's system identifier. A Patroni whose data has another one exits.
	systemIDKey        = patroniKeys + "initialize"
	suspensionLifetime = 20 * time.Second
)

// A suspension stops all servers without electing any. It replaces the system identifier in etcd by one
// that no server has, and that expires unless this process renews it. The servers therefore resume by
// themselves if this process or its machine dies. Patroni's own pause would stay.
type suspension struct {
	etcd              *etcdClient
	original, standIn string
	stopRenewing      func()
}

// swapSystemID replaces the identifier if it is still old. A lifetime of zero is unlimited.
func (e *etcdClient) swapSystemID(ctx context.Context, old, next string, lifetime time.Duration) error {
	query := url.Values{"prevValue": {old}, "value": {next}}
	if lifetime > 0 {
		query.Set("ttl", fmt.Sprint(lifetime.Seconds()))
	}
	return e.call(ctx, e.hosts[0], http.MethodPut, "/v2/keys/"+systemIDKey+"?"+query.Encode(), struct{}{}, new(struct{}))
}

// readLastingSystemID returns "" during a suspension, and after its expiry until a server has resumed.
func (e *etcdClient) readLastingSystemID(ctx context.Context) (string, error) {
	var response struct {
		Node struct{ Value, Expiration string }
	}
	err := e.call(ctx, e.hosts[0], http.MethodGet, "/v2/keys/"+systemIDKey+"?quorum=true", struct{}{}, &response)
	if errors.Is(err, errNotFound) || response.Node.Expiration != "" {
		return "", nil
	}
	return response.Node.Value, err
}

// suspendServers must be followed by commit or resume, unless it fails.
func suspendServers(ctx context.Context, etcd *etcdClient, systemID string) (*suspension, error) {
	s := &suspension{etcd: etcd, original: systemID, standIn: strconv.FormatInt(time.Now().UnixNano(), 10)}
	if err := etcd.swapSystemID(ctx, s.original, s.standIn, suspensionLifetime); err != nil {
		return nil, fmt.Errorf("suspend the servers: %w", err)
	}
	renewal := run.NewGroup(context.WithoutCancel(ctx))
	renewal.Go("suspension", func(ctx context.Context) error {
		for run.Sleep(ctx, suspensionLifetime/10) {
			_ = etcd.swapSystemID(ctx, s.standIn, s.standIn, suspensionLifetime) // commit notices an expiry
		}
		return nil
	})
	s.stopRenewing = func() { _ = renewal.Stop() } // the task returns no error
	return s, nil
}

// commit ends the suspension in favor of new data. It fails if the servers have resumed in the meantime.
func (s *suspension) commit(ctx context.Context, systemID string) error {
	if err := s.etcd.swapSystemID(ctx, s.standIn, systemID, 0); err != nil {
		return fmt.Errorf("record the new database in etcd: %w", err)
	}
	return nil
}

// resume returns to the original data, also after a commit of the identifier committed.
func (s *suspension) resume(ctx context.Context, committed string) error {
	s.stopRenewing()
	return await(ctx, suspensionLifetime, func(ctx context.Context) error {
		if err := s.etcd.checkQuorum(ctx); err != nil { // which selects a member that works
			return err
		}
		id, err := s.etcd.readKey(ctx, systemIDKey)
		if err == nil && id != "" && (id == s.standIn || id == committed) {
			return s.etcd.swapSystemID(ctx, id, s.original, 0)
		}
		return err
	})
}
