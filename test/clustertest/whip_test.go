//go:build linux

package clustertest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A streamClient is a plain pion/webrtc peer that knows nothing of Sotto or of failover.
type streamClient struct {
	*webrtc.PeerConnection
	m        *meeting
	location string
}

func newStreamClient(t testing.TB, m *meeting) *streamClient {
	t.Helper()
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetNetworkTypes([]webrtc.NetworkType{webrtc.NetworkTypeUDP4})
	pc := must.Get(webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{}))(t)
	t.Cleanup(func() { _ = pc.Close() })
	return &streamClient{PeerConnection: pc, m: m}
}

// send makes a request through the load balancer, and returns the response if it has the wanted status.
func (c *streamClient) send(t testing.TB, method, path, body string, want int) (http.Header, string) {
	t.Helper()
	r := must.Get(http.NewRequestWithContext(must.Context(t), method, c.m.cluster.URL+path, strings.NewReader(body)))(t)
	r.Header.Set("Authorization", "Bearer "+c.m.HostToken)
	r.Header.Set("Content-Type", "application/sdp")
	response := must.Get((&http.Transport{TLSClientConfig: c.m.cluster.TLS, DisableKeepAlives: true}).RoundTrip(r))(t)
	defer response.Body.Close()
	text := string(must.Get(io.ReadAll(response.Body))(t))
	if response.StatusCode != want {
		t.Fatalf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return response.Header, text
}

func (c *streamClient) connect(t testing.TB, protocol string) {
	t.Helper()
	gathered := webrtc.GatheringCompletePromise(c.PeerConnection)
	must.Succeed(t, c.SetLocalDescription(must.Get(c.CreateOffer(nil))(t)))
	<-gathered
	header, answer := c.send(t, http.MethodPost, "/"+protocol+"/"+c.m.Room, c.LocalDescription().SDP, http.StatusCreated)
	c.location = strings.TrimPrefix(header.Get("Location"), c.m.cluster.URL)
	must.Succeed(t, c.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: answer}))
}

// publishOverWHIP sends audio, and video of which every frame is a key frame, until the test ends.
func publishOverWHIP(t testing.TB, m *meeting) *streamClient {
	t.Helper()
	c := newStreamClient(t, m)
	var senders sync.WaitGroup
	t.Cleanup(senders.Wait)
	for _, media := range []struct {
		mime, payload string
		step          uint32
	}{
		{webrtc.MimeTypeOpus, "\xfc\x00\x00", 960},
		{webrtc.MimeTypeVP8, "\x10\x10\x02\x00\x9d\x01\x2a\x40\x01\xf0\x00", 1800}, // RFC 7741 §4.2, RFC 6386 §9.1
	} {
		track := must.Get(webrtc.NewTrackLocalStaticRTP(webrtc.RTPCodecCapability{MimeType: media.mime}, media.mime[:5], "stream"))(t)
		must.Get(c.AddTransceiverFromTrack(track, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly}))(t)
		senders.Go(func() {
			ticks := time.Tick(20 * time.Millisecond)
			for n := uint32(0); t.Context().Err() == nil; n++ {
				<-ticks
				header := rtp.Header{Version: 2, Marker: true, SequenceNumber: uint16(n), Timestamp: n * media.step}
				_ = track.WriteRTP(&rtp.Packet{Header: header, Payload: []byte(media.payload)}) // the viewer notices a failure
			}
		})
	}
	c.connect(t, "whip")
	return c
}

// watchOverWHEP returns a viewer and a function that waits for new audio and video.
func watchOverWHEP(t testing.TB, m *meeting) (*streamClient, func()) {
	t.Helper()
	c := newStreamClient(t, m)
	packets := map[webrtc.RTPCodecType]*atomic.Int64{webrtc.RTPCodecTypeAudio: {}, webrtc.RTPCodecTypeVideo: {}}
	for kind := range packets {
		must.Get(c.AddTransceiverFromKind(kind, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionRecvonly}))(t)
	}
	c.OnTrack(func(track *webrtc.TrackRemote, _ *webrtc.RTPReceiver) {
		for {
			packet, _, err := track.ReadRTP()
			if err != nil {
				return
			}
			if len(packet.Payload) > 0 {
				packets[track.Kind()].Add(1)
			}
		}
	})
	c.connect(t, "whep")
	return c, func() {
		t.Helper()
		for kind, count := range packets {
			want := count.Load() + 25
			must.Eventually(t, func() error {
				if count.Load() < want {
					return fmt.Errorf("the viewer receives no %s", kind)
				}
				return nil
			})
		}
	}
}

func TestWHIPAndWHEPSurvive(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := openMeeting(t, startCluster(t, lab.Config{}))
	publisher := publishOverWHIP(t, m)
	viewer, waitForStream := watchOverWHEP(t, m)
	waitForStream()
	successor := killProtectedOwner(t, m)
	waitForStream()

	// The session URLs lead to the new owner.
	viewer.send(t, http.MethodDelete, viewer.location, "", http.StatusOK)
	publisher.send(t, http.MethodDelete, publisher.location, "", http.StatusOK)
	must.Eventually(t, func() error {
		if _, err := m.cluster.FindOwner(t.Context(), m.Room, successor); err == nil {
			return errors.New("the meeting continues without its sessions")
		}
		return nil
	})
}
