package whip

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu/transport/handshake"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func readCase(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func (w *world) post(endpoint, offer string) reply {
	w.t.Helper()
	return w.call(http.MethodPost, endpoint+w.room, offer, "Content-Type", typeOffer)
}

// dtlsOnly is a socket that discards everything but DTLS, including ICE checks.
type dtlsOnly struct{ *net.UDPConn }

func (c dtlsOnly) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := c.UDPConn.ReadFrom(b)
		if err != nil || udp.Classify(b[:n]) == udp.KindDTLS {
			return n, from, err
		}
	}
}

// encoder is a WHIP publisher that behaves like ffmpeg: it is the DTLS server, claims the controlling
// ICE role, answers no checks and ignores RTCP.
type encoder struct {
	t        *testing.T
	socket   *net.UDPConn
	server   *net.UDPAddr
	conn     *dtls.Conn
	send     *srtp.Context
	sequence uint64
	frames   uint32
}

// connectEncoder publishes with an offer from testdata, whose H.264 has payload type 106.
func (w *world) connectEncoder(name string) *encoder {
	t := w.t
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	certificate, err := handshake.NewCertificate()
	must(err)
	sum := sha256.Sum256(certificate.Certificate[0])
	fingerprint := strings.ReplaceAll(fmt.Sprintf("% X", sum[:]), " ", ":")
	r := w.post("/whip/", strings.NewReplacer("5A"+strings.Repeat(":5A", 31), fingerprint, "actpass", "passive").Replace(readCase(t, name)))
	if r.status != http.StatusCreated {
		t.Fatalf("status %d: %s", r.status, r.body)
	}
	find := func(pattern string) []string { return regexp.MustCompile(pattern).FindStringSubmatch(r.body)[1:] }
	address := find(`a=candidate:\S+ 1 udp \d+ (\S+) (\d+)`)
	e := &encoder{t: t, server: net.UDPAddrFromAddrPort(netip.MustParseAddrPort(net.JoinHostPort(address[0], address[1])))}
	e.socket, err = net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	check := stun.Append(nil, stun.BindingRequest, stun.TxID{1})
	check.Username(find(`a=ice-ufrag:(\S+)`)[0] + ":case")
	check.UseCandidate()
	check.ICEControlling(1)
	_, err = e.socket.WriteTo(check.End(stun.NewKey(find(`a=ice-pwd:(\S+)`)[0]), true), e.server)
	must(err)

	e.conn, err = dtls.ServerWithOptions(dtlsOnly{e.socket}, e.server, dtls.WithCertificates(certificate),
		dtls.WithClientAuth(dtls.RequireAnyClientCert), dtls.WithSRTPProtectionProfiles(dtls.SRTP_AES128_CM_HMAC_SHA1_80))
	must(err)
	t.Cleanup(func() { _ = e.conn.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(e.conn.HandshakeContext(ctx))
	state, _ := e.conn.ConnectionState()
	cfg := srtp.Config{Profile: srtp.ProtectionProfileAes128CmHmacSha1_80}
	must(cfg.ExtractSessionKeysFromDTLS(&state, false))
	e.send, err = srtp.CreateContext(cfg.Keys.LocalMasterKey, cfg.Keys.LocalMasterSalt, cfg.Profile)
	must(err)
	return e
}

// sendFrame sends the NAL units of one video frame, one per packet.
func (e *encoder) sendFrame(units ...[]byte) {
	e.t.Helper()
	e.frames++
	e.sendFrameAt(e.frames*900, units...)
}

func (e *encoder) sendFrameAt(timestamp uint32, units ...[]byte) {
	e.t.Helper()
	for i, unit := range units {
		e.sequence++
		header, err := (&rtp.Header{
			Version: 2, Marker: i == len(units)-1, PayloadType: 106, SequenceNumber: uint16(e.sequence), Timestamp: timestamp, SSRC: 7,
		}).Marshal()
		if err != nil {
			e.t.Fatal(err)
		}
		sealed, err := e.send.EncryptRTP(nil, append(header, unit...), nil)
		if err != nil {
			e.t.Fatal(err)
		}
		if _, err := e.socket.WriteTo(sealed, e.server); err != nil {
			e.t.Fatal(err)
		}
	}
}

// waitForLiveTrack waits until the roster has a track that has received media.
func (w *world) waitForLiveTrack() {
	w.t.Helper()
	must.WaitFor(w.t, "a live track", func() bool {
		info, _ := w.svc.Room(w.room)
		for _, p := range info.Participants {
			for _, track := range p.Tracks {
				if track.Live {
					return true
				}
			}
		}
		return false
	})
}
