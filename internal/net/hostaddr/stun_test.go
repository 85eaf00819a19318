package hostaddr

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The server answers the first request with another transaction ID, so only a retransmission succeeds.
func TestAddressFromSTUN(t *testing.T) {
	for mapped, want := range map[string]string{"203.0.113.7:9": "[203.0.113.7:0] false", "127.0.0.1:9": "[] true"} {
		server := must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(t)
		t.Cleanup(func() { _ = server.Close() })
		go func() {
			buf := make([]byte, 1500)
			for i, addr := range []string{"203.0.113.66:9", mapped} {
				var request stun.Message
				n, from, err := server.ReadFrom(buf)
				if err != nil || request.Parse(buf[:n]) != nil {
					return
				}
				if i == 0 {
					request.Tx[0]++
				}
				response := stun.Append(nil, stun.BindingSuccess, request.Tx)
				response.XORMappedAddress(netip.MustParseAddrPort(addr))
				_, _ = server.WriteTo(response.End(nil, false), from)
			}
		}()
		public := TrackPublic([]string{"stun:" + server.LocalAddr().String()}, slog.New(slog.DiscardHandler))
		public.Close()
		if got := fmt.Sprint(public.ListForMedia(), public.AwaitsSTUN()); got != want {
			t.Errorf("mapped to %s: got %s, want %s", mapped, got, want)
		}
	}
}

func TestSTUNEntries(t *testing.T) {
	for entry, want := range map[string]string{"stun:a.test": "a.test:3478", "stun:a.test:9": "a.test:9", "stun:443": "", "stun": ""} {
		if got, ok := ParseSTUNEntry(entry); got != want || ok != (len(ListHosts([]string{entry})) == 0) {
			t.Errorf("%s: got %q, want %q", entry, got, want)
		}
	}
}
