package spaces

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ContentRules decides whether a space accepts new content, also content that another package stores.
type ContentRules struct {
	checkWrite func(tx *store.Tx, space wire.Space, actor string) error // may be nil
}

// CheckContent returns the reason for which a member may not store the content, or nil.
func (r ContentRules) CheckContent(tx *store.Tx, space wire.Space, actor string, content wire.Sealed, epoch int64, maxBytes int) error {
	switch {
	case space.Archived:
		return checkArchived(space)
	case space.PeerGone:
		return errPeerGone()
	case len(content.Data) > maxBytes:
		return wire.Errorf(wire.CodeTooLarge, "the content has %d bytes; the limit is %d", len(content.Data), maxBytes)
	case len(content.Data) == 0 || !wire.IsKeyOf(content.Key, space.Domain):
		return wire.Errorf(wire.CodeBadRequest, "the content needs data and a key of kms://%s", space.Domain)
	case epoch != space.Epoch:
		return wire.Errorf(wire.CodeStaleEpoch, "the members have changed: fetch the space, then its current key")
	case r.checkWrite != nil:
		return r.checkWrite(tx, space, actor)
	}
	return nil
}

func errPeerGone() error {
	return wire.Errorf(wire.CodeAccountGone, "the recipient's account is disabled or deleted")
}
