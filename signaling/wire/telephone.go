package wire

// ConnectorTelephone is the kind of connector that a caller is in an end-to-end encrypted meeting.
const ConnectorTelephone = "telephone"

// ConnectorStreaming is the kind of connector that a stream out or an encoder is.
const ConnectorStreaming = "streaming"

// Dial calls a telephone into the meeting. Call events report the progress. In an end-to-end
// encrypted meeting, the client must then add the telephone's connector. Hosts only.
type Dial struct {
	// Call id of the client's choice: at least 8 characters of base64url, new for each call.
	Call string `json:"call" limit:"32 bytes"`
	// Telephone number, extension, account or SIP address, which the gateway validates. Digits after a
	// comma are sent when the call is answered.
	Number string `json:"number" limit:"128 bytes"`
	// P-256 public key, uncompressed and in base64, to which the gateway encrypts the audio for dial.listen.
	ListenerKey string `json:"listenerKey,omitempty" limit:"88 bytes"`
}

// DialOK confirms that the call is being placed.
type DialOK struct{}

// CancelDial gives up a call of this session that has not been answered.
type CancelDial struct {
	Call string `json:"call" limit:"32 bytes"`
}

// CancelDialOK confirms the request, also if the call was over already.
type CancelDialOK struct{}

// ListenDial fetches the ringback tone or the carrier's announcement of a call of this session.
type ListenDial struct {
	Call string `json:"call" limit:"32 bytes"`
}

// ListenDialOK has the audio since the previous request.
type ListenDialOK struct {
	// Encrypted chunks in base64, oldest first.
	Chunks []string `json:"chunks,omitempty"`
}

// CallChanged reports the progress of a call to the host that placed it.
type CallChanged struct {
	Call  string    `json:"call"`
	State CallState `json:"state"`
	// Why the call has failed, where the state does not say it all. Ignore an unknown cause.
	Cause string `json:"cause,omitempty"`
}

// CallState is the progress of a dial-out. Every state but ringing is final.
type CallState string

// The states of a call.
const (
	CallRinging       CallState = "ringing"
	CallAnswered      CallState = "answered" // the telephone joins next
	CallCanceled      CallState = "canceled"
	CallBusy          CallState = "busy"
	CallNoAnswer      CallState = "no-answer"
	CallUnconfirmed   CallState = "unconfirmed" // in a guarded room: the call was answered, but the callee did not press 1
	CallDeclined      CallState = "declined"
	CallInvalidNumber CallState = "invalid-number"
	CallNotAllowed    CallState = "not-allowed" // by the dial-out policy or a fraud rule
	CallLimitReached  CallState = "limit"       // a concurrency or daily cap
	CallNoRoute       CallState = "no-route"    // no trunk serves the number
	CallFailed        CallState = "failed"
)

// Values returns the known states.
func (CallState) Values() []string {
	return []string{
		string(CallRinging), string(CallAnswered), string(CallCanceled), string(CallBusy), string(CallNoAnswer), string(CallDeclined),
		string(CallInvalidNumber), string(CallNotAllowed), string(CallLimitReached), string(CallNoRoute), string(CallFailed),
		string(CallUnconfirmed),
	}
}

// DialIn is the response to GET /api/v1/dial-in. It is empty while no SIP gateway is connected.
type DialIn struct {
	// Telephone numbers at which a caller enters the meeting code.
	Numbers []DialInNumber `json:"numbers,omitempty"`
	// Host, perhaps with a port and ";transport=tls", for the address sip:CODE@host.
	SIPHost string `json:"sipHost,omitempty"`
	// Whether hosts can send dial.
	DialOut bool `json:"dialOut,omitempty"`
}

// DialInNumber is a telephone number of the server.
type DialInNumber struct {
	// In E.164 form, with its "+".
	Number string `json:"number"`
	// A description, such as a city.
	Label string `json:"label,omitempty"`
}

// Kind implements Request.
func (*Dial) Kind() string { return "dial" }

// Kind implements Request.
func (*CancelDial) Kind() string { return "dial.cancel" }

// Kind implements Reply.
func (*DialOK) Kind() string { return "dial.ok" }

// Kind implements Reply.
func (*CancelDialOK) Kind() string { return "dial.cancel.ok" }

// Kind implements Request.
func (*ListenDial) Kind() string { return "dial.listen" }

// Kind implements Reply.
func (*ListenDialOK) Kind() string { return "dial.listen.ok" }

// Kind implements Event.
func (*CallChanged) Kind() string { return "call" }

func (*DialOK) reply()       {}
func (*CancelDialOK) reply() {}
func (*ListenDialOK) reply() {}
func (*CallChanged) event()  {}
