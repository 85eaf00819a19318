package kms

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/kms/wire"
)

// FetchKeys fetches keys of the client's own domain, wire.MaxBatchKeys in each request. It omits
// those that the KMS does not release; Client.Key reports the cause. With an error, it returns the
// keys that it has fetched.
func (c *Client) FetchKeys(ctx context.Context, uris []wire.URI) (keys []wire.Key, err error) {
	uris = slices.DeleteFunc(slices.Clone(uris), func(uri wire.URI) bool { return uri.Host != c.cfg.Domain })
	for batch := range slices.Chunk(uris, wire.MaxBatchKeys) {
		released, err := extractKeys(c.do(ctx, &wire.Request{Op: wire.OpKeys, KeyURIs: batch}))
		if err != nil {
			return keys, err
		}
		keys = append(keys, released...)
	}
	return keys, nil
}

// FilterResources returns those of the domain's resources on which a user is authorized, with one
// request for each wire.MaxResourceIDs. Only a plaintext service with consent may call it.
func (c *Client) FilterResources(ctx context.Context, authID string, resources []wire.ID) (authorized []wire.ID, err error) {
	for batch := range slices.Chunk(resources, wire.MaxResourceIDs) {
		r, err := c.do(ctx, &wire.Request{Op: wire.OpFilterResources, AuthIDs: []string{authID}, ResourceIDs: batch})
		if err != nil {
			return nil, err
		}
		authorized = append(authorized, r.ResourceIDs...)
	}
	return authorized, nil
}

// MarkDirectResources marks resources of the client's own domain as direct spaces, wire.MaxBatchKeys
// in each request. It returns those that are marked, also with an error; Client.MarkResource reports
// why another is not.
func (c *Client) MarkDirectResources(ctx context.Context, resources []wire.URI) (marked []wire.URI, err error) {
	var ids []wire.ID
	for _, uri := range resources {
		if uri.Host == c.cfg.Domain {
			ids = append(ids, uri.ID)
		}
	}
	for batch := range slices.Chunk(ids, wire.MaxBatchKeys) {
		r, err := c.do(ctx, &wire.Request{Op: wire.OpMarkResources, ResourceIDs: batch, Mark: wire.MarkDirect})
		if err != nil {
			return marked, err
		}
		for _, id := range r.ResourceIDs {
			marked = append(marked, wire.URI{Host: c.cfg.Domain, Kind: wire.Resources, ID: id})
		}
	}
	return marked, nil
}
