package grants

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getClientBot   = core.Domain.Query(`SELECT b.account FROM id_oauth_client c JOIN id_bot b ON b.account = c.bot WHERE c.integration = ?`)
	listBotClients = core.Domain.Query(`SELECT integration FROM id_oauth_client WHERE bot = ?`)
	setClientOwner = core.Domain.Query(`UPDATE id_integration SET owner = ? WHERE id = ?`)
)

// FindClientBot returns the bot as which an OAuth client signs in, or store.ErrNone.
func FindClientBot(tx *store.Tx, client string) (string, error) {
	return core.QueryOne(tx, getClientBot, core.ScanText, client)
}

// ListBotClients returns the OAuth clients that sign in as a bot.
func ListBotClients(tx *store.Tx, bot string) ([]string, error) {
	return store.All(tx, listBotClients, []any{bot}, core.ScanText)
}

// SetClientOwner stores the owner of an OAuth client, which may be empty.
func SetClientOwner(tx *store.Tx, client, owner string) error {
	_, err := tx.Exec(setClientOwner, owner, client)
	return err
}
