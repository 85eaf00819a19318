package audioport

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Commander is the part of a client's Session that sends the keypad commands of a host.
type Commander interface {
	SendCommand(context.Context, wire.TelephoneCommand) (*wire.TelephoneCommandOK, error)
}

// SendCommand sends a command in the port's current session.
func SendCommand(ctx context.Context, port *Port, command wire.TelephoneCommand) (*wire.TelephoneCommandOK, error) {
	if state := port.Load(); state != nil {
		if commander, ok := state.Session.(Commander); ok {
			return commander.SendCommand(ctx, command)
		}
	}
	return nil, errors.New("audioport: send a command: the client has no session")
}
