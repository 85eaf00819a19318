package kms

import (
	"context"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

// SignIns withholds keys from a sign-in that an administrator could have made, until it is confirmed
// (docs/operate/kms.md#confirming-sign-ins). basis is the claim "unc" of the session's token.
type SignIns interface {
	// CheckSignIn returns an error with wire.StatusUnconfirmed if the sign-in awaits confirmation.
	CheckSignIn(ctx context.Context, caller wire.Caller, basis string) error
	// RunSignInCommand runs "get-sign-in" or "confirm-own-sign-in", and returns its output as JSON text.
	RunSignInCommand(ctx context.Context, caller wire.Caller, basis string, command wire.Command) (string, error)
}

// isSignInCommand reports whether a request is a command of SignIns that the token may run.
func isSignInCommand(r *wire.Request, claims token.Claims) bool {
	if r.Op != wire.OpCreateCommand || claims.Subject == "" || claims.Service != "" {
		return false
	}
	return r.Command.Name == confirmation.CommandGetStatus ||
		r.Command.Name == confirmation.CommandConfirmOwn && claims.Scope == confirmation.Scope
}

// dispatchConfirmed runs a request unless its sign-in awaits confirmation. Creating keys is refused
// too, because content services take a new key as proof of the account.
func (s *Server) dispatchConfirmed(ctx context.Context, who wire.Caller, claims token.Claims, r *wire.Request, out *wire.Response) (err error) {
	switch {
	case s.parts.SignIns == nil:
	case isSignInCommand(r, claims):
		out.Output, err = s.parts.SignIns.RunSignInCommand(ctx, who, claims.Unconfirmed, *r.Command)
		return err
	case claims.Unconfirmed != "" && r.Op != wire.OpPing && r.Op != wire.OpCreateCommand: // no command returns a key
		if err := s.parts.SignIns.CheckSignIn(ctx, who, claims.Unconfirmed); err != nil {
			return err
		}
	}
	return s.routeRequest(ctx, who, r, out)
}
