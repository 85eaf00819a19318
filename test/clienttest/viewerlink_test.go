package clienttest

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/viewerkeys"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/whip"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func (m *member) viewerLink() (link string) {
	m.t.Helper()
	callWithTimeout(m.t, "viewer link", func(ctx context.Context) (err error) {
		link, err = client.EncryptionOf(m.Client).ViewerLink(ctx)
		return err
	})
	return link
}

// serveWHEP returns the URL of the server's WHEP frontend.
func (m *meeting) serveWHEP() string {
	s := httptest.NewServer(whip.New(m.svc, whip.Config{}, nil))
	m.t.Cleanup(s.Close)
	return s.URL
}

func (m *meeting) openViewer(link string) *viewerkeys.Viewer {
	v, err := viewerkeys.Open(http.DefaultClient, strings.Replace(link, m.http.URL, m.serveWHEP(), 1))
	if err != nil {
		m.t.Fatal(err)
	}
	return v
}

// awaitDecryption lets a viewer catch up with a member's epoch, and decrypt its audio as the server forwards it.
func awaitDecryption(t *testing.T, v *viewerkeys.Viewer, sender *member, audio *client.Stream, name string) {
	t.Helper()
	for v.Epoch() < sender.encryption().Epoch {
		callWithTimeout(t, "fetch keys", v.Fetch)
	}
	v.Ring.EraseBefore(uint64(v.Epoch()))
	await(t, "a frame that the viewer decrypts", audio.Packets(), func(p client.Packet) bool {
		data, origin, err := v.Ring.Decrypt(frame.Opus, p.Payload)
		return err == nil && origin.Participant == name && strings.HasPrefix(string(data), frameMarker)
	})
}

// Row N10.
func TestViewerLink(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	maker := m.join("Maker", with(encrypted, m.host))
	link := maker.viewerLink()
	if strings.Contains(link, m.Room) {
		t.Errorf("the link %s has the room ID", link)
	}
	v := m.openViewer(link)
	ann := m.join("Ann", with(encrypted, m.host, publish(client.Publication{Source: wire.Microphone})))
	writeFrames(t, ann.Local(wire.Microphone), "opus")
	ben := m.join("Ben", encrypted)
	audio := ben.stream(wire.Microphone)
	awaitDecryption(t, v, ann, audio, "Ann")

	_ = maker.Close()
	must.WaitFor(t, "a leaf that Ann has made", func() bool {
		members := ann.encryption().Members
		return len(members) == 3 && slices.ContainsFunc(members, func(m client.GroupMember) bool { return m.AdmittedBy == ann.Participant() })
	})
	awaitDecryption(t, v, ann, audio, "Ann")
	callWithTimeout(t, "restart the group", func(ctx context.Context) error {
		return client.EncryptionOf(ann.Client).SetPolicy(ctx, wire.EncryptionRequired, false)
	})
	must.WaitFor(t, "the new group", func() bool { return ann.encryption().Restarts == 1 })
	awaitDecryption(t, v, ann, audio, "Ann")
	if ann.viewerLink() != link {
		t.Error("another host has another link")
	}

	if err := client.EncryptionOf(ben.Client).RevokeViewerLink(t.Context()); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("a participant revokes the link: %v", err)
	}
	callWithTimeout(t, "revoke", client.EncryptionOf(ann.Client).RevokeViewerLink)
	if err := v.Fetch(t.Context()); !errors.Is(err, &wire.Error{Code: wire.NotFound}) {
		t.Errorf("keys of a revoked link: %v", err)
	}
	next := m.openViewer(ann.viewerLink())
	awaitDecryption(t, next, ann, audio, "Ann")
	for _, p := range read(t, audio, 10) {
		if _, _, err := v.Ring.Decrypt(frame.Opus, p.Payload); !errors.Is(err, frame.ErrUnknownKey) {
			t.Fatalf("the revoked link and a later frame: %v", err)
		}
	}
	for _, member := range []*member{ann, ben} {
		if counts := member.encryption().AlarmCounts; len(counts) > 0 {
			t.Errorf("alarms: %v", counts)
		}
	}
}

func TestViewerLinkOpensNoChat(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann := m.join("Ann", with(encrypted, m.host))
	_, secret, _ := strings.Cut(ann.viewerLink(), "#key=")
	link := must.Get(e2eeformat.ParseViewerAccess(m.Room, secret))(t)
	ann.chat("for members")
	sealed := must.Get(base64.RawURLEncoding.DecodeString(event(ann, func(*wire.ChatLine) bool { return true }).Sealed))(t)

	request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, m.serveWHEP()+"/whep/"+m.Room+"/keys", nil))(t)
	request.Header.Set("Authorization", "Bearer "+link.Token())
	response := must.Get(http.DefaultClient.Do(request))(t)
	defer response.Body.Close()
	var reply wire.ViewerKeys
	if err := json.NewDecoder(response.Body).Decode(&reply); err != nil || len(reply.Keys) != 1 {
		t.Fatalf("%d keys: %v", len(reply.Keys), err)
	}
	e := must.Get(link.UnwrapEpoch(reply.Keys[0]))(t)
	// Epoch, nonce, base key, one sender and the tag leave no room for another key.
	if size := base64.RawURLEncoding.DecodedLen(len(reply.Keys[0])); size != 4+12+16+4+len("Ann")+16 || int64(e.Number) != ann.encryption().Epoch {
		t.Errorf("%d bytes for epoch %d", size, e.Number)
	}
	aead := must.Get(cipher.NewGCMWithRandomNonce(must.Get(aes.NewCipher(e.BaseKey))(t)))(t)
	if _, err := aead.Open(nil, nil, sealed[4:], append(sealed[:4:4], "chat"...)); err == nil {
		t.Error("the viewers' key opens chat")
	}
}

func TestViewerLinkRefusals(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann, ben := m.join("Ann", with(encrypted, m.host)), m.join("Ben", encrypted)
	api := client.EncryptionOf(ann.Client)
	awaitGroup(t, ann, ben)
	if _, err := client.EncryptionOf(ben.Client).ViewerLink(t.Context()); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("a participant creates a link: %v", err)
	}
	ann.viewerLink()
	if _, err := client.Join(t.Context(), client.Config{URL: m.http.URL, Plaintext: true, Room: m.Room, Name: "Old", TLS: m.tls}); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("a client without encryption: %v", err)
	}
	for policy, zeroTrust := range map[wire.EncryptionPolicy]bool{wire.EncryptionOff: false, wire.EncryptionRequired: true} {
		if err := api.SetPolicy(t.Context(), policy, zeroTrust); !errors.Is(err, &wire.Error{Code: wire.Conflict}) {
			t.Errorf("the policy %s: %v", policy, err)
		}
	}
	callWithTimeout(t, "revoke", api.RevokeViewerLink)
	callWithTimeout(t, "Zero-Trust", func(ctx context.Context) error { return api.SetPolicy(ctx, wire.EncryptionRequired, true) })
	must.WaitFor(t, "the new group", func() bool { return ann.encryption().Restarts == 1 })
	if _, err := api.ViewerLink(t.Context()); !errors.Is(err, client.ErrViewerLinkRefused) {
		t.Errorf("under Zero-Trust: %v", err)
	}
}
