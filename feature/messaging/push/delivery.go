package push

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxAttempts   = 3
	maxRetryDelay = time.Minute
)

// delivery is a push message for one subscription.
type delivery struct {
	to       subscription
	message  wire.PushMessage
	failures int
	bulk     bool
	read     int64 // the member's read position in the space
	// collapsible gives the message a topic; see collapsePolicy.
	collapsible bool
}

// attemptDelivery posts a message once. It returns the delay before the next attempt, or zero.
func (s *Service) attemptDelivery(ctx context.Context, d delivery) time.Duration {
	if s.hasEnded(ctx, d.to) {
		s.NoteSignOut(d.to.device)
		return 0
	}
	status, retryAfter, err := s.client.post(ctx, d)
	s.vendors.recordOutcome(d.to.endpoint, status, err)
	transient := err != nil || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
	switch {
	case ctx.Err() != nil:
		return 0
	case status/100 == 2:
		s.sent.Add(1)
		return 0
	case errors.Is(err, egress.ErrRefused):
		s.blocked.Add(1)
	case status == http.StatusNotFound, status == http.StatusGone:
		if err = s.deleteEndpoint(ctx, d.to.endpoint); err == nil {
			s.gone.Add(1)
			return 0
		}
		s.failed.Add(1)
	case transient && d.failures+1 < maxAttempts && retryAfter <= maxRetryDelay:
		return max(retryAfter, s.cfg.Delay<<(2*d.failures))
	default:
		s.failed.Add(1)
	}
	if err == nil {
		err = fmt.Errorf("the push service answered with status %d", status)
	}
	s.warn("push notification failed", "device", d.to.device, "err", err)
	return 0
}

// hasEnded reports whether the device or the account of a subscription has lost its access.
func (s *Service) hasEnded(ctx context.Context, to subscription) bool {
	user, _, _ := strings.Cut(to.account, "@")
	ofDevice := grant.Lineage{Account: user, Device: to.device, IssuedAt: store.Time(to.renewed).UnixMilli()}
	ofAccount := ofDevice
	ofAccount.Binding = grant.BindSignIns // known for longer than the sign-out of one device
	return s.cfg.CheckLineage != nil && (s.cfg.CheckLineage(ctx, ofDevice) != nil || s.cfg.CheckLineage(ctx, ofAccount) != nil)
}

func (s *Service) deleteEndpoint(ctx context.Context, endpoint string) error {
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(deleteEndpoint, endpoint)
		return err
	})
}
