package rtpleg

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/logging"
	"github.com/pion/srtp/v3"
	"github.com/pion/transport/v5/packetio"

	"github.com/sotto-edge/sotto/internal/net/dtlsmeter"
)

const (
	dtlsFlightInterval = 250 * time.Millisecond
	maxQueuedDTLS      = 32
	// signaledHeadStart ends before the first retransmission of a peer behind a NAT (RFC 6347 §4.2.4.1).
	signaledHeadStart = 800 * time.Millisecond
)

// dtlsParameters identify a DTLS association: if they change, a new one is needed (RFC 8842 §3.1).
type dtlsParameters struct {
	// fingerprints holds the peer's supported fingerprints in canonical form, one per line.
	fingerprints string
	tlsID        string
	isClient     bool
}

var fingerprintHashes = []string{"sha-256", "sha-384", "sha-512"}

// formatFingerprint returns the value of an a=fingerprint line (RFC 8122 §5).
func formatFingerprint(hash string, certificate []byte) string {
	h := sha256.New()
	switch hash {
	case "sha-384":
		h = sha512.New384()
	case "sha-512":
		h = sha512.New()
	}
	h.Write(certificate)
	return formatDigest(hash, h.Sum(nil))
}

func formatDigest(hash string, digest []byte) string {
	return hash + " " + strings.ReplaceAll(fmt.Sprintf("% X", digest), " ", ":")
}

// parseFingerprints returns dtlsParameters.fingerprints, or "" if none is supported.
func parseFingerprints(values []string) string {
	var supported []string
	for _, value := range values {
		hash, text, _ := strings.Cut(strings.ToLower(value), " ")
		digest, err := hex.DecodeString(strings.ReplaceAll(strings.TrimSpace(text), ":", ""))
		if err == nil && len(digest) >= sha256.Size && slices.Contains(fingerprintHashes, hash) {
			supported = append(supported, formatDigest(hash, digest))
		}
	}
	slices.Sort(supported)
	return strings.Join(supported, "\n")
}

func (p dtlsParameters) verifyCertificate(chain [][]byte, _ [][]*x509.Certificate) error {
	for fingerprint := range strings.SplitSeq(p.fingerprints, "\n") {
		hash, _, _ := strings.Cut(fingerprint, " ")
		if len(chain) > 0 && formatFingerprint(hash, chain[0]) == fingerprint {
			return nil
		}
	}
	return errors.New("the peer's certificate does not match the fingerprint in its SDP")
}

// association runs DTLS-SRTP (RFC 5764) on one channel. It is the net.PacketConn of its own DTLS
// connection. The handshake has no timeout of its own: the media timeout covers it.
type association struct {
	*packetio.Buffer // received DTLS datagrams
	leg              *Leg
	channel          *channel
	parameters       dtlsParameters
	cancel           context.CancelFunc
	startedAt        time.Time
	meter            dtlsmeter.Meter // owned by the reader

	// The outcome of the handshake. The leg's lock guards it, and channel.
	session *srtpSession
	err     error
}

// startAssociation replaces the channel's keys by those of a new handshake. The leg is locked.
func startAssociation(l *Leg, c *channel, p dtlsParameters) {
	c.dropKeys()
	ctx, cancel := context.WithCancel(context.Background())
	a := &association{Buffer: packetio.NewBuffer(), leg: l, channel: c, parameters: p, cancel: cancel, startedAt: time.Now()}
	a.SetLimitCount(maxQueuedDTLS)
	c.association = a
	l.associations.Go(func() {
		if err := a.run(ctx); err != nil && ctx.Err() == nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			// A call works without RTCP, so only the RTP channel reports a failure.
			if a.err = fmt.Errorf("rtpleg: DTLS handshake: %w", err); l.rtp.association == a {
				l.emitEvent(Event{Kind: EventFailed, Err: a.err})
			}
		}
	})
}

