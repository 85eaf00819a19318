package grant

// Kind is a type of credential. Its values are stored. Each needs a row in docs/administer/access.md and in the
// table of internal/tests/accesstest, which finds the constants in this file.
type Kind string

// The kinds of the appliance.
const (
	AdminToken         Kind = "admin-token" // a named one
	OpenerToken        Kind = "opener-token"
	HostToken          Kind = "host-token"
	JoinToken          Kind = "join-token"
	RejoinToken        Kind = "rejoin-token"
	ViewerToken        Kind = "viewer-token"
	IngestToken        Kind = "ingest-token"
	StreamKey          Kind = "stream-key"
	ClusterToken       Kind = "cluster-token"
	ApplicationKey     Kind = "application-key"
	ApplicationToken   Kind = "application-token"
	ApplicationWebhook Kind = "application-webhook"
	Webhook            Kind = "webhook"
	CalendarFeed       Kind = "calendar-feed"
)

// The kinds of the identity service.
const (
	Device     Kind = "device"
	Invitation Kind = "invitation"
	ResetCode  Kind = "reset-code"
	BotKey     Kind = "bot-key"
	OAuthGrant Kind = "oauth-grant"

	ClientSecret Kind = "oauth-client-secret"
	SCIMToken    Kind = "scim-token"
)

// The kinds of the KMS, which stores them as the sources of resources.
const (
	IncomingWebhook Kind = "incoming-webhook"
	SpaceAddress    Kind = "space-address" // a mail address
)

// IsTransferable reports whether an administrator can give a grant of this kind another issuer.
func (k Kind) IsTransferable() bool {
	switch k {
	case AdminToken, OpenerToken, ViewerToken, IngestToken, StreamKey, ApplicationKey, BotKey, Invitation, ClientSecret, SCIMToken:
		return true
	}
	return false
}
