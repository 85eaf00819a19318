package ws

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveInBudget serves the handler of s with the limits of the HTTPS port.
func serveInBudget(t *testing.T, s *server) (*server, *budget.Budget) {
	log := slog.New(slog.DiscardHandler)
	b, limited := budget.New(budget.ServiceLimit, log), httptest.NewUnstartedServer(http.NotFoundHandler())
	limited.URL = "http://" + limited.Listener.Addr().String()
	go func() { _ = httpserver.Service(b.Wrap(limited.Listener), s.Config.Handler, log)(t.Context()) }()
	return &server{limited, t, s.svc}, b
}

func TestOnlyAJoinedConnectionSendsLargeFramesAndLeavesTheBudget(t *testing.T) {
	entry, cluster := newEntryNode(t, nil)
	for name, s := range map[string]*server{"local": cluster.owner, "proxied": entry} {
		s, b := serveInBudget(t, s)
		p := s.connect()
		ping := func(size int) wire.Reply {
			p.write(`{"id":99,"type":"ping"}` + strings.Repeat(" ", size))
			for {
				if reply := p.read().Reply; reply != nil {
					return reply
				}
			}
		}
		expectTooLarge := func(size int) {
			t.Helper()
			if f, ok := ping(size).(*wire.Failure); !ok || f.Error.Code != wire.TooLarge {
				t.Errorf("%s: the reply to %d bytes is %+v", name, size, f)
			}
		}
		expectTooLarge(maxFrameBytesBeforeJoin)
		if _, refused := p.ask(&wire.Join{Version: wire.Version, Token: "invalid", Name: "Ann"}).(*wire.Failure); !refused || b.Stats().Bytes == 0 {
			t.Errorf("%s: a connection without a credential has left the budget", name)
		}
		expectTooLarge(maxFrameBytesBeforeJoin)

		p.join(cluster.owner.joinToken(cluster.owner.meeting(), "{}"), "Ann")
		must.WaitFor(t, "the release", func() bool { return b.Stats().Bytes == 0 })
		if reply, refused := ping(maxFrameBytesBeforeJoin).(*wire.Failure); refused {
			t.Errorf("%s: %+v after the join", name, reply)
		}
		expectTooLarge(wire.MaxFrameBytes)
		_ = p.conn.CloseNow()
	}
}