// awaitsSignaledPeer reports whether a new handshake is reserved for the address in the SDP. In an outgoing
// call, another endpoint's ClientHello can precede its SDP, and a reply would spoil both handshakes.
func (a *association) awaitsSignaledPeer() bool {
	return a.leg.forks != nil && a.channel.destination == a.channel.signaled && time.Since(a.startedAt) < signaledHeadStart
}

func (a *association) run(ctx context.Context) error {
	conn, err := a.newConn()
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	session, err := a.exportSession(conn)
	if err != nil {
		return err
	}
	a.leg.mu.Lock()
	if a.session = session; a.channel.association == a {
		a.channel.srtp = session
	}
	if a.leg.rtp.association == a {
		a.leg.srtpProfile = session.localKey.suite.name
	}
	a.leg.mu.Unlock()
	<-ctx.Done() // the connection stays open to retransmit its last flight
	return nil
}

func (a *association) newConn() (*dtls.Conn, error) {
	shared := []dtls.Option{
		dtls.WithCertificates(a.leg.engine.certificate),
		dtls.WithInsecureSkipVerify(true), // the fingerprint replaces a certificate chain
		dtls.WithVerifyPeerCertificate(a.parameters.verifyCertificate),
		dtls.WithSRTPProtectionProfiles(dtls.SRTP_AEAD_AES_128_GCM, dtls.SRTP_AEAD_AES_256_GCM, dtls.SRTP_AES128_CM_HMAC_SHA1_80, dtls.SRTP_AES128_CM_HMAC_SHA1_32),
		dtls.WithFlightInterval(dtlsFlightInterval),
		dtls.WithLoggerFactory(&logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled}),
	}
	var client []dtls.ClientOption
	server := []dtls.ServerOption{dtls.WithClientAuth(dtls.RequireAnyClientCert)}
	for _, option := range shared {
		client, server = append(client, option), append(server, option)
	}
	if a.parameters.isClient {
		return dtls.ClientWithOptions(a, a.LocalAddr(), client...)
	}
	return dtls.ServerWithOptions(a, a.LocalAddr(), server...)
}

func (a *association) exportSession(conn *dtls.Conn) (*srtpSession, error) {
	profile, _ := conn.SelectedSRTPProtectionProfile()
	i := slices.IndexFunc(cryptoSuites, func(s cryptoSuite) bool { return s.profile == srtp.ProtectionProfile(profile) })
	state, ok := conn.ConnectionState()
	if i < 0 || !ok {
		return nil, errors.New("no common SRTP protection profile")
	}
	config := srtp.Config{Profile: cryptoSuites[i].profile}
	if err := config.ExtractSessionKeysFromDTLS(&state, a.parameters.isClient); err != nil {
		return nil, err
	}
	return newSRTPSession(
		masterKey{suite: cryptoSuites[i], material: string(config.Keys.LocalMasterKey) + string(config.Keys.LocalMasterSalt)},
		masterKey{suite: cryptoSuites[i], material: string(config.Keys.RemoteMasterKey) + string(config.Keys.RemoteMasterSalt)},
		nil)
}

// ReadFrom implements net.PacketConn. The channel has already checked the source.
func (a *association) ReadFrom(p []byte) (int, net.Addr, error) {
	for {
		n, _, err := a.Read(p, nil)
		if _, ok := a.meter.Admit(p[:n]); ok || err != nil {
			return n, a.LocalAddr(), err
		}
	}
}

// WriteTo implements net.PacketConn. It sends to the channel's current destination.
func (a *association) WriteTo(p []byte, _ net.Addr) (int, error) {
	a.leg.mu.Lock()
	defer a.leg.mu.Unlock()
	if c := a.channel; c.association == a && c.isOpen() {
		c.socket.send(p, c.destination)
	}
	return len(p), nil
}

// LocalAddr implements net.PacketConn. DTLS uses it only as a placeholder.
func (*association) LocalAddr() net.Addr { return &net.UDPAddr{} }

// SetDeadline implements net.PacketConn.
func (a *association) SetDeadline(t time.Time) error { return a.SetReadDeadline(t) }

// SetWriteDeadline implements net.PacketConn. Writes never block.
func (*association) SetWriteDeadline(time.Time) error { return nil }
