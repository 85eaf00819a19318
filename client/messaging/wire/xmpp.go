package wire

const (
	// XMPPService is the name of the XMPP gateway.
	XMPPService = "xmpp"
	// TypeXMPP is the event that an XMPPContact has changed.
	TypeXMPP = "xmpp"
)

// XMPPGateway describes the gateway to a user.
type XMPPGateway struct {
	Domain     string   `json:"domain,omitempty" doc:"Domain of users' XMPP addresses. Absent unless the gateway is running."`
	MailDomain string   `json:"mailDomain,omitempty" doc:"Email domain that is omitted from those addresses."`
	Domains    []string `json:"domains,omitempty" doc:"Domains of the contacts that it reaches, or * for all."`
	Connected  bool     `json:"connected" doc:"It is connected to the XMPP server."`
}

// XMPPContact holds a user's settings for a contact.
type XMPPContact struct {
	Blocked   bool `json:"blocked" doc:"Neither of you can write to the other."`
	Shared    bool `json:"shared" doc:"The contact gets your presence, and is asked for its own."`
	Requested bool `json:"requested,omitempty" readOnly:"true" doc:"The contact has asked for your presence. Any change of the settings answers it."`
}
