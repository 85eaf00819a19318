package clienttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/perc/sframe"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func encrypted(cfg *client.Config) { cfg.E2EE, cfg.AutoSubscribe = client.E2EEPreferred, true }

func (m *member) encryption() client.EncryptionStatus { return client.EncryptionOf(m.Client).Status() }

// awaitGroup waits until exactly these members share one epoch, and returns its status.
func awaitGroup(t *testing.T, members ...*member) (status client.EncryptionStatus) {
	t.Helper()
	must.WaitFor(t, "one security code", func() bool {
		status = members[0].encryption()
		return !slices.ContainsFunc(members, func(m *member) bool {
			s := m.encryption()
			return s.Mode != client.EncryptionActive || len(s.Members) != len(members) || s.SecurityCode != status.SecurityCode
		})
	})
	return status
}

const frameMarker = "a frame in the clear"

// testFrame returns a frame with a valid header. Video frames span several packets.
func testFrame(codec string, key bool) []byte {
	body := bytes.Repeat([]byte(frameMarker), 150)
	pick := func(keyHeader, deltaHeader string) []byte {
		if key {
			return append([]byte(keyHeader), body...)
		}
		return append([]byte(deltaHeader), body...)
	}
	switch codec {
	case "vp8":
		return pick("\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00", "\x11\x02\x00")
	case "vp9":
		return pick("\x82\x49\x83\x42\x00\x13\xf0\x0b\x36", "\x86\x00\x40\x92")
	case "h264":
		return pick("\x00\x00\x00\x01\x67\x42\xe0\x1f\x8d\x00\x00\x00\x01\x68\xce\x3c\x80\x00\x00\x00\x01\x65\xb8\x04", "\x00\x00\x00\x01\x41\xe0\x04")
	case "av1":
		return pick("\x0a\x03\x00\x00\x00\x32\xb9\x17\x10", "\x32\xb9\x17\x30")
	}
	return body[:4*len(frameMarker)]
}

// writeFrames writes test frames until the test ends, with a key frame on request.
func writeFrames(t *testing.T, track *client.LocalTrack, codec string) {
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() {
		ticker := time.NewTicker(20 * time.Millisecond)
		defer ticker.Stop()
		for key := true; ; {
			select {
			case <-t.Context().Done():
				return
			case <-track.KeyFrames():
				key = true
			case <-ticker.C:
				for layer := range track.Layers() {
					if err := track.WriteLayerFrame(layer, testFrame(codec, key), 20*time.Millisecond); err != nil && !errors.Is(err, client.ErrNoConsent) {
						return // the client has ended
					}
				}
				key = false
			}
		}
	})
}

// awaitFrames reads until n consecutive frames are encrypted or not, as wanted, and checks them all.
func awaitFrames(t *testing.T, s *client.Stream, from *member, codec string, wantEncrypted bool, n int) {
	t.Helper()
	callWithTimeout(t, "read "+codec, func(ctx context.Context) error {
		for count := 0; count < n; {
			f, err := s.ReadFrame(ctx)
			if err != nil {
				return err
			}
			if !bytes.Equal(f.Data, testFrame(codec, f.KeyFrame)) || f.Participant != from.Participant() || f.Source != s.Track.Source {
				return fmt.Errorf("wrong frame of %d bytes from %s", len(f.Data), f.Participant)
			}
			if count++; f.Encrypted != wantEncrypted {
				count = 0
			}
		}
		return nil
	})
}

func (m *member) chat(text string) (sent wire.ChatOK) {
	m.t.Helper()
	callWithTimeout(m.t, "chat", func(ctx context.Context) (err error) {
		sent, err = m.Chat(ctx, text)
		return err
	})
	return sent
}

func (m *member) awaitChat(text string, wantSealed bool) {
	m.t.Helper()
	await(m.t, "chat message", m.Events(), func(e client.Event) bool {
		if alarm, ok := e.(*client.Alarm); ok {
			m.t.Errorf("alarm: %+v", alarm)
		}
		line, ok := e.(*wire.ChatLine)
		return ok && line.Text == text && (line.Sealed != "") == wantSealed
	})
}

func (m *member) historyTexts() (texts []string) {
	m.t.Helper()
	callWithTimeout(m.t, "history", func(ctx context.Context) error {
		lines, err := m.History(ctx)
		for _, line := range lines {
			texts = append(texts, line.Name+": "+line.Text)
		}
		return err
	})
	return texts
}

// Rows A6 and ME2.
func TestEncryptedFrames(t *testing.T) {
	for _, p := range []client.Publication{
		{Source: wire.Microphone, Codec: "opus"},
		{Source: wire.Camera, Codec: "vp8", Simulcast: true},
		{Source: wire.Camera, Codec: "vp9"},
		{Source: wire.Screen, Codec: "h264"},
		{Source: wire.Camera, Codec: "av1"},
	} {
		t.Run(p.Codec, func(t *testing.T) {
			t.Parallel()
			m := newMeeting(t)
			ann := m.join("Ann", with(encrypted, publish(p)))
			writeFrames(t, ann.Local(p.Source), p.Codec)
			s := m.join("Ben", encrypted).stream(p.Source)
			awaitFrames(t, s, ann, p.Codec, true, 5)
			for _, packet := range read(t, s, 10) {
				if bytes.Contains(packet.Payload, []byte(frameMarker)) {
					t.Fatal("the server forwards plaintext")
				}
			}
			awaitFrames(t, s, ann, p.Codec, true, 2) // recovers from the packets taken away
			if ann.Local(p.Source).WriteRTP(&rtp.Packet{Payload: []byte(frameMarker)}) == nil {
				t.Error("WriteRTP bypasses the encryption")
			}
		})
	}
}

