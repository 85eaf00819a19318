package kms

import (
	"context"
	"encoding/json"

	"github.com/sotto-edge/sotto/kms/wire"
)

// ForwardRequest sends the request of a caller to a secondary KMS. Only its primary KMS may call it.
func ForwardRequest(ctx context.Context, secondary *Client, caller wire.Caller, request wire.Request) (*wire.Response, error) {
	text, err := json.Marshal(caller)
	if err != nil {
		return nil, err
	}
	request.OnBehalfOf = string(text)
	return secondary.do(ctx, &request)
}
