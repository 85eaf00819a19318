package whip

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	sotto "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/signaling/ws"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestViewersOfALinkMayShareAnAddress(t *testing.T) {
	w := newWorld(t, nil)
	front := httptest.NewTLSServer(ws.New(w.svc, ws.Config{}, nil))
	defer front.Close()
	host := must.Get(sotto.Join(t.Context(), sotto.Config{
		URL: front.URL, TLS: front.Client().Transport.(*http.Transport).TLSClientConfig, Room: w.room, HostToken: w.host, Name: "Ann", E2EE: sotto.E2EEPreferred, Plaintext: true,
	}))(t)
	defer host.Close()
	_, secret, _ := strings.Cut(must.Get(sotto.EncryptionOf(host).ViewerLink(t.Context()))(t), "#key=")
	token := must.Get(e2eeformat.ParseViewerAccess(w.room, secret))(t).Token()

	h := New(w.svc, Config{PerAddress: 1, OfferBurst: 1, OffersPerSecond: 0.001}, nil)
	call := func(method, path, token string) int {
		r := httptest.NewRequest(method, "/whep/"+w.room+path, strings.NewReader(strings.ReplaceAll(offer, "a=sendonly", "a=recvonly")))
		r.RemoteAddr = "198.51.100.1:9"
		r.Header.Set("Content-Type", typeOffer)
		r.Header.Set("Authorization", "Bearer "+token)
		response := httptest.NewRecorder()
		h.ServeHTTP(response, r)
		return response.Code
	}
	for i := range 20 {
		if offered, polled := call("POST", "", token), call("GET", "/keys", token); offered != http.StatusCreated || polled != http.StatusOK {
			t.Fatalf("viewer %d: offer %d, keys %d", i, offered, polled)
		}
	}
	unknown := e2eeformat.NewViewerLink(w.room).Token()
	for _, c := range []struct {
		method, path, token string
		want                int
	}{
		{"GET", "/keys?after=x", token, http.StatusBadRequest},
		{"GET", "/keys", w.host, http.StatusUnauthorized},
		{"POST", "", unknown, http.StatusNotFound},
		{"POST", "", unknown, http.StatusTooManyRequests},
	} {
		if got := call(c.method, c.path, c.token); got != c.want {
			t.Errorf("%s %s: status %d, want %d", c.method, c.path, got, c.want)
		}
	}
	if status := w.call("POST", "/whep/"+w.room, strings.ReplaceAll(offer, "a=sendonly", "a=recvonly"), "Content-Type", typeOffer).status; status != http.StatusForbidden {
		t.Errorf("a viewer without keys: status %d", status)
	}
	if st := w.svc.Stats(); st.Viewers != 20 || st.Fallbacks != 0 || st.Commits != 2 {
		t.Errorf("%+v", st)
	}
}

func TestAProgramDecidesAboutTheAudienceOfARemoval(t *testing.T) {
	w := newWorld(t, nil)
	front := httptest.NewTLSServer(ws.New(w.svc, ws.Config{}, nil))
	defer front.Close()
	join := func(name, hostToken string) *sotto.Client {
		return must.Get(sotto.Join(t.Context(), sotto.Config{
			URL: front.URL, TLS: front.Client().Transport.(*http.Transport).TLSClientConfig, Room: w.room, HostToken: hostToken, Name: name, E2EE: sotto.E2EEPreferred, Plaintext: true,
		}))(t)
	}
	host, ben, cat := join("Ann", w.host), join("Ben", ""), join("Cat", "")
	defer host.Close()
	defer ben.Close()
	defer cat.Close()
	_, secret, _ := strings.Cut(must.Get(sotto.EncryptionOf(host).ViewerLink(t.Context()))(t), "#key=")
	token := must.Get(e2eeformat.ParseViewerAccess(w.room, secret))(t).Token()
	watch := func() reply {
		return w.call("POST", "/whep/"+w.room, strings.ReplaceAll(offer, "a=sendonly", "a=recvonly"), "Content-Type", typeOffer, "Authorization", "Bearer "+token)
	}

	must.Succeed(t, host.RemoveWithAudience(t.Context(), ben.Participant(), wire.AudienceKeep))
	if r := watch(); r.status != http.StatusCreated {
		t.Errorf("with the audience kept: %d %s", r.status, r.body)
	}
	must.Succeed(t, host.Remove(t.Context(), cat.Participant()))
	if r := watch(); r.status != http.StatusForbidden || !strings.Contains(r.body, `"cause":"link-closed"`) {
		t.Errorf("without a decision: %d %s", r.status, r.body)
	}
}

func TestViewerTokenRevealsNoRoomID(t *testing.T) {
	w := newWorld(t, nil)
	issued := must.Get(w.svc.WatchToken(t.Context(), signaling.Caller{}, w.room, wire.WatchRequest{HostToken: w.host}))(t)
	operators, _, err := signaling.IssueStreamToken(t.Context(), w.svc, signaling.Caller{}, w.room, true, "", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	receive := strings.ReplaceAll(offer, "a=sendonly", "a=recvonly")
	for _, token := range []string{issued.Token, operators} {
		headers := []string{"Content-Type", typeOffer, "Authorization", "Bearer " + token}
		response := w.call("POST", "/whep/"+issued.Reference, receive, headers...)
		claims := must.Get(base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1]))(t)
		if seen := fmt.Sprint(response, string(claims)); response.status != http.StatusCreated || strings.Contains(seen, w.room[len(w.room)-6:]) {
			t.Errorf("a viewer of %s sees %s", w.room, seen)
		}
		for room, want := range map[string]int{w.room: http.StatusCreated, "r_aaaaaaaaaaaaaaaa": http.StatusForbidden} {
			if got := w.call("POST", "/whep/"+room, receive, headers...).status; got != want {
				t.Errorf("room %s: status %d, want %d", room, got, want)
			}
		}
	}
	for path, sdp := range map[string]string{"/whep/": receive, "/whip/": offer} {
		if got := w.call("POST", path+issued.Reference, sdp, "Content-Type", typeOffer).status; got != http.StatusNotFound {
			t.Errorf("a local request to %s with only the reference: status %d", path, got)
		}
	}
	if _, err := w.svc.JoinToken(t.Context(), signaling.Caller{}, issued.Reference, wire.TokenRequest{}); err == nil {
		t.Error("the reference yields a join token")
	}
}
