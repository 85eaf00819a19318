package kms

import (
	"context"
	"encoding/json"

	"github.com/sotto-edge/sotto/kms/wire"
)

const causeSecondary Cause = "a secondary KMS serves only its primary"

// Router divides the requests between two KMSes of one domain (docs/operate/kms.md#moving-to-a-new-kms).
type Router interface {
	// RouteRequest answers an authenticated request in out, or calls runLocally to do that.
	RouteRequest(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response, runLocally func() error) error
}

func (s *Server) routeRequest(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) error {
	if r.Op == wire.OpKeys {
		return s.releaseKeys(ctx, caller, r, out)
	}
	if r.Op == wire.OpMarkResources {
		return s.markResources(ctx, caller, r, out)
	}
	if s.parts.Router == nil {
		return s.do(ctx, caller, r, out)
	}
	return s.parts.Router.RouteRequest(ctx, caller, r, out, func() error { return s.do(ctx, caller, r, out) })
}

// resolveCaller replaces the primary KMS with the caller for whom it forwards a request.
func (s *Server) resolveCaller(caller *wire.Caller, r *wire.Request) error {
	if r.OnBehalfOf != "" {
		var original wire.Caller
		if s.parts.Primary == nil || json.Unmarshal([]byte(r.OnBehalfOf), &original) != nil || original.User == "" {
			return wire.Refuse(wire.StatusForbidden, "only a primary KMS may set onBehalfOf")
		}
		*caller = original
	}
	return allowed(caller, r, s.cfg.Host)
}
