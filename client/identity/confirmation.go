package identity

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
)

// ConfirmationToken returns a KMS token with which this device can only confirm another sign-in of
// its account, and the account's address. It needs no session. Most programs call ConfirmSignIn of
// package client/messaging instead.
func (c *Client) ConfirmationToken(ctx context.Context) (kmsToken, email string, err error) {
	var out confirmation.ConfirmationToken
	err = c.send(ctx, http.MethodPost, "/v1/session/confirmation", "", nil, &out)
	return out.KMSToken, out.Email, err
}
