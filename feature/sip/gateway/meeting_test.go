package gateway

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/bridge"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestJoinIsRetriedWhileTheServerIsUnavailable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		link := must.Get(phonelink.New(phonelink.Config{
			URL: "https://sotto.test", Token: "token",
			Dial: func(context.Context, string, string) (net.Conn, error) {
				dials.Add(1)
				return nil, net.ErrClosed
			},
		}))(t)
		a := &attendance{call: &call{g: &Gateway{cfg: Config{Link: link}}}}
		cfg := client.Config{Name: "Caller"}
		bridge.Prepare(&cfg)
		_, err := a.openSession(t.Context(), phonelink.Ticket{Room: "r_1", Token: "ticket"}, cfg)
		if phonelink.ReasonOf(err) != phonelink.Unavailable || dials.Load() != joinAttempts {
			t.Errorf("%d attempts: %v", dials.Load(), err)
		}
	})
}
