// Package xmppcommand defines the KMS commands of the XMPP gateway (docs/reference/kms-protocol.md#xmpp-contacts).
package xmppcommand

// Names of the commands.
const (
	// LookUpAddress takes an ID or an email address, and returns an issuer.Address. The KMS asks the
	// identity service, so that the appliance can neither read nor change the answer.
	LookUpAddress = "look-up-xmpp-address"
	// CreateConversation takes two accounts and returns the ID of a new resource.
	CreateConversation = "create-xmpp-conversation"
)

// Input is the input of both commands.
type Input struct {
	ID      string `json:"id,omitempty"`
	Email   string `json:"email,omitempty"`
	User    string `json:"user,omitempty"`
	Contact string `json:"contact,omitempty"`
}
