package turn_test

import (
	"bytes"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// A4: time stands still, so no budget refills between the flood and the client's requests.
func TestForgedRequestsDoNotBlockNewAllocations(t *testing.T) {
	for kind, forgeNonce := range map[string]func(own stun.Nonce) stun.Nonce{
		"no credentials":           func(stun.Nonce) stun.Nonce { return nil },
		"made-up nonce":            func(stun.Nonce) stun.Nonce { return stun.NewNonce("x") },
		"made-up redirect":         func(stun.Nonce) stun.Nonce { return stun.NewNonce("x.r") },
		"nonce of another address": func(own stun.Nonce) stun.Nonce { return own },
	} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := startFloodedServer(t)
				forged := []stun.Setter{wantUDP}
				if nonce := forgeNonce(f.fetchNonce(netip.MustParseAddrPort("198.18.0.1:1"))); nonce != nil {
					forged = signRequest(nonce, "wrong")
				}
				for i := range 250 {
					from := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 19, 0, byte(i)}), 1)
					f.ask(from, stun.MethodAllocate, forged...)
					f.ask(from, stun.MethodBinding)
				}
				if guesses := f.Stats().Auth.WrongPassword; guesses > floodedTotal {
					t.Errorf("%d passwords were verified, want at most %d", guesses, floodedTotal)
				}
				// The request is authenticated, but opens no socket, which the bubble could not wait for.
				client := netip.MustParseAddrPort("198.18.0.2:1")
				if f.ask(client, stun.MethodAllocate, signRequest(f.fetchNonce(client), password)...) == nil || f.Stats().Auth.Authenticated != 1 {
					t.Errorf("the valid request was not served: %+v", f.Stats().Dropped)
				}
			})
		})
	}
}

func TestGuessesFromManyAddressesShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFloodedServer(t)
		for i := range 250 {
			from := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 19, 0, byte(i)}), 1)
			f.ask(from, stun.MethodAllocate, signRequest(f.fetchNonce(from), "wrong")...)
		}
		if guesses := f.Stats().Auth.WrongPassword; guesses != floodedTotal {
			t.Errorf("%d passwords were verified, want %d", guesses, floodedTotal)
		}
	})
}

const floodedTotal = 30

// floodedServer is a server in memory whose shared budgets hold floodedTotal requests.
type floodedServer struct {
	*turn.Server
	t        *testing.T
	wire     *wire
	response []byte
}

func startFloodedServer(t *testing.T) *floodedServer {
	f := &floodedServer{t: t}
	f.wire = newWire(func(b []byte, _ netip.AddrPort) { f.response = bytes.Clone(b) })
	f.Server = serveWire(t, f.wire, func(c *turn.Config) { c.Limits = turn.Limits{SourceRequests: 1, Requests: floodedTotal} })
	return f
}

// ask returns the response to a request, or nil if it was dropped.
func (f *floodedServer) ask(from netip.AddrPort, method stun.Method, setters ...stun.Setter) []byte {
	f.response = nil
	f.wire.feed(from, build(f.t, method, setters...).Raw)
	return f.response
}

func (f *floodedServer) fetchNonce(from netip.AddrPort) (nonce stun.Nonce) {
	f.t.Helper()
	challenge := &stun.Message{Raw: f.ask(from, stun.MethodAllocate)}
	if challenge.Raw == nil {
		f.t.Fatalf("%s got no challenge", from)
	}
	must.Succeed(f.t, challenge.Decode(), nonce.GetFrom(challenge))
	return nonce
}

// signRequest returns the attributes of an Allocate request that lacks REQUESTED-TRANSPORT.
func signRequest(nonce stun.Nonce, password string) []stun.Setter {
	return []stun.Setter{stun.NewUsername(name), stun.NewRealm(realm), nonce, stun.NewLongTermIntegrity(name, realm, password)}
}
