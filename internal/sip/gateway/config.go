package gateway

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/netip"
	"time"
)

// Config configures a Gateway.
type Config struct {
	// Name identifies this gateway in CDRs and to the appliance.
	Name string
	// Network says where the gateway listens.
	Network Network
	// Realm is the digest realm, and the domain of the registrar's accounts.
	Realm string
	// DirectDial lets a caller that is neither a trunk nor an account join with a valid meeting code
	// as the user part of the Request-URI.
	DirectDial bool
	// Codecs lists the accepted codecs in order of preference: "PCMU", "PCMA", "G722", "opus".
	// The default is all of them.
	Codecs []string
	// Language is the default language of prompts, "en" or "ja".
	Language string
	// PromptDir holds WAV files that replace the embedded prompts, as LANGUAGE/NAME.wav.
	PromptDir string
	// MaxCalls limits concurrent calls. The default is 500.
	MaxCalls int
	// MediaTimeout ends a call that is not on hold and receives no RTP. The default is 30 seconds.
	MediaTimeout time.Duration
	// Logger receives one line per call event. If nil, nothing is logged.
	Logger *slog.Logger
}

// Network holds the gateway's addresses and TLS settings.
type Network struct {
	// Listen is the "host:port" for SIP over UDP and TCP, and ListenTLS that for TLS. An empty
	// string disables the listener, and port 0 selects a free port.
	Listen, ListenTLS string
	// PublicAddress is advertised in Contact, Via and SDP. If it is not valid, the gateway
	// advertises the local address that faces each peer.
	PublicAddress netip.Addr
	// MinRTPPort and MaxRTPPort bound the media ports. If both are 0, the system picks the ports.
	MinRTPPort, MaxRTPPort uint16
	// Certificate supplies the certificate of the TLS listener.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// RootCAs verifies the certificates of trunks. If nil, the system roots are used.
	RootCAs *x509.CertPool
}
