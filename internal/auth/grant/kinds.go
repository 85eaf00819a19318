package grant

import (
	"fmt"
	"slices"
)

// Kind is a type of credential. Its values are stored. Each needs a row in the table of
// test/accesstest. The comments of the constants are the text of docs/reference/grants.md.
type Kind string

// The kinds of the appliance.
const (
	AdminToken         Kind = "admin-token"         // Named admin token. Also ends with the issuer's role.
	OpenerToken        Kind = "opener-token"        // Token that creates meetings. Also ends with the issuer's role.
	HostToken          Kind = "host-token"          // Host link. Also ends with a reset of the room's links; the `oauth-grant` or `application-key` that obtained it.
	JoinToken          Kind = "join-token"          // Five-minute token for one room; not listed. Also ends with the device's sign-out; a reset of the room's links.
	RejoinToken        Kind = "rejoin-token"        // Token that resumes one participant session; not listed. Also ends with the device's sign-out; a reset of the room's links; the meeting.
	ViewerToken        Kind = "viewer-token"        // WHEP token; transferable only if the admin API issued it. Also ends with a reset of the room's links; if a host issued it, the device's sign-out and the meeting.
	IngestToken        Kind = "ingest-token"        // Token of an encoder. Also ends with a reset of the room's links; the issuer's role.
	StreamKey          Kind = "stream-key"          // Stream key. Also ends with a reset of the room's links; the issuer's role.
	ClusterToken       Kind = "cluster-token"       // Token that admits a node. Also ends with the issuer's role; its use.
	ApplicationKey     Kind = "application-key"     // API key of an application. Also ends with the issuer's role.
	ApplicationToken   Kind = "application-token"   // Join token under an application key; not listed. Also ends with its key.
	ApplicationWebhook Kind = "application-webhook" // Webhook that an application key has registered. Also ends with its key.
	Webhook            Kind = "webhook"             // Webhook of a user or bot. Also ends with a sign-out of all devices.
	CalendarFeed       Kind = "calendar-feed"       // URL of a calendar feed. Also ends with its replacement.
)

// The kinds of the identity service.
const (
	Device     Kind = "device"      // A sign-in, with its tokens and its push subscription. Also ends with its sign-out.
	Invitation Kind = "invitation"  // Code that creates an account. Also ends with the issuer's role; its use.
	ResetCode  Kind = "reset-code"  // Password reset code. Also ends with the issuer's role; its use; a change of the password.
	BotKey     Kind = "bot-key"     // Key of a bot.
	OAuthGrant Kind = "oauth-grant" // A user's approval of an application. Also ends with a sign-out of all devices.

	ClientSecret Kind = "oauth-client-secret" // Secret of an OAuth client. Also ends with the issuer's role, if the client has signed sign-in.
	SCIMToken    Kind = "scim-token"          // Token of a SCIM directory. Also ends with the issuer's role.
)

// The kinds of the KMS, which stores them as the sources of resources.
const (
	IncomingWebhook Kind = "incoming-webhook" // URL of an incoming webhook. Also ends with its regeneration.
	SpaceAddress    Kind = "space-address"    // Mail address of a space. Also ends with its regeneration.
)

var kinds = []Kind{
	AdminToken, OpenerToken, HostToken, JoinToken, RejoinToken, ViewerToken, IngestToken, StreamKey,
	ClusterToken, ApplicationKey, ApplicationToken, ApplicationWebhook, Webhook, CalendarFeed, Device, Invitation,
	ResetCode, BotKey, OAuthGrant, ClientSecret, SCIMToken, IncomingWebhook, SpaceAddress,
}

// CheckKind refuses the name of a kind that does not exist. The empty name, which selects all kinds, is valid.
func CheckKind(name string) error {
	if name == "" || slices.Contains(kinds, Kind(name)) {
		return nil
	}
	return fmt.Errorf("unknown kind of grant %q; want one of %v", name, kinds)
}

// IsTransferable reports whether an administrator can give a grant of this kind another issuer.
func (k Kind) IsTransferable() bool {
	switch k {
	case AdminToken, OpenerToken, ViewerToken, IngestToken, StreamKey, ApplicationKey, BotKey, Invitation, ClientSecret, SCIMToken:
		return true
	}
	return false
}
