package content

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const maxCachedKeys = 16384

// ErrUnreadable is the error of content that was modified or is malformed, and of a key or a space
// that the KMS refuses although the service has consent. Repeating the call does not help.
var ErrUnreadable = errors.New("content: cannot be decrypted")

var errNoConsent = errors.New("content: the organization has not consented")

// Keys fetches and caches the keys of spaces as one service account. The KMS audits each fetch. It
// is safe for concurrent use.
type Keys struct {
	kms    *kms.Client
	domain string

	mu   sync.Mutex
	keys map[string]kmswire.Key // by URI
}

// KMS returns the client of the service's account.
func (k *Keys) KMS() *kms.Client { return k.kms }

// classifyRefusal tells a refused object from withdrawn consent, which the KMS answers alike.
func (k *Keys) classifyRefusal(ctx context.Context, err error) error {
	if !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		return err
	}
	switch consented, checkErr := k.kms.Consented(ctx); {
	case checkErr != nil:
		return checkErr
	case !consented:
		return errNoConsent
	}
	return fmt.Errorf("%w: %w", ErrUnreadable, err)
}

// fetchKey returns a copy of a key, which the caller wipes.
func (k *Keys) fetchKey(ctx context.Context, uri string) (key kmswire.Key, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key, cached := k.keys[uri]
	if !cached {
		parsed, ok := kmswire.ParseURI(uri)
		if !ok || parsed.Kind != kmswire.Keys || parsed.Host != k.domain {
			return key, fmt.Errorf("%w: not a key of this organization", ErrUnreadable)
		}
		k.mu.Unlock()
		key, err = k.kms.Key(ctx, parsed)
		err = k.classifyRefusal(ctx, err)
		k.mu.Lock()
		if err != nil {
			return key, err
		}
		if len(k.keys) >= maxCachedKeys {
			k.wipeLocked()
		}
		k.keys[uri].Material.Wipe() // of a concurrent fetch
		k.keys[uri] = key
	}
	key.Material, err = kmswire.NewMaterial(key.Material.Expose())
	return key, err
}

// fetchBoundKey returns a copy of a key that is bound to the space. The caller wipes it.
func (k *Keys) fetchBoundKey(ctx context.Context, space, uri string) (kmswire.Key, error) {
	key, err := k.fetchKey(ctx, uri)
	if err == nil && key.Resource.String() != k.resourceOf(space) {
		key.Wipe()
		return kmswire.Key{}, fmt.Errorf("%w: the key belongs to another space", ErrUnreadable)
	}
	return key, err
}

// SpaceKey returns a copy of a key of the space that is not a webhook's. The caller clears it.
func (k *Keys) SpaceKey(ctx context.Context, space, uri string) ([]byte, error) {
	key, err := k.fetchBoundKey(ctx, space, uri)
	if err != nil {
		return nil, err
	}
	defer key.Wipe()
	if kmswire.IsSource(key.User) {
		return nil, fmt.Errorf("%w: the key belongs to a webhook", ErrUnreadable)
	}
	return slices.Clone(key.Material.Expose()), nil
}

func (k *Keys) resourceOf(space string) string {
	return wire.Space{ID: space, Domain: k.domain}.Resource()
}

// Open decrypts content of a space. It sets the resource and the key of the context itself.
func (k *Keys) Open(ctx context.Context, space string, in envelope.Context, sealed wire.Sealed, content any) error {
	key, err := k.fetchBoundKey(ctx, space, sealed.Key)
	if err != nil {
		return err
	}
	defer key.Wipe()
	in.Resource, in.Key = k.resourceOf(space), sealed.Key
	if envelope.OpenChecked(key, in, sealed.Data, content) != nil {
		return ErrUnreadable // without the cause, which may quote plaintext
	}
	return nil
}

// OpenMessage decrypts a message. One without content is ErrUnreadable.
func (k *Keys) OpenMessage(ctx context.Context, space string, m wire.Message) (content envelope.Message, err error) {
	if m.Content == nil {
		return content, ErrUnreadable
	}
	in := envelope.Context{Purpose: envelope.ForMessage, Sender: m.Sender, Message: m.ID, Thread: m.Thread, Revision: m.Revision}
	err = k.Open(ctx, space, in, *m.Content, &content)
	return content, err
}

// FetchResource asks the KMS for the present members and the current key of a space.
func (k *Keys) FetchResource(ctx context.Context, space string) (kmswire.Resource, error) {
	uri, ok := kmswire.ParseURI(k.resourceOf(space))
	if !ok {
		return kmswire.Resource{}, fmt.Errorf("%w: malformed space ID", ErrUnreadable)
	}
	resource, err := k.kms.Resource(ctx, uri)
	return resource, k.classifyRefusal(ctx, err)
}

// IsMember reports whether an account is authorized on a resource.
func IsMember(resource kmswire.Resource, account string) bool {
	return slices.ContainsFunc(resource.Authorizations, func(a kmswire.Authorization) bool {
		return qualifyAccount(a.AuthID, resource.URI.Host) == account
	})
}

func qualifyAccount(id, domain string) string {
	if strings.Contains(id, "@") {
		return id
	}
	return wire.AccountName(id, domain)
}

func (k *Keys) wipe() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.wipeLocked()
}

func (k *Keys) wipeLocked() {
	for _, key := range k.keys {
		key.Wipe()
	}
	clear(k.keys)
}
