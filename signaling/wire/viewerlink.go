package wire

// FeatureViewers, in Join.Features, declares support for encrypted viewer links
// (docs/reference/e2ee-protocol.md#viewer-links).
const FeatureViewers = "viewers"

// ViewerLink creates, reopens or revokes the meeting's encrypted viewer link; for hosts.
type ViewerLink struct {
	// Link ID, a hash of the link's secret; or, to revoke or reopen, the ID of an unencrypted broadcast.
	Link string `json:"link" limit:"64 bytes"`
	// Revoke the link instead of creating it.
	Revoke bool `json:"revoke,omitempty"`
	// Let the link admit new viewers again after a removal, instead of creating it.
	Reopen bool `json:"reopen,omitempty"`
	// The link existed before the server restarted. It is refused if the server has no record of it.
	Restore bool `json:"restore,omitempty"`
}

// AudienceChoice is a host's decision about the viewer links, which a removed participant may have.
type AudienceChoice string

// The decisions about the audience.
const (
	AudienceKeep       AudienceChoice = "keep"       // the links stay as they are
	AudienceDisconnect AudienceChoice = "disconnect" // the links are revoked
)

// Values returns the known decisions.
func (AudienceChoice) Values() []string {
	return []string{string(AudienceKeep), string(AudienceDisconnect)}
}

// LinkClosure is why a viewer link admits no new viewers.
type LinkClosure string

// The reasons for a closed link.
const (
	ClosedByLock    LinkClosure = "lock"    // the meeting is locked
	ClosedByRemoval LinkClosure = "removal" // a participant was removed
)

// Values returns the known reasons.
func (LinkClosure) Values() []string { return []string{string(ClosedByLock), string(ClosedByRemoval)} }

// ViewerLinkOK confirms the request. The commit that adds or removes the link's leaf follows.
type ViewerLinkOK struct{}

// ViewerKeys is the response to GET /whep/{room}/keys.
type ViewerKeys struct {
	// The wrapped keys of the requested epochs in base64url, the oldest first.
	Keys []string `json:"keys"`
}

// Kind implements Request.
func (*ViewerLink) Kind() string { return "viewerLink" }

// Kind implements Reply.
func (*ViewerLinkOK) Kind() string { return "viewerLink.ok" }

func (*ViewerLinkOK) reply() {}
