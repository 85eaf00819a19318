package turntest

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
)

func TestUsageIsLogged(t *testing.T) {
	for _, engine := range []string{"tcx", "batch", "off"} {
		t.Run(engine, func(t *testing.T) {
			r := newTopology(t).operate("sotto-turn serve --admin", openConfig+"engine = '"+engine+"'\n")
			expectLine := func(c *Client, user, rest string) {
				t.Helper()
				r.waitForLog(`level=INFO msg="TURN allocation ended" for=turn id=a_\w+ realm=sotto user=` + user +
					` client=` + c.Conn().LocalAddr().String() + ` over=\w+ relayed=` + c.Relayed.String() + ` seconds=\d+ ` + rest + "\n")
			}
			c := r.bindChannel("udp", server, 5000)
			packets := 0
			must.WaitFor(t, "packets in the kernel", func() bool {
				c.exchange("ten bytes.")
				packets++
				return packets >= 20 && (engine != "tcx" || r.readMetric(relayedInKernel) >= 10)
			})
			c.SendOnChannel(0x4000, "up")
			c.expectAtPeer("up")
			c.Expect(0, stun.MethodRefresh, release)
			expectLine(c.Client, "ann", fmt.Sprintf(`up_bytes=%d up_packets=%d down_bytes=%d down_packets=%d reason="released by the client"`, 10*packets+2, packets+1, 10*packets, packets))

			const idle = "up_bytes=0 up_packets=0 down_bytes=0 down_packets=0 "
			hostile := r.dial("tcp", server, "eve\nmsg=forged").Allocate(UDP)
			must.Succeed(t, hostile.Conn().Close())
			expectLine(hostile, `"eve\\nmsg=forged"`, idle+`reason="connection closed"`)

			ended := r.dial("udp", server, "bob").Allocate(UDP)
			r.expectOutput("ctl turn end "+regexp.MustCompile(`a_\w+`).FindString(r.expectOutput("ctl turn list", 0)), 0)
			expectLine(ended, "bob", idle+`reason="ended by the operator"`)

			last := r.bindChannel("tcp", server, 5001)
			last.exchange("last")
			must.Succeed(t, r.process.Stop())
			expectLine(last.Client, "ann", `up_bytes=4 up_packets=1 down_bytes=4 down_packets=1 reason="server stopped"`)
			if n := strings.Count(r.log(), "TURN allocation ended"); n != 4 {
				t.Errorf("%d lines for 4 allocations:\n%s", n, r.log())
			}
		})
	}
}

func TestUsageNamesNoParticipant(t *testing.T) {
	r := newTopology(t).operate("sotto-edge serve", openConfig)
	var meeting struct{ Room string }
	must.Succeed(t, json.Unmarshal([]byte(r.expectOutput("ctl --json conferences open", 0)), &meeting))
	var issued struct{ Token string }
	must.Succeed(t, json.Unmarshal([]byte(r.expectOutput("ctl --json tokens join "+meeting.Room, 0)), &issued))
	c := r.dial("udp", server, "")
	c.Username, c.Password, _ = auth.Halves(issued.Token)
	c.Allocate(UDP).Expect(0, stun.MethodRefresh, release)
	r.waitForLog(`msg="TURN allocation ended" for=turn id=a_\w+ realm=sotto participant=true over=udp relayed=`)
	if strings.Contains(r.log(), clientIP) {
		t.Errorf("the log has a participant's address:\n%s", r.log())
	}
}
