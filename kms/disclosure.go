package kms

import (
	"context"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Disclosures audits the requests of compliance officers to plaintext services.
type Disclosures interface {
	// RecordDisclosure returns once the record is durable. An empty refusal means that the disclosure
	// is approved.
	RecordDisclosure(ctx context.Context, service wire.Caller, d wire.Disclosure, refusal string) error
}

// approveDisclosure audits a disclosure, and refuses it unless its user is a compliance officer.
func (s *Server) approveDisclosure(ctx context.Context, service wire.Caller, d wire.Disclosure) error {
	consented := false
	if service.Service != "" && !connectorcert.IsType(service.Service) && s.parts.Consents != nil && s.parts.Disclosures != nil {
		var err error
		if consented, err = s.parts.Consents.HasConsent(ctx, service.Service); err != nil {
			return err
		}
	}
	if !consented {
		return wire.Refuse(wire.StatusForbidden, "only a plaintext service with consent may disclose content")
	}
	refusal := s.checkOfficer(ctx, d)
	if err := s.parts.Disclosures.RecordDisclosure(ctx, service, d, refusal); err != nil || refusal == "" {
		return err
	}
	return wire.Refuse(wire.StatusForbidden, refusal)
}

// checkOfficer returns the reason why the token does not show its user to be a compliance officer.
func (s *Server) checkOfficer(ctx context.Context, d wire.Disclosure) string {
	claims, err := s.parts.Tokens.Verify(d.Token.Expose(), token.Cloud, s.cfg.Now())
	switch {
	case err != nil:
		return "the token is invalid or has expired"
	case claims.Service != "" || claims.Subject != d.User || claims.Domain != s.cfg.Host:
		return "the token belongs to another account"
	case s.parts.Gate.Admit(ctx, wire.Caller{User: claims.Subject, Domain: claims.Domain, Device: claims.Device, Token: claims.ID}) != nil:
		return "the device is signed out"
	case !issuer.May(claims.Role, issuer.Compliance):
		return "not a compliance officer"
	}
	return ""
}
