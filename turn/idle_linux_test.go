package turn_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/relay"
)

// An allocation over UDP keeps no goroutine, and its client can allocate again after End.
func TestIdleAllocationKeepsNoGoroutine(t *testing.T) {
	batch := must.Get(relay.NewBatch(relay.BatchConfig{}))(t)
	t.Cleanup(func() { _ = batch.Close() })
	s := serve(t, func(cfg *turn.Config) { cfg.Offloader, cfg.ListenPeers = batch, batch.ListenPeers })
	c, far, buffer := dial(t, s.udp, name), echo(t, loopback4), make([]byte, 1<<20)
	for round := range 3 {
		c.allocate()
		if _, code := c.ask(stun.MethodCreatePermission, peer(far)); code != 0 {
			t.Fatalf("round %d: CreatePermission: %d", round, code)
		}
		send := stun.MustBuild(stun.TransactionID, stun.NewType(stun.MethodSend, stun.ClassIndication), peer(far), attr(stun.AttrData, 7))
		must.Get(c.conn.Write(send.Raw))(t)
		_ = c.conn.SetReadDeadline(time.Now().Add(30 * time.Second))
		data := stun.Message{Raw: buffer[:must.Get(c.conn.Read(buffer))(t)]}
		must.Succeed(t, data.Decode())
		if got, _ := data.Get(stun.AttrData); string(got) != "\x07" {
			t.Fatalf("round %d: got %s", round, &data)
		}
		if round == 0 {
			must.WaitFor(t, "the reader to exit", func() bool {
				return !strings.Contains(string(buffer[:runtime.Stack(buffer, true)]), "packetConnHandler")
			})
		}
		_ = s.End(s.Allocations()[0].ID)
		if _, code := c.ask(stun.MethodRefresh); code != 437 || len(s.Allocations()) > 0 {
			t.Fatalf("round %d: Refresh after End: %d", round, code)
		}
	}
}
