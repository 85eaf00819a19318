package spaces

import (
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/store"
)

// CheckContent applies the rules for a new message to content that another feature stores.
func (s Messages) CheckContent(tx *store.Tx, space wire.Space, actor string, content wire.Sealed, epoch int64) error {
	t := transaction{Tx: tx, cfg: s.cfg, actor: actor, space: space}
	return t.checkContent(content, epoch, wire.MaxMessageBytes)
}
