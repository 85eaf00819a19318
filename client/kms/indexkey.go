package kms

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/kms/wire"
)

// FetchIndexKey returns the key that authenticates the search index, and whether any call has set
// enforce. Only an index service with consent may call it.
func (c *Client) FetchIndexKey(ctx context.Context, enforce bool) (key wire.Key, enforced bool, _ error) {
	request := wire.Request{Op: wire.OpIndexKey}
	if enforce {
		request.Op = wire.OpEnforceIndexKey
	}
	r, err := c.do(ctx, &request)
	if err != nil {
		return key, false, err
	} else if r.Key == nil {
		return key, false, errors.New("kms: the response has no index key")
	}
	return *r.Key, r.Enforced, nil
}
