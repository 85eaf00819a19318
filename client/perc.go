package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/internal/inner"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	// keyPollInterval is how often the client asks the KMS for the meeting's current key. It bounds
	// the time in which a removed member can still decrypt.
	keyPollInterval = time.Second
	// keyPollSpacing limits the additional requests that unknown EKT keys cause.
	keyPollSpacing = 100 * time.Millisecond
)

// PERCConfig selects a PERC meeting, whose audio and video are encrypted end to end with the double
// SRTP transform of RFC 8723 (docs/reference/perc.md). Tracks and streams carry plaintext as usual.
type PERCConfig struct {
	// KMS is the signed-in user's KMS client. The caller closes it after the Client.
	KMS KeyDistributor
	// Resource is the KMS resource whose members may take part. Get it from the host over a channel
	// that the node cannot alter: it decides who can decrypt.
	Resource kmswire.URI
}

// KeyDistributor supplies the keys of a PERC meeting (RFC 8871). The Client of package client/kms
// implements it.
type KeyDistributor interface {
	Resource(ctx context.Context, resource kmswire.URI) (kmswire.Resource, error)
	Key(ctx context.Context, key kmswire.URI) (kmswire.Key, error)
}

// percSession is the client's state in a PERC meeting.
type percSession struct {
	cfg     PERCConfig
	ring    *inner.KeyRing
	writers sync.Map    // published SSRC to *percWriter
	current kmswire.URI // the installed KMS key; used by one goroutine at a time
}

// newPERCSession fetches the meeting's key. It returns nil if cfg does not ask for PERC.
func newPERCSession(ctx context.Context, cfg Config) (*percSession, error) {
	if cfg.PERC == nil {
		return nil, nil
	}
	if cfg.PERC.KMS == nil || cfg.PERC.Resource.Kind != kmswire.Resources {
		return nil, errors.New("client: PERC needs a KMS client and a resource URI")
	}
	if cfg.E2EE != "" {
		return nil, errors.New("client: PERC and E2EE exclude each other")
	}
	p := &percSession{cfg: *cfg.PERC, ring: inner.NewKeyRing()}
	if err := p.refreshKey(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

// refreshKey confirms the installed key with the KMS, or installs its successor.
func (p *percSession) refreshKey(ctx context.Context) error {
	askedAt := time.Now()
	resource, err := p.cfg.KMS.Resource(ctx, p.cfg.Resource)
	if err != nil {
		return fmt.Errorf("client: read the PERC meeting's resource: %w", err)
	}
	if resource.Current == (kmswire.URI{}) {
		return errors.New("client: the PERC meeting's resource has no key")
	}
	if resource.Current != p.current {
		key, err := p.cfg.KMS.Key(ctx, resource.Current)
		if err != nil {
			return fmt.Errorf("client: fetch the PERC meeting's key: %w", err)
		}
		defer key.Wipe()
		if err := p.ring.Install(key.Material.Expose(), time.Now()); err != nil {
			return fmt.Errorf("client: %w", err)
		}
		p.current = resource.Current
	}
	p.ring.Confirm(askedAt)
	return nil
}

// followKeys keeps the key current until ctx ends. It ends the session if the KMS has revoked the
// user's access.
func (p *percSession) followKeys(ctx context.Context, s *session) {
	defer p.ring.Erase()
	poll, spacing := time.NewTicker(keyPollInterval), time.NewTicker(keyPollSpacing)
	defer poll.Stop()
	defer spacing.Stop()
	for failing := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		case <-p.ring.UnknownSPI():
			<-spacing.C
		}
		err := p.refreshKey(ctx)
		if errors.Is(err, &kmswire.Error{Status: kmswire.StatusForbidden}) {
			s.link.abort(fmt.Errorf("%w: %w", ErrRemoved, err), true)
			return
		}
		if err != nil && !failing && ctx.Err() == nil {
			s.log.Warn("client: PERC key refresh failed, retrying", slog.Any("error", err))
		}
		failing = err != nil
	}
}
