package messaging

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const maxCachedKeys = 4096

// ErrUnreadable is the error of content that was modified, is malformed, or is under a key that the
// KMS does not release for its space.
var ErrUnreadable = errors.New("messaging: the content cannot be decrypted")

// keyring caches the keys of spaces.
type keyring struct {
	*keyCache
	kms    *kms.Client
	policy retryPolicy
}

type keyCache struct {
	mu   sync.Mutex
	keys map[string]kmswire.Key // by URI
}

func newKeyring(client *kms.Client) *keyring {
	return &keyring{kms: client, keyCache: &keyCache{keys: map[string]kmswire.Key{}}}
}

// fetchKey returns a copy of a key that is bound to the resource. The caller wipes it.
func (k *keyring) fetchKey(ctx context.Context, resource, uri string) (kmswire.Key, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key, cached := k.keys[uri]
	if !cached {
		parsed, ok := kmswire.ParseURI(uri)
		if !ok || parsed.Kind != kmswire.Keys {
			return kmswire.Key{}, permanent{fmt.Errorf("%w: malformed key URI", ErrUnreadable)}
		}
		k.mu.Unlock()
		err := k.policy.run(ctx, func() (err error) {
			key, err = k.kms.Key(ctx, parsed)
			return err
		})
		k.mu.Lock()
		if isForbidden(err) {
			err = fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
		if err != nil {
			return kmswire.Key{}, err
		}
		if len(k.keys) >= maxCachedKeys {
			k.wipe()
		}
		k.keys[uri] = key
	}
	if key.Resource.String() != resource {
		return kmswire.Key{}, permanent{fmt.Errorf("%w: the key belongs to another space", ErrUnreadable)}
	}
	material, err := kmswire.NewMaterial(key.Material.Expose())
	key.Material = material
	return key, err
}

func isForbidden(err error) bool { return errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) }

// seal encrypts content under the key that the context names.
func (k *keyring) seal(ctx context.Context, in envelope.Context, content any) (wire.Sealed, error) {
	key, err := k.fetchKey(ctx, in.Resource, in.Key)
	if err != nil {
		return wire.Sealed{}, err
	}
	defer key.Wipe()
	if !in.AllowsKey(key) {
		return wire.Sealed{}, permanent{errors.New("messaging: the key belongs to a webhook")}
	}
	data, err := envelope.Seal(key.Material.Expose(), in, content)
	return wire.Sealed{Key: in.Key, Data: data}, err
}

// open decrypts content. An error other than ErrUnreadable means that the KMS could not be asked.
func (k *keyring) open(ctx context.Context, in envelope.Context, sealed wire.Sealed, content any) error {
	in.Key = sealed.Key
	key, err := k.fetchKey(ctx, in.Resource, in.Key)
	if err != nil {
		return err
	}
	defer key.Wipe()
	if err := envelope.OpenChecked(key, in, sealed.Data, content); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return nil
}

func (k *keyring) wipe() {
	for _, key := range k.keys {
		key.Wipe()
	}
	clear(k.keys)
}

func (k *keyring) close() error {
	err := k.kms.Close()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.wipe()
	return err
}
