package maillink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	deferredPrefix = "meeting-mail/"
	maxDeferred    = 1000
)

// MailInvitation passes a change of a meeting to the identity service. While that is unavailable, the
// change waits in the appliance's database, from where any node forwards it.
func (l *Link) MailInvitation(ctx context.Context, m ical.MeetingMail) error {
	err := l.callIdentity(ctx, callTimeout, alerts.MeetingPath, m, nil)
	if !l.state.Load().Enabled {
		return nil
	} else if !isTemporary(err) {
		return err
	}
	return l.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if waiting, err := sharedstate.ListPermanent(tx, deferredPrefix); err != nil {
			return err
		} else if len(waiting) >= maxDeferred {
			return errors.New("mail: too many invitations are waiting for the identity service")
		}
		return sharedstate.Put(tx, fmt.Sprintf("%s%s/%010d", deferredPrefix, m.UID, m.Sequence), m, time.Time{})
	})
}

func (l *Link) forwardDeferred(ctx context.Context) error {
	var names []string
	err := l.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		names, err = sharedstate.ListPermanent(tx, deferredPrefix)
		return err
	})
	slices.Sort(names)
	for _, name := range names {
		if err == nil {
			err = l.forwardChange(ctx, deferredPrefix+name)
		}
	}
	return err
}

// forwardChange may run on several nodes at once, because the identity service ignores duplicates.
func (l *Link) forwardChange(ctx context.Context, name string) error {
	var m ical.MeetingMail
	var found bool
	if err := l.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = sharedstate.Get(tx, name, time.Now(), &m)
		return err
	}); err != nil || !found {
		return err
	}
	if err := l.callIdentity(ctx, callTimeout, alerts.MeetingPath, m, nil); isTemporary(err) {
		return err
	} else if err != nil {
		l.cfg.Log.Warn("mail: invitation refused", "room", m.Room, "err", err)
	}
	return l.cfg.Database.Update(ctx, func(tx *store.Tx) error { _, err := sharedstate.Delete(tx, name); return err })
}
