package kms

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/kms/wire"
)

// batchTimeout bounds how long an unreachable secondary KMS delays the rest of a batch.
const batchTimeout = 3 * time.Second

func (s *Server) filterResources(ctx context.Context, caller wire.Caller, r *wire.Request) ([]wire.ID, error) {
	switch {
	case s.parts.Memberships == nil:
		return nil, wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case len(r.AuthIDs) != 1:
		return nil, wire.Refuse(wire.StatusBadRequest, "authIds: want exactly one")
	}
	return s.parts.Memberships.FilterResources(ctx, caller, r.AuthIDs[0], r.ResourceIDs)
}

// releaseKeys treats each key of a batch as a request of its own, so that it is routed, authorized
// and audited in the same way. The requests are concurrent, and so share their transactions. A key
// that is not released is omitted, as is one of another domain.
func (s *Server) releaseKeys(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) error {
	if len(r.KeyURIs) > wire.MaxBatchKeys {
		return wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("keyUris: want at most %d", wire.MaxBatchKeys))
	}
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	released := make([]*wire.Key, len(r.KeyURIs))
	var requests sync.WaitGroup
	for i, uri := range r.KeyURIs {
		if uri.Host != s.cfg.Host {
			continue
		}
		requests.Go(func() {
			var response wire.Response
			if s.routeRequest(ctx, caller, &wire.Request{ID: r.ID, Op: wire.OpKey, Object: uri}, &response) == nil {
				released[i] = response.Key
			}
		})
	}
	requests.Wait()
	for _, key := range released {
		if key != nil {
			out.Keys = append(out.Keys, *key)
		}
	}
	return nil
}

// markResources splits its batch as releaseKeys does, and omits a resource that is not marked.
func (s *Server) markResources(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) error {
	if len(r.ResourceIDs) > wire.MaxBatchKeys || r.Mark != wire.MarkDirect {
		return wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("want at most %d resourceIds, and the mark direct", wire.MaxBatchKeys))
	}
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	marked := make([]bool, len(r.ResourceIDs))
	var requests sync.WaitGroup
	for i, id := range r.ResourceIDs {
		single := wire.Request{ID: r.ID, Op: wire.OpMarkResource, Object: wire.URI{Host: s.cfg.Host, Kind: wire.Resources, ID: id}, Mark: r.Mark}
		requests.Go(func() { marked[i] = s.routeRequest(ctx, caller, &single, &wire.Response{}) == nil })
	}
	requests.Wait()
	for i, id := range r.ResourceIDs {
		if marked[i] {
			out.ResourceIDs = append(out.ResourceIDs, id)
		}
	}
	return nil
}
