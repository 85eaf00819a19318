package turn_test

import (
	"log/slog"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

func TestConnectionWithoutAllocationIsInBudget(t *testing.T) {
	b := budget.New(16<<20, slog.New(slog.DiscardHandler))
	s := serve(t, func(c *turn.Config) { c.Listeners[0].Listener = b.Wrap(c.Listeners[0].Listener) })
	expectCounted := func(when string, connections int) {
		t.Helper()
		must.WaitFor(t, "the budget "+when, func() bool { return b.Stats().Bytes/budget.ConnCost == connections })
	}
	c := clientOver(t, s, turn.TCP)
	m, _ := c.ask(stun.MethodAllocate, wantUDP, attr(attrMobilityTicket))
	expectCounted("after an allocation", 0)
	move := func() {
		ticket := must.Get(m.Get(attrMobilityTicket))(t)
		c = clientOver(t, s, turn.TCP)
		m, _ = c.ask(stun.MethodRefresh, attr(attrMobilityTicket, ticket...))
	}
	move()
	expectCounted("during a move", 0)
	move()
	expectCounted("after a move has been replaced", 1)
	must.Get(c.conn.Write([]byte{0x40, 0, 0, 0}))(t) // ChannelData completes the move
	expectCounted("after a move", 2)
	c.ask(stun.MethodRefresh, attr(stun.AttrLifetime, 0, 0, 0, 0))
	expectCounted("after the end of the allocation", 3)
}
