package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// OpenResources serves callers that are not yet members of an open resource.
type OpenResources interface {
	// ReadTitle decrypts a title for a caller that may join the resource.
	ReadTitle(ctx context.Context, caller wire.Caller, resource wire.URI, title wire.EncryptedTitle) (string, error)
	// JoinResource authorizes the caller, and returns a ticket for the appliance. It is idempotent.
	JoinResource(ctx context.Context, caller wire.Caller, resource wire.URI, title wire.EncryptedTitle, challenge string) ([]byte, error)
}

func (s *Server) handleOpenResource(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	switch open := s.parts.OpenResources; {
	case open == nil:
		err = wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case r.Op == wire.OpResourceTitle:
		out.Title, err = open.ReadTitle(ctx, caller, r.Object, *r.Title)
	default:
		out.Status = wire.StatusCreated
		out.Ticket, err = open.JoinResource(ctx, caller, r.Object, *r.Title, r.Challenge)
	}
	return err
}
