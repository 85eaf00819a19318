package issuer

// HeldGuestsPath takes HeldGuests from the appliance. It is restricted like StatusPath.
const HeldGuestsPath = StatusPath + "/held-guests"

// MaxHeldGuests limits the accounts in one HeldGuests.
const MaxHeldGuests = 100

// HeldGuests are accounts of federated installations whose names the identity service must keep.
type HeldGuests struct {
	Accounts []string `json:"accounts" maxItems:"100" nullable:"false" doc:"Each as USER@DOMAIN."`
}
