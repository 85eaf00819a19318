package messaging

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// currentKeyLifetime bounds how long an appliance that hides a removal can keep a sender on the old
// key. An honest appliance refuses the old key at once.
const currentKeyLifetime = 10 * time.Second

// ErrForeignMember is returned instead of encrypting for a direct space whose keys a third account
// can fetch, or whose members the KMS refuses to fix.
var ErrForeignMember = errors.New("messaging: a third account has access to this direct space")

// Notify selects the messages of a space that cause a notification.
type Notify string

// Values of Notify.
const (
	NotifyAll      Notify = wire.NotifyAll
	NotifyMentions Notify = wire.NotifyMentions
	NotifyNone     Notify = wire.NotifyNone
)

// SpaceInfo is the state of a space for the signed-in account.
type SpaceInfo struct {
	ID        string
	Resource  string // URI of the KMS resource
	Title     string
	TitleErr  error  // wraps ErrUnreadable if the title cannot be decrypted, or ErrUnreachable
	Peer      string // the other account of a direct space; empty in a group
	Moderated bool
	Moderator bool // the signed-in account is one
	External  bool // a member belongs to another organization
	Archived  bool // an administrator has made it read-only
	PeerGone  bool // the Peer is disabled or deleted, so nothing can be sent
	Members   int
	Sequence  int64 // of the last message
	Expired   int64 // sequence number up to which messages have expired; discard copies of them
	Unread    int64
	Mentioned bool // in an unread message
	Notify    Notify
	Updated   time.Time
	Retention Retention
}

func (c *Client) describe(ctx context.Context, s wire.Space) (SpaceInfo, error) {
	info := SpaceInfo{
		ID: s.ID, Resource: s.Resource(), Peer: s.Peer, Moderated: s.Moderated, Moderator: s.Role == wire.Moderator, External: s.External || c.isForeign(s.Domain) || s.Peer != "" && c.isForeign(wire.DomainOf(s.Peer)),
		Members: s.Members, Archived: s.Archived, PeerGone: s.PeerGone,
		Sequence: s.Sequence, Expired: s.Expired, Unread: s.Sequence - s.Read, Mentioned: s.Mentioned > s.Read, Notify: Notify(s.Notify), Updated: s.Updated,
	}
	if s.Retention != nil {
		info.Retention = Retention(*s.Retention)
	}
	if s.Unreachable {
		info.TitleErr = ErrUnreachable
	}
	if s.Title == nil || s.Unreachable {
		return info, nil
	}
	var title envelope.Title
	open := func(ctx context.Context, c *Client) error {
		return c.keys.open(ctx, envelope.Context{Purpose: envelope.ForTitle, Resource: info.Resource, Sender: s.Title.Sender}, s.Title.Content, &title)
	}
	var err error
	if !c.isForeign(s.Domain) {
		err = open(ctx, c)
	} else if err = c.attemptForeign(ctx, open); err != nil && !errors.Is(err, ErrUnreadable) && ctx.Err() == nil {
		err = errors.Join(ErrUnreachable, err)
	}
	if errors.Is(err, ErrUnreadable) || errors.Is(err, ErrUnreachable) {
		info.TitleErr = err
		return info, nil
	}
	info.Title = title.Text
	return info, err
}

// Space is a direct or group conversation. It is safe for concurrent use.
type Space struct {
	client             *Client
	id, resource, peer string
	domain             string // of the KMS that holds the keys
	changes            *changeLog
	members            atomic.Pointer[memberCopy]
	routed             atomic.Pointer[[]wire.Member] // the appliance's last list, which is not modified

	mu      sync.Mutex
	current sendingKey
}

// sendingKey is the key to encrypt with, and the epoch that was read before it.
type sendingKey struct {
	uri     string
	epoch   int64
	fetched time.Time
}

func newSpace(c *Client, state wire.Space) *Space {
	changes := new(changeLog)
	changes.large.Store(state.IsLarge())
	return &Space{client: c, id: state.ID, resource: state.Resource(), peer: state.Peer, domain: state.Domain, changes: changes}
}

// ID returns the ID of the space.
func (s *Space) ID() string { return s.id }

func (s *Space) path() string { return "/spaces/" + s.id }

