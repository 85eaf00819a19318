package kms_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// startBudgetedRelay returns the URL of a relay whose clients are in a budget.
func startBudgetedRelay(t *testing.T, dial relay.Dial) (string, *budget.Budget) {
	r, b := relay.New(relay.Config{}), budget.New(128<<20, slog.New(slog.DiscardHandler))
	r.Beside("example.org", dial)
	web := httptest.NewUnstartedServer(r)
	web.Listener = b.Wrap(web.Listener)
	web.Config = &http.Server{Handler: r, ConnContext: func(ctx context.Context, c net.Conn) context.Context {
		return budget.NewContext(ctx, &budget.Request{Conn: budget.Find(c)})
	}}
	web.Start()
	t.Cleanup(web.Close)
	t.Cleanup(r.Close)
	return "ws" + strings.TrimPrefix(web.URL, "http") + "/kms/example.org", b
}

func TestAuthenticatedChannelsLeaveTheBudget(t *testing.T) {
	const perAccount = 64
	l := newLab(t, kms.Config{})
	url, b := startBudgetedRelay(t, func(ctx context.Context) (link.Conn, error) { return l.dial(ctx) })
	connect := func(user string) {
		must.Succeed(t, l.client(newUser(t, user), over(url, func([]byte) {})).Ping(t.Context()))
	}
	for range perAccount {
		connect("u_alice")
	}
	connect("u_bob")
	if held := b.Stats().Bytes; held != 0 {
		t.Errorf("%d bytes are in the budget", held)
	}
	if connect("u_alice"); b.Stats().Bytes < budget.ConnCost {
		t.Error("one account has any number of channels outside the budget")
	}
}

// releasedService is a KMS of version 1.2.0, which takes the relay's request for a plain identify frame.
type releasedService struct{ link.Conn }

func (s releasedService) Send(ctx context.Context, frame []byte) error {
	if channel.KindOf(frame) == channel.KindIdentify {
		frame = channel.Identify()
	}
	return s.Conn.Send(ctx, frame)
}

func TestChannelOfReleasedServiceStaysInTheBudget(t *testing.T) {
	l := newLab(t, kms.Config{})
	url, b := startBudgetedRelay(t, func(ctx context.Context) (link.Conn, error) {
		c, err := l.dial(ctx)
		return releasedService{c}, err
	})
	must.Succeed(t, l.client(newUser(t, "u_alice"), over(url, func([]byte) {})).Ping(t.Context()))
	if held := b.Stats().Bytes; held < budget.ConnCost {
		t.Errorf("%d bytes are in the budget", held)
	}
}
