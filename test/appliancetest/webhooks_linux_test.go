package appliancetest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
)

// C10: a webhook receives the events of a meeting, signed with the secret in the data directory,
// and none of its content.
func TestWebhooks(t *testing.T) {
	t.Parallel()
	type delivery struct {
		header http.Header
		body   string
	}
	deliveries := make(chan delivery, 16)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		deliveries <- delivery{r.Header, string(body)}
	}))
	defer receiver.Close()
	r := appliancelab.Start(t, lab.Config{TOML: "[webhooks]\nurls = [\"" + receiver.URL + "/sotto\"]\n"})

	_, out := r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}")
	var m wire.Meeting
	if err := json.Unmarshal([]byte(out), &m); err != nil {
		t.Fatal(err)
	}
	ann, id := r.JoinRoom(t, r.URL, m.Room, m.HostToken)
	if err := ann.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"chat","text":"between us"}`)); err != nil {
		t.Fatal(err)
	}
	if err := ann.Write(t.Context(), websocket.MessageText, []byte(`{"id":3,"type":"leave"}`)); err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(datadir.WebhookSecret(r.DataDir))
	if err != nil {
		t.Fatal(err)
	}
	secret, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.TrimSpace(string(text)), "whsec_"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"type":"server.started"`, `"type":"meeting.started"`, `"type":"participant.joined"`, `"type":"participant.left"`, `"type":"meeting.ended"`,
	} {
		d := <-deliveries
		mac := hmac.New(sha256.New, secret)
		mac.Write([]byte(d.header.Get("Webhook-Id") + "." + d.header.Get("Webhook-Timestamp") + "." + d.body))
		if got, want := d.header.Get("Webhook-Signature"), "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)); got != want {
			t.Errorf("signature %s, want %s", got, want)
		}
		if !strings.Contains(d.body, want) || strings.Contains(d.body, m.Room) == strings.Contains(want, "server") || strings.Contains(d.body, "between us") {
			t.Errorf("got %s, want %s", d.body, want)
		}
		if strings.Contains(want, "participant") && !strings.Contains(d.body, `"participant":{"id":"`+id+`","name":"Ann","role":"host"}`) {
			t.Errorf("who: %s", d.body)
		}
	}
}
