package provenance

import (
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectApproval    = core.Domain.Query(`SELECT basis FROM id_approval WHERE account = ? AND thumbprint = ?`)
	updateApproval    = core.Domain.Query(`UPDATE id_approval SET basis = ? WHERE account = ? AND thumbprint = ?`)
	selectBotKey      = core.Domain.Query(`SELECT basis FROM id_bot WHERE account = ?`)
	updateBotKey      = core.Domain.Query(`UPDATE id_bot SET basis = ? WHERE account = ?`)
	selectBotOwner    = core.Domain.Query(`SELECT first_owner FROM id_bot WHERE account = ?`)
	updateBotOwner    = core.Domain.Query(`UPDATE id_bot SET first_owner = ? WHERE account = ?`)
	selectClientOwner = core.Domain.Query(`SELECT first_owner FROM id_oauth_client WHERE integration = ?`)
	updateClientOwner = core.Domain.Query(`UPDATE id_oauth_client SET first_owner = ? WHERE integration = ?`)
	selectSecret      = core.Domain.Query(`SELECT basis FROM id_oauth_client WHERE integration = ?`)
	updateSecret      = core.Domain.Query(`UPDATE id_oauth_client SET basis = ? WHERE integration = ?`)
)

// RecordApproval stores the basis of an integration's approval or of an OAuth grant.
func RecordApproval(tx *store.Tx, account, thumbprint string, b confirmation.Basis) error {
	if _, err := recordSignIn(tx, account); err != nil {
		return err
	}
	return writeBasis(tx, updateApproval, b, account, thumbprint)
}

// RecordFirstOwner records the owner of a new bot or OAuth client. A key or secret that anyone else
// sets needs confirmation, because an administrator can transfer the program.
func RecordFirstOwner(tx *store.Tx, program, owner string) error {
	query := updateClientOwner
	if core.IsBot(program) {
		query = updateBotOwner
	}
	_, err := tx.Exec(query, owner, program)
	return err
}

// RecordBotKey stores the basis of the key that a caller has given a bot.
func RecordBotKey(tx *store.Tx, c *core.Caller, bot string, now time.Time) error {
	return recordReplacement(tx, c, bot, selectBotOwner, updateBotKey, confirmation.NewChange(confirmation.BotKey, now, confirmation.NewCode()))
}

// RecordClientSecret stores the basis of the secret that a caller has given an OAuth client.
func RecordClientSecret(tx *store.Tx, c *core.Caller, client string, now time.Time) error {
	return recordReplacement(tx, c, client, selectClientOwner, updateSecret, confirmation.NewChange(confirmation.ClientSecret, now, confirmation.NewSharedCode()))
}

// recordReplacement gives a program's new credential the basis of the caller's sign-in if that is its
// first owner, and takeover otherwise.
func recordReplacement(tx *store.Tx, c *core.Caller, program string, selectOwner, update store.Query, takeover confirmation.Change) error {
	owner, err := core.QueryOne(tx, selectOwner, core.ScanText, program)
	if err != nil {
		return err
	}
	b := confirmation.Basis{Code: takeover.Codes[0], Changes: []confirmation.Change{takeover}}
	if !c.Operator && c.Account.ID == owner {
		signIn, err := ReadDevice(tx, c.Device)
		if err != nil {
			return err
		}
		b.Changes = signIn.Derive()
	}
	return writeBasis(tx, update, b, program)
}

// UseClientSecret returns the basis of a grant that a client obtains with its secret alone.
func UseClientSecret(tx *store.Tx, client string) (confirmation.Basis, error) {
	b, err := readBasis(tx, selectSecret, client)
	return confirmation.Basis{Code: confirmation.NewCode(), Changes: b.Derive()}, err
}

// ReadClientCode returns the code with which officers confirm a client's secret, or "".
func ReadClientCode(tx *store.Tx, client string) (string, error) {
	b, err := readBasis(tx, selectSecret, client)
	return confirmation.FormatCode(b.Code), err
}