func TestNoTrackBypassesEncryption(t *testing.T) {
	t.Parallel()
	ann := newMeeting(t).join("Ann", encrypted)
	if _, err := ann.Publish(t.Context(), client.Publication{Source: wire.Microphone, Encrypted: true}); err == nil {
		t.Error("published a track that the client does not encrypt")
	}
}

func TestEncryptedChat(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann := m.join("Ann", with(encrypted, m.host))
	sent := ann.chat("first draft")
	callWithTimeout(t, "edit", func(ctx context.Context) error { return ann.EditLine(ctx, sent.ID, "<final> 草稿") })
	event(ann, func(e *wire.ChatEdited) bool { return e.Text == "<final> 草稿" })
	if _, err := ann.Chat(t.Context(), "bell\a"); !errors.Is(err, &wire.Error{Code: wire.BadRequest}) {
		t.Errorf("a control character: %v", err)
	}

	ben := m.join("Ben", with(encrypted, m.host, func(cfg *client.Config) { cfg.Role = wire.RoleCaptioner }))
	if got := ben.historyTexts(); !slices.Equal(got, []string{"Ann: <final> 草稿"}) {
		t.Errorf("history = %q", got)
	}
	callWithTimeout(t, "captions", func(ctx context.Context) error { return ann.Captions(ctx, "en") })
	callWithTimeout(t, "caption", func(ctx context.Context) error {
		return ben.Caption(ctx, wire.Caption{Language: "EN", Passage: "1", Text: "spoken"})
	})
	event(ann, func(e *wire.CaptionLine) bool { return e.Text == "spoken" && e.Sealed != "" })

	status := awaitGroup(t, ann, ben)
	export := func(m *member, label string) []byte {
		key, epoch, err := client.EncryptionOf(m.Client).ExportKey(t.Context(), label)
		if err != nil || epoch != status.Epoch || len(key) != 32 {
			t.Fatalf("ExportKey: epoch %d, %v", epoch, err)
		}
		return key
	}
	if !bytes.Equal(export(ann, "a"), export(ben, "a")) || bytes.Equal(export(ann, "a"), export(ann, "b")) {
		t.Error("exported keys must agree between members and differ between labels")
	}

	callWithTimeout(t, "remove", func(ctx context.Context) error { return ann.Remove(ctx, ben.Participant()) })
	if alone := awaitGroup(t, ann); alone.Epoch != status.Epoch+1 || alone.SecurityCode == status.SecurityCode {
		t.Errorf("after a removal: %+v", alone)
	}
	<-ben.Done()
	if _, _, err := client.EncryptionOf(ben.Client).ExportKey(t.Context(), "a"); !errors.Is(err, client.ErrRemoved) {
		t.Errorf("ExportKey after the removal: %v", err)
	}
}

func TestEncryptionFallbackAndReturn(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann, ben := m.join("Ann", with(encrypted, publish(microphone))), m.join("Ben", encrypted)
	writeFrames(t, ann.Local(wire.Microphone), "opus")
	s := ben.stream(wire.Microphone)
	awaitFrames(t, s, ann, "opus", true, 3)
	ann.chat("secret")

	old := m.join("Olga", auto)
	status := event(ben, func(s *client.EncryptionStatus) bool { return s.Mode == client.EncryptionFallback })
	if want := []wire.FallbackCause{{Kind: wire.FallbackClient, Name: "Olga"}}; !slices.Equal(status.Causes, want) {
		t.Errorf("causes = %v", status.Causes)
	}
	awaitFrames(t, s, ann, "opus", false, 3)
	awaitFrames(t, old.stream(wire.Microphone), ann, "opus", false, 3)
	ann.chat("public")
	old.awaitChat("public", false)
	if got := old.historyTexts(); slices.Contains(got, "Ann: secret") {
		t.Errorf("history without keys = %q", got)
	}

	callWithTimeout(t, "leave", old.Leave)
	awaitGroup(t, ann, ben)
	awaitFrames(t, s, ann, "opus", true, 3)
	ann.chat("secret again")
	ben.awaitChat("secret again", true)
	if s.Rejected() != 0 {
		t.Errorf("%d frames were rejected during the transitions", s.Rejected())
	}
}

