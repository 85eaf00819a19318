// Package rtpleg implements the telephone's side of a call's media: SDP offer/answer (RFC 3264),
// RTP and RTCP, SRTP keyed by SDES or DTLS, and DTMF events (RFC 4733).
//
// Start with [NewEngine], once per process, and create a [Leg] per call. The leg negotiates SDP and
// exchanges 20 ms frames of mono PCM with a [Processor]. A call with video also has a [Video].
//
// Guarantees:
//   - A negotiated leg sends RTP every 20 ms, also in silence, unless it is on hold or suspended, or
//     an emergency call needs the CPU time.
//   - Media is accepted only from the hosts in the SDP and in [Config].
//   - A leg's sample rate never changes, even if its codec does.
//   - An offer that is refused leaves the session as it was.
package rtpleg

import (
	"errors"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Errors to match with errors.Is.
var (
	// ErrNoPorts means that the port range is exhausted. The SIP status is 503.
	ErrNoPorts = errors.New("no free RTP port")
	// ErrMalformed means that a session description cannot be parsed. The SIP status is 400.
	ErrMalformed = errors.New("malformed SDP")
	// ErrNotAcceptable means that a session description has no audio with a codec, address and
	// encryption that the leg accepts. The SIP status is 488.
	ErrNotAcceptable = errors.New("SDP not acceptable")
	// ErrClosed means that the leg or its engine is closed.
	ErrClosed = errors.New("the RTP session is closed")
)

// SRTPPolicy says whether a leg encrypts its media.
type SRTPPolicy string

const (
	// SRTPOptional accepts SRTP and plain RTP. It offers RTP/AVP, with SDES keys if the signaling is
	// secure (RFC 8643). It is the default.
	SRTPOptional SRTPPolicy = "optional"
	// SRTPRequired refuses plain RTP. It offers SDES if the signaling is secure, and DTLS otherwise.
	SRTPRequired SRTPPolicy = "required"
	// SRTPDTLS refuses plain RTP and SDES, and offers DTLS.
	SRTPDTLS SRTPPolicy = "dtls"
	// SRTPOff refuses SRTP.
	SRTPOff SRTPPolicy = "off"
)

// Config describes one call.
type Config struct {
	// Peer is the address of the SIP peer: the source of an incoming INVITE or the destination of an
	// outgoing one. Media may come from it as well as from the address in the SDP. It is required.
	Peer netip.Addr
	// UntrustedSDP keeps the peer from directing media at a third party: the leg sends to another host
	// than Peer only after it has received media from that host.
	UntrustedSDP bool
	// NoLatching sends media to the address in the SDP wherever the peer's comes from (RFC 3264 §5.1).
	NoLatching bool
	// MediaNetworks lists further sources of media, such as the networks of a trunk.
	MediaNetworks []netip.Prefix
	// LocalAddr is the address to bind. If it is invalid, unspecified or not of Peer's family, the
	// leg binds the address from which this host reaches Peer.
	LocalAddr netip.Addr
	// PublicAddr, if valid and of Peer's family, replaces the local address in the SDP. The leg then
	// binds all addresses.
	PublicAddr netip.Addr

	// Codecs lists the allowed codecs in the order in which they are offered. The default is PCMU,
	// PCMA, G.722, Opus.
	Codecs []codec.Codec
	// PreferCodecOrder makes an answer follow the order of Codecs instead of the offerer's.
	PreferCodecOrder bool
	SRTP             SRTPPolicy
	// KeepSRTP refuses plain RTP once the call is encrypted, whatever the policy.
	KeepSRTP bool
	// SecureSignaling reports that the SDP travels over TLS. Without it, SDES is neither offered nor
	// accepted.
	SecureSignaling bool
	// MediaTimeout is the time without incoming RTP or RTCP after which the leg reports
	// EventTimeout. The default is 30 s; a negative value disables it.
	MediaTimeout time.Duration
	// Video takes a second pair of ports once it is used. It must be encrypted if the audio is.
	Video VideoPolicy
	// IsEmergency, if set, is called in each tick and must not block. While it reports true, the leg runs
	// first, and other legs lose frames so that it loses none.
	IsEmergency func() bool

	// Resume, if set, continues the SDP session of another leg: call Offer, and send a re-INVITE.
	Resume *State
}

// State is the part of a leg that another gateway needs to take its call over. It can be encoded as
// JSON, and must be kept secret because it holds the SDES key.
type State struct {
	// SDP is the leg's last session description.
	SDP        string `json:"sdp"`
	SampleRate int    `json:"sampleRate"`
	// Rollover continues the peer's SRTP stream, if the peer keeps its key.
	Rollover Rollover    `json:"rollover,omitzero"`
	Video    *VideoState `json:"video,omitempty"`
}

// Rollover is the rollover counter of an SRTP stream (RFC 3711 §3.3.1).
type Rollover struct {
	SSRC    uint32 `json:"ssrc"`
	Counter uint32 `json:"counter"`
}

// Processor consumes the caller's audio and produces the audio that the caller hears.
type Processor interface {
	// ProcessFrame is called every 20 ms. Both frames have SampleRate/50 samples. in is the caller's
	// audio, which the processor may overwrite; out is silent on entry and is sent to the caller.
	// The call runs on a goroutine shared with other legs: it must not block, keep the slices, or
	// call the leg's SetProcessor or Close.
	ProcessFrame(in, out []int16)
}

// SharingProcessor is a Processor whose output often equals that of others.
type SharingProcessor interface {
	Processor
	// SharedStream is called after ProcessFrame, and may return nil. While the output equals the stream,
	// the leg sends the stream's encoding.
	SharedStream() *codec.SharedStream
}

// EventKind is the type of an Event.
type EventKind uint8

const (
	// EventDigit reports one key press (RFC 4733).
	EventDigit EventKind = iota + 1
	// EventHold and EventResume report that the peer has put the call on hold or taken it back.
	// On hold, the caller's audio is silence.
	EventHold
	EventResume
	// EventTimeout reports that Config.MediaTimeout has passed. It repeats until media arrives. The
	// call should be ended, unless it is still ringing.
	EventTimeout
	// EventFailed reports that the DTLS handshake has failed. The call should be ended.
	EventFailed
	// EventIdle reports that a peer has stopped sending for half of Config.MediaTimeout. It may only be
	// suppressing silence (RFC 3551 §4.1): call RestartTimeout if it responds to a request.
	EventIdle
	// EventIdleOnHold replaces EventTimeout while the peer need not send media.
	EventIdleOnHold
)

// Event is a value delivered by Leg.Events.
type Event struct {
	Kind EventKind
	// Digit is one of "0123456789*#ABCD", for EventDigit.
	Digit byte
	// Err is the cause of EventFailed.
	Err error
}

// Stats describes a call's media for its CDR.
type Stats struct {
	// Codec is empty until the first negotiation completes.
	Codec codec.Codec
	// KeyExchange is "sdes", "dtls", or empty for plain RTP. SRTPProfile is the name of the crypto
	// suite, such as AES_CM_128_HMAC_SHA1_80.
	KeyExchange, SRTPProfile string
	// Local is the bound RTP address, and Remote the current destination of RTP.
	Local, Remote netip.AddrPort

	PacketsSent, PacketsReceived int64
	// PacketsLost counts gaps in the received sequence numbers. PacketsLate counts packets that
	// arrived after their playout time.
	PacketsLost, PacketsLate int64
	// PacketsRejected counts packets that were malformed, not authentic or from another source.
	PacketsRejected int64
	// RemotePacketsLost is the peer's count of lost packets, from its last RTCP report.
	RemotePacketsLost int64

	// Jitter is the interarrival jitter (RFC 3550 §6.4.1), and BufferDelay the jitter buffer's
	// current delay. RoundTrip is zero unless the peer sends RTCP reports.
	Jitter, BufferDelay, RoundTrip time.Duration
	// MOS estimates the quality of the received audio from loss and delay, from 1 to 4.5. It is zero
	// if no audio was received.
	MOS float64
}
