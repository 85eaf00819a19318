package turn

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/net/stun"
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
	pause       offloadPause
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

// chooseRealm returns the realm for a request that names none. Of several ORIGIN attributes, the first that
// a realm serves counts.
func (s *Server) chooseRealm(from source, raw []byte) *realm {
	if len(s.realms) == 1 {
		return s.realms[0]
	}
	var byOrigin *realm
	attributes(raw, func(t stun.AttrType, value []byte) {
		if t != attrOrigin || byOrigin != nil {
			return
		}
		origin := string(value)
		_, host, _ := strings.Cut(origin, "://")
		byOrigin = s.findServing(func(who string) bool { return strings.EqualFold(who, origin) || strings.EqualFold(who, host) })
	})
	byAddress := s.findServing(func(who string) bool {
		a, err := netip.ParseAddr(who)
		return strings.EqualFold(who, from.name) || err == nil && (a == from.server.Addr() || a == from.path.Local)
	})
	if byOrigin != nil && (byAddress == nil || byOrigin.index < byAddress.index) {
		return byOrigin
	}
	return cmp.Or(byAddress, s.realms[0])
}

// findServing returns the first additional realm with a matching entry in Serves, or nil.
func (s *Server) findServing(matches func(who string) bool) *realm {
	for _, r := range s.realms[1:] {
		if slices.ContainsFunc(r.Serves, func(who string) bool { return who != "" && matches(who) }) {
			return r
		}
	}
	return nil
}

// limited says whether there is a limit to the user's bytes.
func (u *user) limited() bool { return u.bytes.Rate() > 0 || u.realm.bytes.Rate() > 0 }

// spend says whether n bytes of a user are within all limits.
func (u *user) spend(n float64, now time.Time) bool {
	return u.bytes.Take(n, now) && u.realm.bytes.Take(n, now)
}