// A publisher is asked for a key frame when it leaves encryption, although no subscriber requests one.
func TestFallbackSignalsKeyFrame(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann := m.join("Ann", with(encrypted, publish(client.Publication{Source: wire.Camera})))
	awaitGroup(t, ann)
	track := ann.Local(wire.Camera)
	writeFrame := func() (signalled bool) {
		if err := track.WriteFrame(testFrame("vp8", false), 20*time.Millisecond); err != nil {
			t.Fatal(err)
		}
		select {
		case <-track.KeyFrames():
			return true
		default:
			return false
		}
	}
	must.WaitFor(t, "an encrypted frame without a signal", func() bool { return !writeFrame() })
	m.join("Olga", nil)
	must.WaitFor(t, "a key frame signal", writeFrame)
}

func TestEncryptionRequired(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	join := func(link string, level client.E2EELevel) error {
		c, err := client.Join(t.Context(), client.Config{URL: m.http.URL + link, Plaintext: true, Room: m.Room, Name: "Guest", TLS: m.tls, E2EE: level})
		if err == nil {
			err = c.Leave(t.Context())
		}
		return err
	}
	ann, ben := m.join("Ann", with(encrypted, m.host)), m.join("Ben", encrypted)
	for _, err := range []error{join("", client.E2EERequired), join("/m/x#e2ee=required", client.E2EEPreferred)} {
		if !errors.Is(err, client.ErrWeakEncryption) {
			t.Errorf("demanding required of a preferred meeting: %v", err)
		}
	}
	awaitGroup(t, ann, ben)
	ann.chat("before")
	callWithTimeout(t, "policy", func(ctx context.Context) error {
		return client.EncryptionOf(ann.Client).SetPolicy(ctx, wire.EncryptionRequired, false)
	})
	event(ben, func(s *client.EncryptionStatus) bool { return s.Restarts == 1 && s.Level == client.E2EERequired })
	if err := join("", ""); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("without E2EE: %v", err)
	}
	if err := join("", client.E2EEZeroTrust); !errors.Is(err, client.ErrWeakEncryption) {
		t.Errorf("demanding Zero-Trust: %v", err)
	}

	callWithTimeout(t, "leave", ben.Leave)
	again := m.join("Ben", func(cfg *client.Config) { cfg.E2EE, cfg.Pass = ben.encryption().Level, ben.Pass() })
	awaitGroup(t, ann, again)
	if got := again.historyTexts(); !slices.Equal(got, []string{"Ann: before"}) {
		t.Errorf("history after a restart and a rejoin = %q", got)
	}
}

func TestEncryptionSurvivesResume(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	p := newProxy(t, m.server)
	ann := m.join("Ann", encrypted)
	ben := m.join("Ben", with(encrypted, func(cfg *client.Config) { cfg.URL, cfg.TLS = p.url(), insecure(m.tls) }))
	awaitGroup(t, ann, ben)
	p.cut(true)
	event[*client.Dropped](ben, nil)
	cat := m.join("Cat", encrypted)
	cat.chat("while Ben was away")
	p.cut(false)
	ben.awaitChat("while Ben was away", true)
	awaitGroup(t, ann, ben, cat)
}

func TestEncryptedVideoSurvivesLoss(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann := m.join("Ann", with(encrypted, publish(camera)))
	writeFrames(t, ann.Local(wire.Camera), "vp8")
	var packets atomic.Int64
	lose := func(b []byte) bool {
		h := header(b)
		return h != nil && h.PayloadType == 96 && packets.Add(1)%10 == 0
	}
	ben := m.join("Ben", with(encrypted, socket(t, lose, nil)))
	awaitFrames(t, ben.stream(wire.Camera), ann, "vp8", true, 30)
	ann.chat("no alarm so far")
	ben.awaitChat("no alarm so far", true)
}

func TestMembersDecryptOnlyTheirEpochs(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	p := newProxy(t, m.server)
	ann, observer := m.join("Ann", with(encrypted, m.host, publish(microphone))), m.join("Observer", encrypted)
	removed := m.join("Ben", with(encrypted, func(cfg *client.Config) { cfg.URL, cfg.TLS = p.url(), insecure(m.tls) }))
	writeFrames(t, ann.Local(wire.Microphone), "opus")
	s := observer.stream(wire.Microphone)
	capture := func(members ...*member) []byte {
		epoch := awaitGroup(t, members...).Epoch
		return await(t, "a frame of the epoch", s.Packets(), func(p client.Packet) bool {
			h, _, err := sframe.ParseHeader(p.Payload)
			return err == nil && uint8(h.KID) == uint8(epoch)
		}).Payload
	}
	before := capture(ann, observer, removed)
	p.cut(true) // Ben does not learn of the removal, and so keeps all keys
	callWithTimeout(t, "remove", func(ctx context.Context) error { return ann.Remove(ctx, removed.Participant()) })
	between := capture(ann, observer)
	joiner := m.join("Cat", with(encrypted, m.host)) // a guest would have to knock after the removal
	after := capture(ann, observer, joiner)
	for member, want := range map[*member][3]bool{removed: {true, false, false}, joiner: {false, false, true}} {
		for i, payload := range [][]byte{before, between, after} {
			if got := member.hooks.DecryptsOpus(payload); got != want[i] {
				t.Errorf("frame %d: decrypted = %v, want %v", i, got, want)
			}
		}
	}
}
