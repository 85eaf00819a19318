package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// ApproveDisclosure asks whether a plaintext service may disclose content to a user. It returns nil
// if the user is a compliance officer and the request is in the audit log.
func (c *Client) ApproveDisclosure(ctx context.Context, d wire.Disclosure) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpCreateDisclosure, Disclosure: &d})
	return err
}
