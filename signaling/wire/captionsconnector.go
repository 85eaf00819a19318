package wire

// ConnectorCaptions is the kind of connector that sends speech to the organization's recognizer.
const ConnectorCaptions = "captions"

// The values of Participant.Recognizer.
const (
	RecognizerSlow        = "slow"        // captions are late, or some are missing
	RecognizerUnavailable = "unavailable" // there are no captions
)

// CaptionerQuery asks what the captions connectors offer. Hosts only.
type CaptionerQuery struct{}

// CaptionerQueryOK is empty if no approved connector is connected.
type CaptionerQueryOK struct {
	// Language tags, the default first. "und" lets the recognizer detect the language.
	Languages []string `json:"languages,omitempty"`
	// Host name of the recognizer.
	Server string `json:"server,omitempty"`
}

// CaptionerStart brings a captions connector into the meeting, in place of any that is there. In an
// end-to-end encrypted meeting, the client must then add it. Hosts only.
type CaptionerStart struct {
	// One of the languages of captioner.query.
	Language string `json:"language" limit:"35 bytes"`
	// An id of the client's choice in base64url, which the connector copies into its credential.
	Admission string `json:"admission" limit:"32 bytes"`
	// Whether to replace only a connector that was lost, and none that was stopped.
	Resume bool `json:"resume,omitempty"`
}

// CaptionerStartOK confirms that a connector is joining.
type CaptionerStartOK struct{}

// CaptionerReport sets the field recognizer of the sender's roster entry. Captions connectors only.
type CaptionerReport struct {
	Recognizer string `json:"recognizer,omitempty" limit:"32 bytes"`
}

// CaptionerReportOK confirms the request.
type CaptionerReportOK struct{}

// Kind implements Request.
func (*CaptionerQuery) Kind() string { return "captioner.query" }

// Kind implements Request.
func (*CaptionerStart) Kind() string { return "captioner.start" }

// Kind implements Request.
func (*CaptionerReport) Kind() string { return "captioner.report" }

// Kind implements Reply.
func (*CaptionerQueryOK) Kind() string { return "captioner.query.ok" }

// Kind implements Reply.
func (*CaptionerStartOK) Kind() string { return "captioner.start.ok" }

// Kind implements Reply.
func (*CaptionerReportOK) Kind() string { return "captioner.report.ok" }

func (*CaptionerQueryOK) reply()  {}
func (*CaptionerStartOK) reply()  {}
func (*CaptionerReportOK) reply() {}
