package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// Consented reports whether the caller is a plaintext service whose type has the organization's
// consent. Unlike a refused fetch, asking leaves no audit record.
func (c *Client) Consented(ctx context.Context) (bool, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpPing})
	return err == nil && r.Consented, err
}
