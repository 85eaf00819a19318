package whip

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestAcceptedOffers(t *testing.T) {
	w := newWorld(t, nil)
	for _, c := range []struct {
		endpoint, file string
		replace        []string
		want, not      []string
	}{
		{"/whip/", "setup-passive.sdp", nil, []string{"a=setup:active", "a=rtcp-mux-only"}, []string{"a=setup:passive"}},
		{"/whip/", "own-credentials.sdp", nil, []string{"a=group:BUNDLE 0 1", "a=setup:passive"}, nil},
		{"/whip/", "own-credentials.sdp", []string{"BUNDLE 0 1", "BUNDLE 1 0"}, []string{"a=group:BUNDLE 1 0"}, nil},
		{"/whip/", "own-credentials.sdp", []string{"UDP/TLS/RTP/SAVPF", "RTP/SAVPF"}, []string{"m=video 9 RTP/SAVPF 106"}, nil},
		{"/whip/", "own-credentials.sdp", []string{"packetization-mode=1;", ""}, []string{"m=video 9 "}, nil},
		{"/whip/", "own-credentials.sdp", []string{"48000/2", "48000/2\r\na=fmtp:111 sprop-stereo=1"}, []string{"a=fmtp:111 stereo=1\r"}, nil},
		{"/whip/", "one-section-no-bundle.sdp", nil, []string{"m=video 9 ", "a=candidate:"}, []string{"a=group"}},
		{"/whip/", "h264-sprop.sdp", nil, []string{"a=fmtp:106 packetization-mode=1;profile-level-id=42e01f\r"}, nil},
		{"/whep/", "extmap-id-twice.sdp", nil, []string{"a=extmap:2 urn:ietf:params:rtp-hdrext:ssrc-audio-level"}, []string{"abs-send-time"}},
		{"/whep/", "whep-vp8-only.sdp", []string{"48000/2", "48000/2\r\na=fmtp:111 stereo=1"}, []string{"stereo=1;sprop-stereo=1"}, nil},
	} {
		r := w.post(c.endpoint, strings.NewReplacer(c.replace...).Replace(readCase(t, c.file)))
		has := func(text string) bool { return strings.Contains(r.body, text) }
		if r.status != http.StatusCreated || slices.ContainsFunc(c.not, has) || slices.ContainsFunc(c.want, func(s string) bool { return !has(s) }) {
			t.Errorf("%s %q: status %d, want %q and not %q in\n%s", c.file, c.replace, r.status, c.want, c.not, r.body)
		}
	}
}

func TestUnusableOffersAreRefusedWhole(t *testing.T) {
	w := newWorld(t, nil)
	for _, c := range []struct{ endpoint, file, reason string }{
		{"/whip/", "h265.sdp", "it offers H265/90000"},
		{"/whip/", "multiopus.sdp", "it offers multiopus/48000"},
		{"/whip/", "whip-recvonly.sdp", "no m-section is sendonly"},
		{"/whep/", "setup-passive.sdp", "no m-section is recvonly"},
		{"/whep/", "whep-h264-no-fmtp.sdp", "it offers H264/90000; the server supports VP8, VP9 with profile-id=0, H264 with packetization-mode=1"},
	} {
		r := w.post(c.endpoint, readCase(t, c.file))
		if r.status != http.StatusBadRequest || !strings.Contains(r.body, c.reason) || !w.log.contains(c.reason) {
			t.Errorf("%s: %d %s, logged %v; want %q", c.file, r.status, r.body, w.log.contains(c.reason), c.reason)
		}
	}
	if st := w.svc.Stats(); st.Rooms != 0 || st.Sessions != 0 || st.Viewers != 0 {
		t.Errorf("left behind: %+v", st)
	}
}

func TestViewerWithoutSharedCodec(t *testing.T) {
	w := newWorld(t, nil)
	if r := w.post("/whep/", readCase(t, "whep-vp8-only.sdp")); r.status != http.StatusCreated {
		t.Fatalf("before the stream: %d %s", r.status, r.body)
	}
	w.connectEncoder("setup-passive.sdp").sendFrame([]byte{0x65, 0x88})
	w.waitForLiveTrack()
	must.WaitFor(w.t, "the log entry for the first viewer", func() bool { return w.log.contains("a viewer cannot receive a track") })
	r := w.post("/whep/", readCase(t, "whep-vp8-only.sdp"))
	if r.status != http.StatusUnprocessableEntity || !strings.Contains(r.body, "no video codec is shared") || !w.log.contains("status=422") {
		t.Errorf("during the stream: %d %s", r.status, r.body)
	}
}

func TestEncoderThatAnswersNoChecks(t *testing.T) {
	w := newWorld(t, nil)
	view := w.viewer()
	e := w.connectEncoder("setup-passive.sdp")
	must.WaitFor(w.t, "video", func() bool {
		e.sendFrame([]byte{0x65, 0x88, 0, 0, 0, 9})
		return view.seen(webrtc.RTPCodecTypeVideo) == 9
	})
	if st, err := w.node.Stats(t.Context()); err != nil || st.Transport.UnansweredPaths == 0 {
		t.Errorf("%+v, %v", st.Transport, err)
	}
	if err := e.conn.Close(); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(w.t, "the close_notify to end the session", func() bool { return w.names() == "Broadcast" })
}

func TestGetAndPatch(t *testing.T) {
	w := newWorld(t, nil)
	created := w.post("/whip/", readCase(t, "own-credentials.sdp"))
	session := created.header.Get("Location")
	for _, method := range []string{http.MethodGet, http.MethodHead} {
		for _, path := range []string{"/whip/" + w.room, "/whep/" + w.room, "/whep/unknown"} {
			if r := w.call(method, path, ""); r.status != http.StatusOK || r.body != "" || r.header.Get("Content-Type") != typeOffer {
				t.Errorf("%s %s: %+v", method, path, r)
			}
		}
		if r := w.call(method, session, ""); r.status != http.StatusNoContent {
			t.Errorf("%s of the session: %+v", method, r)
		}
	}
	const second = "m=video 9 UDP/TLS/RTP/SAVPF 106\r\na=mid:1\r\na=ice-ufrag:othr\r\na=ice-pwd:secondsectionpassword002\r\na=end-of-candidates\r\n"
	if r := w.call(http.MethodPatch, session, second, "Content-Type", typeFragment, "If-Match", created.header.Get("ETag")); r.status != http.StatusNoContent {
		t.Errorf("trickle for the second m-section: %+v", r)
	}
	r := w.call(http.MethodPatch, session, readCase(t, "restart.sdpfrag"), "Content-Type", typeFragment, "If-Match", `"*"`)
	if r.status != http.StatusOK || r.header.Get("ETag") == created.header.Get("ETag") || !strings.Contains(r.body, "a=ice-ufrag:") {
		t.Errorf("restart: %+v", r)
	}
}

func TestSessionRequestsAreLimited(t *testing.T) {
	h := New(newWorld(t, nil).svc, Config{OfferBurst: 1, OffersPerSecond: 0.0001}, nil)
	for i := range requestsPerOffer + 2 {
		r := httptest.NewRequest([]string{http.MethodPatch, http.MethodDelete}[i%2], "/whip/room/guess", nil)
		r.RemoteAddr = "198.51.100.1:9"
		response := httptest.NewRecorder()
		h.ServeHTTP(response, r)
		if limited := response.Code == http.StatusTooManyRequests && response.Header().Get("Retry-After") != ""; limited != (i >= requestsPerOffer) {
			t.Errorf("request %d: status %d", i, response.Code)
		}
	}
}
