package content

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const concurrentChecks = 8 // half of what the KMS allows a connection

// PrefetchKeys caches keys in batches. It reports no error, because a key that is still missing is
// requested when it is used.
func (k *Keys) PrefetchKeys(ctx context.Context, uris []string) {
	missing := map[kmswire.URI]bool{}
	k.mu.Lock()
	for _, uri := range uris {
		if _, cached := k.keys[uri]; cached {
			continue
		}
		if parsed, ok := kmswire.ParseURI(uri); ok && parsed.Kind == kmswire.Keys {
			missing[parsed] = true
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
		k.wipeLocked()
	}
	for _, key := range keys {
		k.keys[key.URI.String()].Material.Wipe() // of a concurrent fetch
		k.keys[key.URI.String()] = key
	}
}

// FetchCurrentKey returns the URI of a space's current key. Its cost does not grow with the members,
// because it requests the page of authorizations that follows the highest possible ID.
func (k *Keys) FetchCurrentKey(ctx context.Context, space string) (string, error) {
	uri, ok := kmswire.ParseURI(k.resourceOf(space))
	if !ok {
		return "", fmt.Errorf("%w: malformed space ID", ErrUnreadable)
	}
	highest := kmswire.URI{Host: uri.Host, Kind: kmswire.Authorizations, ID: kmswire.ID(bytes.Repeat([]byte{0xff}, len(uri.ID)))}
	resource, err := k.kms.ResourceFor(ctx, "", uri, highest)
	return resource.Current.String(), k.classifyRefusal(ctx, err)
}

// FilterSpaces returns those of the spaces in which the KMS lists an account.
func (k *Keys) FilterSpaces(ctx context.Context, account string, spaces []string) (listed []string, err error) {
	var ids []kmswire.ID
	for _, space := range spaces {
		if id, ok := kmswire.ParseID(space); ok {
			ids = append(ids, id)
		}
	}
	ids, err = k.kms.FilterResources(ctx, account, ids)
	// A secondary KMS refuses the operation without its own consent.
	if err = k.classifyRefusal(ctx, err); errors.Is(err, ErrUnreadable) {
		return k.checkEachSpace(ctx, account, slices.Clone(spaces))
	}
	for _, id := range ids {
		listed = append(listed, id.String())
	}
	return listed, err
}

func (k *Keys) checkEachSpace(ctx context.Context, account string, spaces []string) ([]string, error) {
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(concurrentChecks)
	for i, space := range spaces {
		checks.Go(func() error {
			resource, err := k.FetchResource(ctx, space)
			if err != nil && !errors.Is(err, ErrUnreadable) {
				return err
			}
			if err != nil || !IsMember(resource, account) {
				spaces[i] = ""
			}
			return nil
		})
	}
	if err := checks.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(spaces, func(space string) bool { return space == "" }), nil
}
