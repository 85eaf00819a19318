package turn

import (
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Realm is a world of users of its own: other credentials, other peers, quotas that the others do not feel.
type Realm struct {
	Auth  *auth.Authority // its name is that of the realm
	Peers *policy.Peers
	// Serves says who is asked for credentials of this realm: clients that reach the server at one of these addresses, by one of
	// these TLS server names, or from pages of one of these origins (draft-johnston-tram-stun-origin). Whoever names the realm in
	// a request is asked for them, too.
	Serves []string
	// Allocations, UserAllocations, UserBytes, RealmBytes and Permissions count, with the defaults of Limits, none for Allocations.
	Limits Limits
}

// realm is a Realm at work.
type realm struct {
	Auth   *auth.Authority
	Serves []string
	rules  atomic.Pointer[Realm] // for Peers and Limits; changed under Server.control

	name        string
	index       int
	nonces      atomic.Pointer[auth.Nonces]
	bytes       *policy.Bucket
	allocations int              // under the table's lock
	from        ratelimit.Shares // of them; the same
}

func newRealm(r Realm, index int) *realm {
	rate := max(0, r.Limits.RealmBytes)
	out := &realm{Auth: r.Auth, Serves: r.Serves, name: r.Auth.Realm(), index: index, bytes: policy.NewBucket(rate, rate)}
	out.rules.Store(&r)
	out.nonces.Store(r.Auth.NewNonces())
	return out
}

// replaceRules applies the credentials, the peer policy and the limits of a realm with the same name.
func (r *realm) replaceRules(next Realm) {
	_ = r.Auth.Replace(next.Auth) // fails only for another name
	r.nonces.Store(r.Auth.NewNonces())
	next.Peers.ShareMachine(r.getPeers())
	r.rules.Store(&next)
	rate := max(0, next.Limits.RealmBytes)
	r.bytes.SetRate(rate, rate)
}

func (r *realm) getPeers() *policy.Peers { return r.rules.Load().Peers }

func (r *realm) getLimits() *Limits { return &r.rules.Load().Limits }

// id returns a name for a user that is unique among all realms.
func (r *realm) id(user string) string { return strconv.Itoa(r.index) + ":" + user }

// findRealm returns the realm with a name, or nil.
func (s *Server) findRealm(name string) *realm {
	for _, r := range s.realms {
		if r.name == name {
			return r
		}
	}
	return nil
}

// chooseRealm returns the realm for a request that names none.
func (s *Server) chooseRealm(from source, origin string) *realm {
	if len(s.realms) == 1 {
		return s.realms[0]
	}
	_, host, _ := strings.Cut(origin, "://")
	for _, r := range s.realms[1:] {
		for _, who := range r.Serves {
			switch {
			case who == "":
			case strings.EqualFold(who, from.name), origin != "" && (strings.EqualFold(who, origin) || strings.EqualFold(who, host)):
				return r
			default:
				if a, err := netip.ParseAddr(who); err == nil && (a == from.server.Addr() || a == from.path.Local) {
					return r
				}
			}
		}
	}
	return s.realms[0]
}

// limited says whether there is a limit to the user's bytes.
func (u *user) limited() bool { return u.bytes.Rate() > 0 || u.realm.bytes.Rate() > 0 }

// spend says whether n bytes of a user are within all limits.
func (u *user) spend(n float64, now time.Time) bool {
	return u.bytes.Take(n, now) && u.realm.bytes.Take(n, now)
}

// spent takes n bytes that have been relayed already, and says whether they were within all limits.
func (u *user) spent(n float64, now time.Time) bool {
	mine := u.bytes.Spend(n, now)
	return u.realm.bytes.Spend(n, now) && mine
}
