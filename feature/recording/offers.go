package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
)

const (
	offerLifetime = 2 * time.Minute
	maxOffers     = 256
)

// offers lets the owner of a recording give its file key to this connector after the meeting. Such
// a key needs no signature: only the real one opens the recording's media keys.
type offers struct {
	mu   sync.Mutex
	open map[string]offer // by participant ID
}

type offer struct {
	inbox   *connectorcert.Inbox
	room    string
	expires time.Time
}

// create returns a certified encryption key.
func (o *offers) create(ctx context.Context, accounts *accounts, dial connectorauth.Dialer, k sealedFileKey) (proof string, err error) {
	inbox, err := connectorcert.NewInbox(k.Room, k.Participant, "")
	if err != nil {
		return "", err
	}
	if err := accounts.tryEach(func(a *connectorauth.Account) error {
		certificate, err := a.CertifyOver(ctx, dial)
		if err == nil {
			proof = certificate.Prove(inbox, nil)
		}
		return err
	}); err != nil {
		return "", err
	}
	o.add(k, inbox, time.Now())
	return proof, nil
}

// add stores an offer. At the limit, it replaces the oldest offer of the room that has the most, so that one
// owner cannot lock out the others.
func (o *offers) add(k sealedFileKey, inbox *connectorcert.Inbox, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.open, func(_ string, old offer) bool { return now.After(old.expires) })
	if len(o.open) >= maxOffers {
		counts := map[string]int{}
		for _, old := range o.open {
			counts[old.room]++
		}
		delete(o.open, slices.MaxFunc(slices.Collect(maps.Keys(o.open)), func(a, b string) int {
			return cmp.Or(counts[o.open[a].room]-counts[o.open[b].room], o.open[b].expires.Compare(o.open[a].expires))
		}))
	}
	if o.open == nil {
		o.open = map[string]offer{}
	}
	o.open[k.Participant] = offer{inbox, k.Room, now.Add(offerLifetime)}
}

// accept uses up an offer, and returns the file key under the connector's own key.
func (o *offers) accept(v vault, k sealedFileKey) ([]byte, error) {
	o.mu.Lock()
	made := o.open[k.Participant]
	delete(o.open, k.Participant)
	o.mu.Unlock()
	if time.Now().After(made.expires) {
		return nil, errors.New("the offer has expired")
	}
	fileKey, err := made.inbox.OpenUnsigned(fileKeyPurpose+k.Recording, k.Sealed)
	defer clear(fileKey)
	if err != nil || len(fileKey) != fileKeyBytes {
		return nil, fmt.Errorf("%w: the owner's file key", errBadKey)
	}
	return v.seal(k.Room, k.Recording, fileKey), nil
}
