package identitylink

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const lookupTimeout = 5 * time.Second

// HasAccount asks the identity service whether an account ID exists. A disabled account does.
func (l *Link) HasAccount(ctx context.Context, account string) (bool, error) {
	var access wire.Access
	identity := rpc.Client{Send: l.Feed.Do, Timeout: lookupTimeout, MaxResponseBytes: 4 << 10}
	err := identity.Call(ctx, http.MethodGet, "http://identity/v1/access?"+url.Values{"user": {account}}.Encode(), nil, &access)
	if refusal, ok := errors.AsType[*rpc.StatusError](err); ok && refusal.Status == http.StatusUnprocessableEntity { // a malformed ID
		return false, nil
	}
	return access.State == wire.AccessActive || access.State == wire.AccessSuspended, err
}
