package wire

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/membership"
)

// IsBot reports whether an account is a bot.
func IsBot(account string) bool { return membership.IsBot(account) }

// Concerns reports whether an account has sent the message or is named in it.
func (m Message) Concerns(account string) bool {
	return m.Sender == account || slices.Contains(m.Accounts, account)
}

// Types of webhook events.
const (
	MessageCreated = "message.created"
	MessageEdited  = "message.edited"
	MessageDeleted = "message.deleted"
	MemberJoined   = "member.joined"
	MemberLeft     = "member.left"
)

// NewWebhook registers a receiver of events.
type NewWebhook struct {
	URL    string   `json:"url" maxLength:"2048" doc:"HTTPS, on port 443 of a public address."`
	Events []string `json:"events,omitempty" maxItems:"5" enum:"message.created,message.edited,message.deleted,member.joined,member.left" doc:"Default: all."`
	Space  string   `json:"space,omitempty" maxLength:"36" doc:"Default: all of your spaces."`
}

// Webhook is a registered receiver.
type Webhook struct {
	ID             string    `json:"id"`
	URL            string    `json:"url"`
	Events         []string  `json:"events,omitempty"`
	Space          string    `json:"space,omitempty"`
	Created        time.Time `json:"created"`
	Secret         string    `json:"secret,omitempty" doc:"Signing secret. Only the response to the registration has it."`
	Queued         int64     `json:"queued" doc:"Events that wait for delivery."`
	Disabled       bool      `json:"disabled" doc:"The receiver has answered 410."`
	LastError      string    `json:"lastError,omitempty"`
	LastStatus     int       `json:"lastStatus,omitempty" doc:"The HTTP status with which the receiver has refused the last delivery."`
	BadCertificate bool      `json:"badCertificate,omitempty" doc:"The last delivery has failed because of the receiver's certificate."`
}

// Webhooks lists an account's webhooks.
type Webhooks struct {
	Webhooks []Webhook `json:"webhooks" nullable:"false"`
}

// WebhookData is the data of an event. It has no content, not even as ciphertext.
type WebhookData struct {
	Webhook  string   `json:"webhook"`
	Account  string   `json:"account"`
	Space    string   `json:"space"`
	Sequence int64    `json:"sequence"`
	Sender   string   `json:"sender"`
	Thread   int64    `json:"thread,omitempty"`
	Accounts []string `json:"accounts,omitempty"`
}

// The API gateway, and the operation on its request channel that prepares a token.
const (
	GatewayService   = "gateway"
	PrepareOperation = "prepare"
)

// TokenRequest is the input of PrepareOperation.
type TokenRequest struct {
	Key     string `json:"key"`               // URI of a KMS key that the user has created for this token
	Members bool   `json:"members,omitempty"` // the token has the scope members:write
}

// PreparedToken is the output of PrepareOperation.
type PreparedToken struct {
	Thumbprint string `json:"thumbprint"` // of the device key to approve
	Secret     string `json:"secret"`     // the token is the approval's ID, a dot, and this
}
