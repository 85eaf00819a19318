package standby_test

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// The world is small, so that allocations compete for ports, 5-tuples and quotas.
const (
	clientCount, sourcesPerClient = 6, 3
	peerCount                     = 3
	firstPort, portCount          = 50000, 24

	realm              = "example.org"
	firstChannel       = 0x4000
	attrMobilityTicket = stun.AttrType(0x8030)
)

var (
	serverAddress = netip.MustParseAddrPort("198.18.0.100:3478")
	floating      = must.GetOrPanic(hostaddr.ParseFloating(serverAddress.Addr().String()))
	// credentials are two static users, and one user with two shared secrets.
	credentials = [...]struct{ user, secret string }{{"ann", ""}, {"bob", ""}, {"cy", "first secret"}, {"cy", "second secret"}}
)

func getPeer(p int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, 5, byte(1 + p)}), 7000)
}

func getClientAddress(c int) netip.Addr { return netip.AddrFrom4([4]byte{198, 19, byte(c), 1}) }

// rules are the settings that change.
type rules struct {
	removed                                   [len(credentials)]bool
	deniedPeers                               [peerCount]bool
	deniedClients                             [clientCount]bool
	allocations, userAllocations, permissions int
}

var defaultRules = rules{allocations: 100, userAllocations: 20, permissions: 64}

func (r rules) convert() turn.Rules {
	cfg := auth.Config{Realm: realm, NonceSecret: auth.NewSecret("the seed"), Users: []auth.User{{Name: visitorUser, Password: auth.NewSecret(visitorPassword)}}}
	for i, c := range credentials {
		switch {
		case r.removed[i]:
		case c.secret == "":
			cfg.Users = append(cfg.Users, auth.User{Name: c.user, Password: auth.NewSecret(c.user)})
		default:
			cfg.Secrets = append(cfg.Secrets, auth.NewSecret(c.secret))
		}
	}
	var peers, clients []netip.Prefix
	for p, denied := range r.deniedPeers {
		if denied {
			peers = append(peers, netip.PrefixFrom(getPeer(p).Addr(), 32))
		}
	}
	for c, denied := range r.deniedClients {
		if denied {
			clients = append(clients, netip.PrefixFrom(getClientAddress(c), 32))
		}
	}
	return turn.Rules{
		Auth: must.GetOrPanic(auth.New(cfg)), Sources: policy.NewSources(nil, clients), Peers: policy.NewPeers([]netip.Prefix{netip.MustParsePrefix("198.18.5.0/24")}, peers),
		Limits: turn.Limits{Allocations: r.allocations, UserAllocations: r.userAllocations, Permissions: r.permissions, SourceRequests: 1000},
	}
}

// admits reports whether a client's credential and address are allowed.
func (r rules) admits(c *client) bool {
	return !r.removed[c.index%len(credentials)] && !r.deniedClients[c.index]
}

// client is a host with one credential and a few source ports.
type client struct {
	index                    int
	user, username, password string
	nonce                    stun.Nonce
}

func newClient(index int) *client {
	c := credentials[index%len(credentials)]
	if c.secret == "" {
		return &client{index: index, user: c.user, username: c.user, password: c.user}
	}
	issuer := must.GetOrPanic(auth.New(auth.Config{Realm: realm, Secrets: []auth.Secret{auth.NewSecret(c.secret)}}))
	issued := must.GetOrPanic(issuer.Issue(c.user, time.Now().Add(24*time.Hour)))
	return &client{index: index, user: c.user, username: issued.Username, password: issued.Password}
}

func (c *client) getSource(i int) netip.AddrPort {
	return netip.AddrPortFrom(getClientAddress(c.index), uint16(5000+i))
}

// request returns the success response, or nil.
func (c *client) request(m *machine, from netip.AddrPort, method stun.Method, attributes ...stun.Setter) *stun.Message {
	for range 2 {
		all := slices.Concat([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, attributes,
			[]stun.Setter{stun.NewUsername(c.username), stun.NewRealm(realm), c.nonce, stun.NewLongTermIntegrity(c.username, realm, c.password)})
		out := m.exchange(datagram{from, serverAddress, stun.MustBuild(all...).Raw})
		if len(out) == 0 {
			break
		}
		response := &stun.Message{Raw: out[0].payload}
		if must.Succeed(m.sim.t, response.Decode()); response.Type.Class == stun.ClassSuccessResponse {
			return response
		} else if c.nonce.GetFrom(response) != nil {
			break
		}
	}
	return nil
}

// peerAttribute is the XOR-PEER-ADDRESS of a peer's index.
type peerAttribute int

func (p peerAttribute) AddTo(m *stun.Message) error {
	peer := getPeer(int(p))
	return (&stun.XORMappedAddress{IP: peer.Addr().AsSlice(), Port: int(peer.Port())}).AddToAs(m, stun.AttrXORPeerAddress)
}

func makeAttribute(t stun.AttrType, value uint32) stun.Setter {
	return stun.RawAttribute{Type: t, Value: binary.BigEndian.AppendUint32(nil, value)}
}

func formatSendIndication(p int, payload []byte) []byte {
	return stun.MustBuild(stun.NewType(stun.MethodSend, stun.ClassIndication), peerAttribute(p), stun.RawAttribute{Type: stun.AttrData, Value: payload}).Raw
}

func formatChannelData(number uint16, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(number)<<16|uint32(len(payload))), payload...)
}

func parseChannelData(b []byte) (number uint16, payload []byte, ok bool) {
	if len(b) < 4 || b[0]>>6 != 1 {
		return 0, nil, false
	}
	return binary.BigEndian.Uint16(b), b[4:], true
}
