package identitylink

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/version"
)

const peerName = "the identity service"

// CheckVersion is a health.Check. While it finds an outdated service, clients get no trust roots. The
// appliance keeps following that service, so that its revocations take effect.
func (l *Link) CheckVersion(ctx context.Context) []health.Fault {
	_, err := l.CountAuditRecords(ctx, time.Unix(0, 0)) // the service reports no version, but 1.2.0 added this route
	if err = rpc.RequireRoute(peerName, err); err == nil || errors.Is(err, version.ErrOutdated) {
		l.isOutdated.Store(err != nil)
	}
	if !l.isOutdated.Load() {
		return nil
	}
	return []health.Fault{{
		Kind: health.ServiceNotReady, Subject: "identity", Found: "the identity service is older than version " + version.OldestSupported,
		Remedy: "upgrade it on its machine",
	}}
}
