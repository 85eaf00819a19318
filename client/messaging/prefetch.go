package messaging

import (
	"context"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// prefetchKeys caches the keys of contents in batches. It reports no error, because fetchKey requests
// each key that is still missing: one that is refused, foreign, or held by a KMS without batches.
func (k *keyring) prefetchKeys(ctx context.Context, contents []*wire.Sealed) {
	missing := map[kmswire.URI]bool{}
	k.mu.Lock()
	for _, content := range contents {
		if content == nil {
			continue
		}
		if _, cached := k.keys[content.Key]; cached {
			continue
		}
		if uri, ok := kmswire.ParseURI(content.Key); ok && uri.Kind == kmswire.Keys {
			missing[uri] = true
		}
	}
	k.mu.Unlock()
	if len(missing) < 2 {
		return
	}
	keys, _ := k.kms.FetchKeys(ctx, slices.Collect(maps.Keys(missing)))
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.keys)+len(keys) > maxCachedKeys {
		k.wipe()
	}
	for _, key := range keys {
		k.keys[key.URI.String()].Material.Wipe() // of a concurrent fetch
		k.keys[key.URI.String()] = key
	}
}

func (k *keyring) prefetchTitleKeys(ctx context.Context, spaces []wire.Space) {
	var contents []*wire.Sealed
	for _, space := range spaces {
		if space.Title != nil {
			contents = append(contents, &space.Title.Content)
		}
	}
	k.prefetchKeys(ctx, contents)
}

func (k *keyring) prefetchMessageKeys(ctx context.Context, messages []wire.Message) {
	contents := make([]*wire.Sealed, len(messages))
	for i, m := range messages {
		contents[i] = m.Content
	}
	k.prefetchKeys(ctx, contents)
}