// Info returns the current state of the space.
func (s *Space) Info(ctx context.Context) (SpaceInfo, error) {
	state, err := s.client.fetchState(ctx, s.id)
	if err != nil {
		return SpaceInfo{}, err
	}
	return s.client.describe(ctx, state)
}

// SetTitle replaces the title of a group.
func (s *Space) SetTitle(ctx context.Context, title string) error {
	if err := checkTitle(title); err != nil {
		return err
	}
	return s.write(ctx, envelope.Context{Purpose: envelope.ForTitle}, envelope.Title{Text: title}, func(sealed wire.Sealed, epoch int64) error {
		return s.client.api.do(ctx, http.MethodPut, s.path()+"/title", wire.Replacement{Epoch: epoch, Content: &sealed}, nil)
	})
}

// MarkRead records that the account has read up to a sequence number.
func (s *Space) MarkRead(ctx context.Context, sequence int64) error {
	return s.client.api.call(ctx, http.MethodPatch, s.path()+"/settings", wire.Settings{Read: sequence}, nil)
}

// SetNotify selects the messages that cause a notification.
func (s *Space) SetNotify(ctx context.Context, notify Notify) error {
	return s.client.api.call(ctx, http.MethodPatch, s.path()+"/settings", wire.Settings{Notify: string(notify)}, nil)
}

func (s *Space) fetchResource(ctx context.Context) (resource kmswire.Resource, err error) {
	uri, ok := kmswire.ParseURI(s.resource)
	if !ok {
		return resource, permanent{errors.New("messaging: the space has a malformed resource URI")}
	}
	err = retry(ctx, func() (err error) {
		resource, err = s.client.keys.kms.Resource(ctx, uri)
		return err
	})
	if isForbidden(err) && !s.client.isForeign(s.domain) && s.client.keys.kms.CheckLost(ctx, uri) == nil {
		err = fmt.Errorf("%w: %w", ErrKeysLost, err)
	} else if err == nil {
		s.changes.noteRestore(resource.Recovery.Restored)
	}
	return resource, err
}

func (s *Space) fetchSendingKey(ctx context.Context) (sendingKey, error) {
	s.mu.Lock()
	key := s.current
	s.mu.Unlock()
	if time.Since(key.fetched) < currentKeyLifetime {
		return key, nil
	}
	if s.peer != "" && s.client.isForeign(s.domain) && s.domain != wire.DomainOf(s.peer) {
		return key, permanent{ErrForeignMember} // the KMS of a third organization holds the keys
	}
	fetched := time.Now()
	state, err := s.client.fetchState(ctx, s.id)
	if err != nil {
		return key, err
	}
	resource, err := s.Members().fetchSendingResource(ctx, state)
	if err != nil {
		return key, err
	}
	if slices.Contains(resource.Services, wire.XMPPService) && !xmppaddr.IsContact(s.peer) {
		return key, permanent{ErrForeignMember} // the appliance conceals an XMPP contact
	}
	for _, a := range resource.Authorizations {
		if account := accountOf(a); s.peer != "" && account != s.peer && account != s.client.account {
			return key, permanent{ErrForeignMember}
		}
	}
	if s.peer != "" {
		if err := s.client.marks.markDirect(ctx, resource.URI); err != nil {
			return key, err
		}
	}
	key = sendingKey{resource.Current.String(), state.Epoch, fetched}
	s.setSendingKey(key)
	return key, nil
}

func (s *Space) setSendingKey(key sendingKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = key
}

// write encrypts content under the current key and submits it, with retries. It encrypts again only
// if the key has changed, so that the server can recognize a repeated request.
func (s *Space) write(ctx context.Context, in envelope.Context, content any, submit func(sealed wire.Sealed, epoch int64) error) error {
	in.Resource, in.Sender = s.resource, s.client.account
	var sealed wire.Sealed
	return retry(ctx, func() error {
		key, err := s.fetchSendingKey(ctx)
		if err != nil {
			return err
		}
		if in.Key = key.uri; sealed.Key != key.uri {
			if sealed, err = s.client.keys.seal(ctx, in, content); err != nil {
				return err
			}
		}
		if err = submit(sealed, key.epoch); hasCode(err, wire.CodeStaleEpoch) {
			s.setSendingKey(sendingKey{})
		}
		return err
	})
}
