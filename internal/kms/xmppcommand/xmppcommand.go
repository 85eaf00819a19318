// Package xmppcommand defines the KMS commands of the XMPP gateway (docs/reference/kms-protocol.md#xmpp-contacts).
package xmppcommand

// Names of the commands.
const (
	// VerifyAddress takes the document of an issuer.Address and returns its content. The gateway has no
	// keys of the identity service, and must not take the appliance's word for who has an address.
	VerifyAddress = "verify-xmpp-address"
	// CreateConversation takes two accounts and returns the ID of a new resource.
	CreateConversation = "create-xmpp-conversation"
)

// Input is the input of both commands.
type Input struct {
	Document string `json:"document,omitempty"`
	User     string `json:"user,omitempty"`
	Contact  string `json:"contact,omitempty"`
}
