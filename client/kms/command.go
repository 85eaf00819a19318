package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// RunCommand runs an administrative command (docs/reference/kms-commands.md), and returns its
// output as JSON text. If the connection fails before the response, the command is sent once more
// and may run twice.
func (c *Client) RunCommand(ctx context.Context, command wire.Command) (string, error) {
	response, err := c.do(ctx, &wire.Request{Op: wire.OpCreateCommand, Command: &command})
	if err != nil {
		return "", err
	}
	return response.Output, nil
}
