package wire

// PushService describes the appliance as an application server of Web Push.
type PushService struct {
	Key string `json:"key" doc:"The VAPID public key (RFC 8292), an uncompressed P-256 point in base64url."`
}

// PushSubscription is a subscription of the Push API.
type PushSubscription struct {
	Endpoint string   `json:"endpoint" maxLength:"2048" doc:"An https URL."`
	Keys     PushKeys `json:"keys"`
}

// PushKeys are the keys of a user agent (RFC 8291), in base64url.
type PushKeys struct {
	P256DH string `json:"p256dh" maxLength:"88"`
	Auth   string `json:"auth" maxLength:"24"`
}

// PushMessage is the plaintext of a push message. It names a message and has none of its content.
type PushMessage struct {
	Space    string `json:"space"`
	Sequence int64  `json:"sequence"`
	Thread   int64  `json:"thread,omitempty"`
	Mention  bool   `json:"mention,omitempty"`
	// Call is the recipient's state in the call whose card the message is.
	Call string `json:"call,omitempty"`
}
