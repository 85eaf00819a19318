package grant

// The kinds of the KMS, which stores them as the sources of resources.
const (
	IncomingWebhook Kind = "incoming-webhook"
	SpaceAddress    Kind = "space-address" // a mail address
)
