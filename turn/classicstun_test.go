package turn_test

import (
	"bytes"
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/policy"
)

const classicID = "000102030405060708090a0b0c0d0e0f"

var classicClient = netip.MustParseAddrPort("198.18.0.7:5060")

// serveClassic returns a function that sends a datagram, and returns the responses.
func serveClassic(t testing.TB, edit func(*turn.Config)) func(from netip.AddrPort, b []byte) []byte {
	var responses []byte
	w := newWire(func(b []byte, _ netip.AddrPort) { responses = append(responses, b...) })
	serveWire(t, w, edit)
	return func(from netip.AddrPort, b []byte) []byte {
		responses = nil
		w.feed(from, b)
		return responses
	}
}

// C14: clients of RFC 3489 get an answer after a migration.
func TestClassicSTUN(t *testing.T) {
	const mapped, unknown = "0101000c" + classicID + "00010008 000113c4 c6120007", "01110010" + classicID + "00090004 00000414 000a0004"
	decode := func(text string) []byte { return must.Get(hex.DecodeString(strings.ReplaceAll(text, " ", "")))(t) }
	denied := netip.MustParseAddrPort("198.19.0.7:5060")
	off, on := serveClassic(t, nil), serveClassic(t, func(c *turn.Config) {
		c.ClassicSTUN, c.Sources = true, policy.NewSources(nil, []netip.Prefix{netip.PrefixFrom(denied.Addr(), 32)})
	})
	for _, c := range []struct{ name, request, want string }{
		{"plain", "00010000" + classicID, mapped},
		{"CHANGE-REQUEST without flags", "00010008" + classicID + "00030004 00000000", mapped},
		{"CHANGE-REQUEST without a second address", "00010008" + classicID + "00030004 00000006", unknown + "00030003"},
		{"RESPONSE-ADDRESS", "0001000c" + classicID + "00020008 00010035 c6120008", unknown + "00020002"},
		{"truncated", "00010008" + classicID + "00030004", ""},
		{"Allocate", "00030000" + classicID, ""},
	} {
		request := decode(c.request)
		if got := on(classicClient, request); !bytes.Equal(got, decode(c.want)) {
			t.Errorf("%s: response %x, want %s", c.name, got, c.want)
		}
		if off(classicClient, request) != nil || on(denied, request) != nil {
			t.Errorf("%s: answered by default, or for a denied source", c.name)
		}
	}
	for want, ask := range map[bool]func(netip.AddrPort, []byte) []byte{false: off, true: on} {
		response := &stun.Message{Raw: ask(classicClient, build(t, stun.MethodBinding).Raw)}
		if response.Decode() != nil || !response.Contains(stun.AttrXORMappedAddress) || response.Contains(stun.AttrMappedAddress) != want {
			t.Errorf("ClassicSTUN=%t: a current client gets %v", want, response.Attributes)
		}
	}
}

func FuzzClassicSTUN(f *testing.F) {
	f.Add([]byte{0, 3, 0, 4, 0, 0, 0, 6})
	f.Add([]byte{0, 2, 0, 0, 0, 3, 0, 0})
	ask := serveClassic(f, func(c *turn.Config) { c.ClassicSTUN = true })
	f.Fuzz(func(t *testing.T, attributes []byte) {
		request := append([]byte{0, 1, byte(len(attributes) >> 8), byte(len(attributes))}, "a transaction ID"...)
		request = append(request, attributes...)
		response := ask(classicClient, request)
		if response != nil && (len(response) > len(request)+12 || !bytes.Equal(response[4:20], request[4:20])) {
			t.Errorf("response %x to %x", response, request)
		}
	})
}
