package dialin

import (
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
)

func TestWebhookTopicOfCall(t *testing.T) {
	for cdr, want := range map[string]string{
		`{"from": "+12025550100", "trunk": "carrier", "room": "weekly"}`:  "weekly",
		`{"from": "+12025550100", "trunk": "carrier", "account": "desk"}`: "account:desk",
		`{"from": "+12025550100", "trunk": "carrier"}`:                    "trunk:carrier",
	} {
		var got string
		var p Phones
		p.cfg.Log = slog.New(slog.DiscardHandler)
		p.cfg.SendWebhook = func(topic, _ string, _ time.Time, _ any) error { got = topic; return nil }
		if p.receiveEvent(phonelink.Event{Type: phonelink.EventCallEnded, Data: json.RawMessage(cdr)}); got != want {
			t.Errorf("%s has the topic %q, want %q", cdr, got, want)
		}
	}
}
