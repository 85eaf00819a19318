package audiotransport

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// formatOffer returns an offer without candidates, so that nothing is sent.
func formatOffer(ufrag string, slot int) string {
	return strings.NewReplacer("a=candidate", "a=unused", "first", ufrag, "ssrc:7", fmt.Sprint("ssrc:", slot)).Replace(testOffer)
}

func openEndpoint(t *testing.T, p *Pool) *Endpoint {
	e := p.Open("meeting", Config{OnState: func(wire.MediaState) {}, OnPath: func(netip.AddrPort) {}})
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func TestOffersDecideWhoShares(t *testing.T) {
	var p Pool
	first, pending, separate := openEndpoint(t, &p), openEndpoint(t, &p), openEndpoint(t, &p)
	must.Get(first.Answer(formatOffer("shared", 1)))(t)
	must.Get(separate.Answer(formatOffer("other", 2)))(t)
	shared := first.transport.Load()
	must.Succeed(t, first.Close())
	must.Get(pending.Answer(formatOffer("shared", 3)))(t)
	if pending.transport.Load() != shared || separate.transport.Load() == shared || pending.sender.ssrc == first.sender.ssrc {
		t.Error("want one transport for equal credentials, and a new SSRC on it")
	}
	must.Succeed(t, pending.Close(), separate.Close())
	if !shared.hasFailed() || len(p.current) > 0 || openEndpoint(t, &p).TransportKey() == first.TransportKey() {
		t.Error("the transport or its key has outlived the last endpoint")
	}
}

func TestKeyChangesBeforeSSRCsRunOut(t *testing.T) {
	var p Pool
	first := openEndpoint(t, &p)
	for slot := range maxSSRCs {
		must.Get(first.Answer(formatOffer("shared", slot)))(t)
	}
	if _, err := first.Answer(formatOffer("shared", maxSSRCs)); !errors.Is(err, errExhausted) {
		t.Errorf("one slot too many: %v", err)
	}
	keys := map[string]int{}
	for range maxBundleEndpoints + 1 {
		keys[openEndpoint(t, &p).TransportKey()]++
	}
	if keys[first.TransportKey()] > 0 || len(keys) != 2 {
		t.Errorf("endpoints by key: %v", keys)
	}
}
