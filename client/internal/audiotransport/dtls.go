package audiotransport

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/dtls/v3/pkg/crypto/selfsign"
	"github.com/pion/transport/v5/packetio"

	"github.com/sotto-edge/sotto/internal/telemetry/pionlog"
	"github.com/sotto-edge/sotto/perc/srtp"
)

const (
	handshakeTimeout = 30 * time.Second
	flightInterval   = 500 * time.Millisecond
	maxQueuedRecords = 32
)

// loadCertificate returns the certificate of all transports of the process.
var loadCertificate = sync.OnceValues(selfsign.GenerateSelfSigned)

func formatFingerprint(certificate []byte) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(certificate)), " ", ":")
}

// handshake is the DTLS client of RFC 5764, and the net.PacketConn of its own connection.
type handshake struct {
	*packetio.Buffer // received datagrams
	send             func(datagram []byte)
	fingerprint      string
	finished         atomic.Bool
}

func newHandshake(fingerprint string, send func([]byte)) *handshake {
	h := &handshake{Buffer: packetio.NewBuffer(), send: send, fingerprint: fingerprint}
	h.SetLimitCount(maxQueuedRecords)
	return h
}

// deriveKeys runs the handshake. It then drops the association without a close_notify, which would
// end the session: the server sends the last flight, so nothing remains to be retransmitted.
func (h *handshake) deriveKeys(ctx context.Context) (out, in *srtp.Context, err error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	certificate, err := loadCertificate()
	if err != nil {
		return nil, nil, err
	}
	conn, err := dtls.ClientWithOptions(h, h.LocalAddr(),
		dtls.WithCertificates(certificate),
		dtls.WithInsecureSkipVerify(true), // the fingerprint replaces a certificate chain
		dtls.WithVerifyPeerCertificate(h.verifyCertificate),
		dtls.WithSRTPProtectionProfiles(dtls.SRTP_AEAD_AES_128_GCM),
		dtls.WithFlightInterval(flightInterval),
		dtls.WithLoggerFactory(pionlog.Logger{}))
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	defer h.finished.Store(true)
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, nil, err
	}
	state, _ := conn.ConnectionState()
	material, err := state.ExportKeyingMaterial(srtp.ExporterLabel, nil, srtp.AEADAES128GCM.ExporterLen())
	if err != nil {
		return nil, nil, err
	}
	defer clear(material)
	local, remote, err := srtp.SplitExported(srtp.AEADAES128GCM, material)
	if err != nil {
		return nil, nil, err
	}
	defer local.Zero()
	defer remote.Zero()
	out, errOut := srtp.New(local, srtp.Sender)
	in, errIn := srtp.New(remote, srtp.Receiver)
	return out, in, errors.Join(errOut, errIn)
}

func (h *handshake) verifyCertificate(chain [][]byte, _ [][]*x509.Certificate) error {
	if len(chain) == 0 || !strings.EqualFold(formatFingerprint(chain[0]), h.fingerprint) {
		return errors.New("the server's certificate does not match the fingerprint in its offer")
	}
	return nil
}

// ReadFrom implements net.PacketConn.
func (h *handshake) ReadFrom(p []byte) (int, net.Addr, error) {
	n, _, err := h.Read(p, nil)
	return n, h.LocalAddr(), err
}

// WriteTo implements net.PacketConn.
func (h *handshake) WriteTo(p []byte, _ net.Addr) (int, error) {
	if !h.finished.Load() {
		h.send(p)
	}
	return len(p), nil
}

// LocalAddr implements net.PacketConn. DTLS uses it only as a placeholder.
func (*handshake) LocalAddr() net.Addr { return &net.UDPAddr{} }

// SetDeadline implements net.PacketConn.
func (h *handshake) SetDeadline(t time.Time) error { return h.SetReadDeadline(t) }

// SetWriteDeadline implements net.PacketConn. Writes never block.
func (*handshake) SetWriteDeadline(time.Time) error { return nil }
