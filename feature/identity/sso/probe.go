package sso

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

// Probe implements Connector.
func (p *relyingParty) Probe(ctx context.Context, r *Request) error {
	d, err := p.fetchDiscovery(ctx)
	if err != nil {
		return err
	}
	if keys := p.checkKeys(ctx, d); keys.Status == wire.CheckFailed {
		return errors.New(keys.Detail)
	}
	if r != nil {
		if _, err := p.redeemCode(ctx, d, *r, r.Nonce); hasReason(err, ClientRefused) || hasReason(err, Unavailable) {
			return err
		}
	}
	return nil
}

// FindWarning implements Connector.
func (*relyingParty) FindWarning(context.Context) error { return nil }

// Probe implements Connector. Only browsers contact a SAML provider, so it checks the certificates.
func (p *serviceProvider) Probe(ctx context.Context, _ *Request) error {
	return p.findCertificateProblem(ctx, wire.CheckFailed)
}

// FindWarning implements Connector.
func (p *serviceProvider) FindWarning(ctx context.Context) error {
	expiring := p.findCertificateProblem(ctx, wire.CheckWarning)
	p.metadata.mu.Lock()
	defer p.metadata.mu.Unlock()
	return errors.Join(expiring, p.metadata.err)
}

func (p *serviceProvider) findCertificateProblem(ctx context.Context, status string) error {
	if check := checkCertificates(p.currentMetadata(ctx, rolloverInterval).Certificates, p.cfg.Now()); check.Status == status {
		return errors.New(check.Detail)
	}
	return nil
}
