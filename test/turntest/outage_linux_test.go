package turntest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
)

// TestOutageOfRestart logs the time from a signal to the first relayed packet, if the next process starts
// as soon as the last one has exited. SOTTO_ALLOCATIONS sets how many allocations with a channel there are.
func TestOutageOfRestart(t *testing.T) {
	count, _ := strconv.Atoi(os.Getenv("SOTTO_ALLOCATIONS"))
	for _, engine := range []string{"tcx", "batch"} {
		t.Run(engine, func(t *testing.T) {
			r := newTopology(t).operate(standaloneRelay, openConfig+"allocations = 30000\nengine = '"+engine+"'\n")
			r.clients.IP("route add local 198.19.0.0/16 dev lo")
			r.router.IP("route add 198.19.0.0/16 via " + clientIP)
			for i := 1; i < count; i++ {
				var conn net.Conn
				r.clients.Do(func() { // an address of its own, because each source has a request limit
					conn, _ = (&net.Dialer{LocalAddr: &net.UDPAddr{IP: net.IPv4(198, 19, byte(1+i/250), byte(1+i%250))}}).Dial("udp", server)
				})
				NewClient(t, conn, fmt.Sprint(i)).Allocate(UDP).Expect(0, stun.MethodChannelBind, Channel(0x4000), peerAt(5001))
			}
			call := r.bindChannel("udp", server, 5000)
			r.awaitSaved()
			for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGKILL, syscall.SIGTERM} {
				start := time.Now()
				_ = r.process.Signal(signal)
				_ = r.process.AwaitExit(t)
				exited := time.Since(start)
				r.process = lab.StartProcess(t, r.server, exec.Command(r.program, append(r.command, "--config", r.file, "--data", r.data)...))
				for err := os.ErrDeadlineExceeded; errors.Is(err, os.ErrDeadlineExceeded); {
					if time.Since(start) > Timeout {
						t.Fatalf("the call has not returned:\n%s", r.log())
					}
					_, _ = call.Conn().Write(call.channelData(0x4000, start.String())) // fails while the port is closed
					_ = call.peer.SetReadDeadline(time.Now().Add(5 * time.Millisecond))
					b := make([]byte, 100)
					for n := 0; string(b[:n]) != start.String(); {
						if n, err = call.peer.Read(b); err != nil {
							break
						}
					}
				}
				outage := time.Since(start)
				r.waitForLog("msg=serving")
				_, replay, _ := strings.Cut(r.log(), "took=")
				t.Logf("%s: exited after %v, relayed after %v, of which the replay took %s", signal, exited, outage, strings.Fields(replay)[0])
				if n := r.readMetric("sotto_turn_records_replayed_total"); n < count {
					t.Errorf("%d of %d allocations were replayed", n, count)
				}
				r.awaitPage("/metrics", 200, fmt.Sprintf("\nsotto_turn_flows %d\n", max(count, 1)))
			}
		})
	}
}
