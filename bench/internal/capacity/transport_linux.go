package capacity

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
	"github.com/pion/transport/v5/packetio"

	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/internal/telemetry/pionlog"
	"github.com/sotto-edge/sotto/perc/srtp"
)

const (
	handshakeTimeout = 30 * time.Second
	hostPriority     = 126<<24 | 65535<<8 | 255 // RFC 8445 §5.1.2.1
)

// transport is a controlled ICE agent with one host candidate, and the DTLS client on its path.
type transport struct {
	socket      *sink.Sink
	certificate tls.Certificate
	own         credentials
	offer       atomic.Pointer[offer]
	path        atomic.Pointer[netip.AddrPort] // the server's end
	nominated   chan struct{}
	records     *packetio.Buffer // of DTLS
}

func newTransport(socket *sink.Sink, certificate tls.Certificate) *transport {
	own := credentials{rand.Text()[:8], rand.Text(), formatFingerprint(certificate.Certificate[0])}
	return &transport{socket: socket, certificate: certificate, own: own, nominated: make(chan struct{}), records: packetio.NewBuffer()}
}

func formatFingerprint(certificate []byte) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(certificate)), " ", ":")
}

// sendDatagram sends on the nominated path. A failure shows as packet loss.
func (t *transport) sendDatagram(b []byte) { _, _ = t.socket.WriteToAddrPort(b, *t.path.Load()) }

// sendChecks sends a Binding request to every candidate, which includes those of a standby.
func (t *transport) sendChecks() {
	o := t.offer.Load()
	if o == nil {
		return
	}
	for _, to := range o.candidates {
		t.sendSTUN(to, o.password, stun.BindingRequest, stun.TransactionID, stun.NewUsername(o.ufrag+":"+t.own.ufrag), ice.AttrControlled(1), ice.PriorityAttr(hostPriority))
	}
}

func (t *transport) sendSTUN(to netip.AddrPort, password string, parts ...stun.Setter) {
	if m, err := stun.Build(append(parts, stun.NewShortTermIntegrity(password), stun.Fingerprint)...); err == nil {
		_, _ = t.socket.WriteToAddrPort(m.Raw, to) // a candidate may be unreachable
	}
}

// answerCheck answers a Binding request, and follows its nomination.
func (t *transport) answerCheck(b []byte, from netip.AddrPort) {
	m := &stun.Message{Raw: b}
	if m.Decode() != nil || m.Type != stun.BindingRequest || stun.NewShortTermIntegrity(t.own.password).Check(m) != nil {
		return
	}
	t.sendSTUN(from, t.own.password, stun.BindingSuccess, stun.NewTransactionIDSetter(m.TransactionID), &stun.XORMappedAddress{IP: from.Addr().AsSlice(), Port: int(from.Port())})
	if m.Contains(stun.AttrUseCandidate) && t.path.Swap(&from) == nil {
		close(t.nominated)
	}
}

// deriveKeys runs the DTLS handshake on the nominated path (RFC 5764 §4.2).
func (t *transport) deriveKeys(ctx context.Context) (out, in *srtp.Context, err error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	records := &recordConn{PacketConn: t.socket, transport: t}
	conn, err := dtls.ClientWithOptions(records, records.LocalAddr(),
		dtls.WithCertificates(t.certificate), dtls.WithInsecureSkipVerify(true), dtls.WithVerifyPeerCertificate(t.verifyFingerprint),
		dtls.WithSRTPProtectionProfiles(dtls.SRTP_AEAD_AES_128_GCM), dtls.WithLoggerFactory(pionlog.Logger{}))
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	defer records.finished.Store(true)
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, nil, fmt.Errorf("DTLS: %w", err)
	}
	state, _ := conn.ConnectionState()
	material, err := state.ExportKeyingMaterial(srtp.ExporterLabel, nil, srtp.AEADAES128GCM.ExporterLen())
	if err != nil {
		return nil, nil, err
	}
	client, server, err := srtp.SplitExported(srtp.AEADAES128GCM, material)
	out, errOut := srtp.New(client, srtp.Sender)
	in, errIn := srtp.New(server, srtp.Receiver)
	return out, in, errors.Join(err, errOut, errIn)
}

func (t *transport) verifyFingerprint(chain [][]byte, _ [][]*x509.Certificate) error {
	if len(chain) == 0 || !strings.EqualFold(formatFingerprint(chain[0]), t.offer.Load().fingerprint) {
		return errors.New("the certificate does not match the offer's fingerprint")
	}
	return nil
}

// recordConn is the socket as the DTLS client sees it.
type recordConn struct {
	net.PacketConn
	transport *transport
	finished  atomic.Bool // a close_notify would end the media session
}

// ReadFrom implements net.PacketConn.
func (c *recordConn) ReadFrom(b []byte) (int, net.Addr, error) {
	n, _, err := c.transport.records.Read(b, nil)
	return n, c.LocalAddr(), err
}

// WriteTo implements net.PacketConn.
func (c *recordConn) WriteTo(b []byte, _ net.Addr) (int, error) {
	if !c.finished.Load() {
		c.transport.sendDatagram(b)
	}
	return len(b), nil
}

// SetReadDeadline implements net.PacketConn.
func (c *recordConn) SetReadDeadline(t time.Time) error {
	return c.transport.records.SetReadDeadline(t)
}

// Close leaves the socket open.
func (c *recordConn) Close() error { return c.transport.records.Close() }
