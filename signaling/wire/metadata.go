package wire

// SetMetadata stores application-defined text with the room. The server does not interpret it.
// Hosts only.
type SetMetadata struct {
	// Replaces the previous metadata; "" clears it.
	Text string `json:"text" limit:"4096 bytes"`
}

// SetMetadataOK confirms the request.
type SetMetadataOK struct{}

// MetadataChanged reports new room metadata.
type MetadataChanged struct {
	Text string `json:"text"`
	// Participant id of the host who changed it.
	By string `json:"by"`
}

// Kind implements Request.
func (*SetMetadata) Kind() string { return "metadata" }

// Kind implements Reply.
func (*SetMetadataOK) Kind() string { return "metadata.ok" }

// Kind implements Event.
func (*MetadataChanged) Kind() string { return "metadata" }

func (*SetMetadataOK) reply()   {}
func (*MetadataChanged) event() {}
