package wire

import "time"

// KeySignIn signs in with the key of the DPoP proof alone.
type KeySignIn struct {
	ID string `json:"id" pattern:"^[a-z0-9_]{1,64}$" doc:"ID of a bot or of an approval."`
}

// NewBot creates a bot.
type NewBot struct {
	Name       string `json:"name" maxLength:"256"`
	Thumbprint string `json:"thumbprint" pattern:"^[A-Za-z0-9_-]{43}$" doc:"SHA-256 thumbprint of its Ed25519 or P-256 key (RFC 7638)."`
	Owner      string `json:"owner,omitempty" pattern:"^[a-z0-9_]{1,64}$" doc:"ID of its owner. For the operator socket only."`
}

// BotChange updates a bot. Omitted members keep their value.
type BotChange struct {
	Thumbprint string `json:"thumbprint,omitempty" pattern:"^[A-Za-z0-9_-]{43}$" doc:"Replaces its key, and revokes its approvals. For its owner."`
	Allowed    *bool  `json:"allowed,omitempty" doc:"For administrators and security officers."`
}

// Bot is an account without a password that belongs to a user.
type Bot struct {
	ID         string    `json:"id"`
	Name       string    `json:"name"`
	Email      string    `json:"email" doc:"Identifies it in the directory. It receives no mail."`
	Domain     string    `json:"domain"`
	Owner      string    `json:"owner"`
	OwnerEmail string    `json:"ownerEmail" doc:"Empty if the owner has been deleted."`
	Allowed    bool      `json:"allowed"`
	Created    time.Time `json:"created"`
	Seen       time.Time `json:"seen" doc:"When it last got tokens; 0001-01-01T00:00:00Z if never."`

	KeyEnded string `json:"keyEnded,omitempty" doc:"Why its key or client secret is refused; absent while it is valid."`
}

// Bots is a page of bots, ordered by ID.
type Bots struct {
	Bots []Bot `json:"bots" nullable:"false"`
}

// NewIntegration registers an integration.
type NewIntegration struct {
	Name string `json:"name" maxLength:"256"`
}

// IntegrationChange allows or denies an integration.
type IntegrationChange struct {
	Allowed bool `json:"allowed"`
}

// Integration is a program that users can approve to act for them.
type Integration struct {
	ID         string    `json:"id"`
	Name       string    `json:"name"`
	Owner      string    `json:"owner"`
	OwnerEmail string    `json:"ownerEmail" doc:"Empty if the owner has been deleted."`
	Allowed    bool      `json:"allowed"`
	Users      int       `json:"users" doc:"Number of accounts that have approved it."`
	OAuth      bool      `json:"oauth,omitempty" doc:"It is an OAuth client."`
	Created    time.Time `json:"created"`
}

// Integrations is a page of integrations, ordered by ID.
type Integrations struct {
	Integrations []Integration `json:"integrations" nullable:"false"`
}

// NewApproval lets the holder of a key act for the signed-in account.
type NewApproval struct {
	Integration string `json:"integration" pattern:"^[a-z0-9_]{1,64}$"`
	Thumbprint  string `json:"thumbprint" pattern:"^[A-Za-z0-9_-]{43}$" doc:"SHA-256 thumbprint of the key (RFC 7638)."`
}

// Approval is an account's permission for an integration.
type Approval struct {
	ID          string    `json:"id"`
	Integration string    `json:"integration"`
	Name        string    `json:"name" doc:"Of the integration."`
	User        string    `json:"user"`
	Email       string    `json:"email"`
	Created     time.Time `json:"created"`
	Scope       string    `json:"scope,omitempty" doc:"Of an OAuth grant: its scopes, separated by spaces."`
	Expires     time.Time `json:"expires,omitzero" doc:"Of an OAuth grant."`
}

// Approvals is a page of approvals, ordered by ID.
type Approvals struct {
	Approvals []Approval `json:"approvals" nullable:"false"`
}

// BotPolicy is an organisation's default for bots and integrations.
type BotPolicy struct {
	AllowNew bool `json:"allowNew" doc:"If false, new bots and integrations are denied until an administrator allows them."`
}

// Values of Access.State.
const (
	AccessActive    = "active"
	AccessSuspended = "suspended" // disabled or denied
	AccessRevoked   = "revoked"   // deleted
)

// Access says whether an account, or an integration that it has approved, may act now.
type Access struct {
	State string `json:"state" enum:"active,suspended,revoked"`
}
