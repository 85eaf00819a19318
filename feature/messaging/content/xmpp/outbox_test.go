package xmpp

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type fakeAppliance struct{ contentlink.Router }

func (a *fakeAppliance) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	a.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

func TestOutboxReadsPastHeldConversations(t *testing.T) {
	const held = 2 * xmpplink.OutboxPage
	var waiting []xmpplink.Outgoing
	for i := range held {
		waiting = append(waiting, xmpplink.Outgoing{Space: fmt.Sprintf("%03d", i), Queued: time.Now()})
	}
	waiting = append(waiting, xmpplink.Outgoing{Space: "expired"})
	var appliance fakeAppliance
	xmpplink.ListOutgoing.Handle(&appliance.Router, func(_ context.Context, after string) ([]xmpplink.Outgoing, error) {
		rest := slices.DeleteFunc(slices.Clone(waiting), func(m xmpplink.Outgoing) bool { return m.Space <= after })
		return rest[:min(len(rest), xmpplink.OutboxPage)], nil
	})
	xmpplink.FinishOutgoing.Handle(&appliance.Router, func(_ context.Context, o xmpplink.Outcome) (struct{}, error) {
		waiting = slices.DeleteFunc(waiting, func(m xmpplink.Outgoing) bool { return m.Space == o.Space })
		return struct{}{}, nil
	})
	o := outbox{store: newConversationStore(content.Env{Core: &appliance}, settings{})}
	must.Succeed(t, o.forwardMessages(t.Context(), nil))
	if len(waiting) != held {
		t.Errorf("%d messages wait, want %d", len(waiting), held)
	}
}
