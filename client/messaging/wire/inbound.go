package wire

// Inbound tells members where incoming webhooks are received.
type Inbound struct {
	URL string `json:"url" doc:"A webhook's URL is this one, followed by /SPACE/SECRET. Empty if incoming webhooks are turned off."`
}

// InboundPath starts the path of each incoming webhook.
const InboundPath = "/hooks"

// SourceMessage is the message of a source, such as an incoming webhook.
type SourceMessage struct {
	Space   string
	Source  string // ID@DOMAIN
	Owner   string // the member who is responsible for the source
	ID      string
	Epoch   int64
	Content Sealed
	Files   []string `json:",omitempty"` // IDs of the owner's uploads that it claims
}

// WebhookSender describes the incoming webhook or the mail address that sent a message.
type WebhookSender struct {
	Name     string `json:"name" doc:"Name of the webhook when it posted, according to the KMS."`
	Username string `json:"username,omitempty" doc:"Name that the request claimed. It proves nothing."`
	Mail     bool   `json:"mail,omitempty" doc:"The message came by mail, and username is its From field."`
}
