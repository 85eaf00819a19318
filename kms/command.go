package kms

import (
	"context"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Commands runs administrative commands.
type Commands interface {
	// RunCommand authorizes and runs a command, and returns its output as JSON text. permissions is
	// the role claim of the caller's verified cloud token.
	RunCommand(ctx context.Context, caller wire.Caller, permissions string, command wire.Command) (string, error)
	// RunServiceCommand is RunCommand for a service account, which has no cloud token.
	RunServiceCommand(ctx context.Context, caller wire.Caller, command wire.Command) (string, error)
}

// runCommand requires the cloud token to be that of the session's own device. The appliance sees
// cloud tokens, so a token alone must authorize nothing.
func (s *Server) runCommand(ctx context.Context, caller wire.Caller, command wire.Command) (string, error) {
	if s.parts.Commands == nil {
		return "", wire.Refuse(wire.StatusForbidden, "forbidden: this session cannot run commands")
	}
	if caller.Service != "" {
		return s.parts.Commands.RunServiceCommand(ctx, caller, command)
	}
	claims, err := s.parts.Tokens.Verify(command.Token.Expose(), token.Cloud, s.cfg.Now())
	if err != nil || claims.Service != "" || claims.Subject != caller.User || claims.Domain != caller.Domain || claims.Device != caller.Device {
		s.parts.Journal.Refused(ctx, caller, CauseCommandToken)
		return "", refuseAuthentication(CauseCommandToken)
	}
	return s.parts.Commands.RunCommand(ctx, caller, claims.Role, command)
}
