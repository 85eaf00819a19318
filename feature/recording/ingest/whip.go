package ingest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/telemetry/pionlog"
)

// whipServer terminates the peer connections of WHIP encoders, as an ICE-lite agent on one socket.
type whipServer struct {
	owner *Server
	local netip.AddrPort
	mux   *ice.UDPMuxDefault
}

func newWHIPServer(owner *Server, conn *net.UDPConn) *whipServer {
	_ = conn.SetReadBuffer(4 << 20) // a key frame arrives in one burst; the kernel's limit applies
	return &whipServer{
		owner: owner, local: conn.LocalAddr().(*net.UDPAddr).AddrPort(),
		mux: ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: conn, Logger: pionlog.Logger{}.NewLogger("ice")}),
	}
}

func (w *whipServer) publish(ctx context.Context, q streamlink.Publish) (answer string, err error) {
	e := &encoder{Encoder: q.Encoder, protocol: "whip", session: q.Session}
	if err := w.owner.add(e); err != nil {
		w.owner.noteRefusal(e.protocol, err)
		return "", err
	}
	pc, err := w.newPeerConnection()
	if err != nil {
		e.end(err)
		w.owner.remove(e)
		return "", err
	}
	connected := make(chan struct{})
	noteConnected := sync.OnceFunc(func() { close(connected) })
	pc.OnConnectionStateChange(func(state webrtc.PeerConnectionState) {
		switch state {
		case webrtc.PeerConnectionStateConnected:
			noteConnected()
		case webrtc.PeerConnectionStateClosed:
			e.end(errDisconnected)
		case webrtc.PeerConnectionStateFailed:
			e.end(errors.New("no packets arrive from the encoder at the UDP port of streaming.ingest_listen"))
		}
	})
	pc.OnTrack(func(remote *webrtc.TrackRemote, receiver *webrtc.RTPReceiver) { // pion's goroutine, which ends with the connection
		e.end(forwardTrack(e, pc, remote, receiver))
	})
	if answer, err = w.answer(ctx, pc, q.Offer); err != nil {
		err = &streamlink.Refusal{Detail: "unusable offer: " + err.Error()}
		e.end(err)
	}
	go func() { // the Server waits for remove
		defer w.owner.remove(e)
		defer pc.Close()
		select {
		case <-connected: // only then, so that an offer alone troubles no host
			e.attend()
		case <-time.After(silenceTimeout):
			e.end(errors.New("the encoder did not reach the UDP port of streaming.ingest_listen"))
		case <-e.ctx.Done():
		}
	}()
	return answer, err
}

func (w *whipServer) newPeerConnection() (*webrtc.PeerConnection, error) {
	settings := webrtc.SettingEngine{LoggerFactory: pionlog.Logger{}}
	settings.SetLite(true)
	settings.SetICEUDPMux(w.mux)
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	settings.SetNetworkTypes([]webrtc.NetworkType{webrtc.NetworkTypeUDP4, webrtc.NetworkTypeUDP6})
	settings.SetICETimeouts(silenceTimeout/2, silenceTimeout/2, 2*time.Second)
	return webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{})
}

var (
	candidateLines = regexp.MustCompile(`(a=candidate:.*\r\n)+`)
	midLine        = regexp.MustCompile(`(?m)^a=mid:(\S+)`)
)

func (w *whipServer) answer(ctx context.Context, pc *webrtc.PeerConnection, offer string) (string, error) {
	group := "" // pion rejects an m-section outside a BUNDLE group, but a single one needs none
	if mid := midLine.FindStringSubmatch(offer); mid != nil && !strings.Contains(offer, "\na=group:BUNDLE") {
		group = "\na=group:BUNDLE " + mid[1] + "\r"
		offer = strings.Replace(offer, "\nm=", group+"\nm=", 1)
	}
	if err := pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: offer}); err != nil {
		return "", err
	}
	answer, err := pc.CreateAnswer(nil)
	if err != nil {
		return "", err
	}
	gathered := webrtc.GatheringCompletePromise(pc)
	if err := pc.SetLocalDescription(answer); err != nil {
		return "", err
	}
	select {
	case <-gathered:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	return candidateLines.ReplaceAllLiteralString(strings.Replace(pc.LocalDescription().SDP, group, "", 1), w.formatCandidates()), nil
}

// formatCandidates lists the best address first, because ffmpeg tries no other.
func (w *whipServer) formatCandidates() string {
	own := []netip.Addr{w.local.Addr().Unmap()}
	if own[0].IsUnspecified() {
		own = append(hostaddr.ListLAN(), netip.AddrFrom4([4]byte{127, 0, 0, 1}))
	}
	var lines strings.Builder
	for i, address := range slices.Concat(w.owner.cfg.Public(), own) {
		fmt.Fprintf(&lines, "a=candidate:%d 1 udp %d %s %d typ host\r\n", i+1, 126<<24|(0xffff-i)<<8|255, address, w.local.Port()) // RFC 8445 §5.1.2.1
	}
	return lines.String()
}
