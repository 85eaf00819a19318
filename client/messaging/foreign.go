package messaging

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// foreignTimeout bounds how long another installation can delay the work on the own spaces.
	foreignTimeout = 5 * time.Second
	// foreignRetryDelay is the time after which a Watcher returns to a foreign space that failed.
	foreignRetryDelay = 5 * time.Second
)

// ErrUnreachable is the SpaceInfo.TitleErr of a space whose installation does not respond.
var ErrUnreachable = errors.New("messaging: the installation that hosts the space is unreachable")

// ErrGuest is returned for a change of the members by an account of another organization than the
// one that hosts the space. Such an account can only leave.
var ErrGuest = errors.New("messaging: only accounts of the organization that hosts a space can change its members")

func (c *Client) isForeign(domain string) bool { return domain != wire.DomainOf(c.account) }

// attemptForeign runs an operation on a foreign space with a short timeout. The operation gets a copy of
// the client that does not retry, and must not keep it.
func (c *Client) attemptForeign(ctx context.Context, operation func(context.Context, *Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, foreignTimeout)
	defer cancel()
	once, api, keys := *c, *c.api, *c.keys
	api.policy, keys.policy = singleAttempt, singleAttempt
	once.api, once.keys = &api, &keys
	return operation(ctx, &once)
}

// isolate runs an operation on a space. If the space is foreign, or is not known yet and so may be,
// a failure only schedules a resync, so that the events of the other spaces continue.
func (w *Watcher) isolate(ctx context.Context, id string, operation func(context.Context, *Client) error) error {
	if f := w.spaces[id]; id == "" || f != nil && !w.client.isForeign(f.space.domain) {
		return operation(ctx, w.client)
	}
	if w.client.attemptForeign(ctx, operation) != nil {
		w.resyncLater()
	}
	return nil
}

func (w *Watcher) resyncLater() {
	if w.retry == nil {
		w.retry = time.After(foreignRetryDelay)
	}
}

// completeDepartures removes at the KMS the accounts that have left, which rotates the key.
// It returns those that it removed; a refusal leaves the work to a moderator.
func (m Members) completeDepartures(ctx context.Context, departed []string) (removed []string) {
	for _, account := range departed {
		if !m.space.client.isForeign(m.space.domain) && m.deauthorize(ctx, account) == nil {
			removed = append(removed, account)
		}
	}
	return removed
}
