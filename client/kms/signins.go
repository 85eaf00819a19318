package kms

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/kms/wire"
)

// ErrUnconfirmed matches, with errors.Is, the refusal of a sign-in that awaits confirmation
// (docs/operate/kms.md#confirming-sign-ins). The same Client works as soon as it is confirmed.
var ErrUnconfirmed error = wire.Refuse(wire.StatusUnconfirmed, "the sign-in awaits confirmation")

// ConfirmationCode returns the code with which an officer or another device confirms this sign-in,
// or "" if it needs no confirmation.
func (c *Client) ConfirmationCode(ctx context.Context) (string, error) {
	output, err := c.RunCommand(ctx, wire.Command{Name: confirmation.CommandGetStatus, Token: wire.NewBearer(confirmation.NoBearer)})
	if err != nil {
		return "", err
	}
	var status confirmation.Status
	if err := json.Unmarshal([]byte(output), &status); err != nil {
		return "", fmt.Errorf("kms: decode the status of the sign-in: %w", err)
	}
	return status.Code, nil
}
