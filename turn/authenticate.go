package turn

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
)

// challenge asks for credentials (RFC 8489 §9.2.4). It has only the required attributes, because any
// source gets one and it is longer than the request.
func (s *Server) challenge(m *stun.Message, code int, of *realm, client netip.Addr) []byte {
	nonces := of.nonces.Load()
	a := newMessage(stun.NewType(m.Type.Method(), stun.ClassError), m.Tx).bareError(code)
	a = a.add(stun.AttrRealm, []byte(of.name)).add(stun.AttrNonce, []byte(nonces.New(client, time.Now())))
	return a.add(attrPasswordAlgorithms, listAlgorithms(nonces))
}

// algorithms is the value of PASSWORD-ALGORITHMS, the better one first (RFC 8489 §14.11).
var algorithms = []byte{0, byte(auth.SHA256), 0, 0, 0, byte(auth.MD5), 0, 0}

// listAlgorithms returns the realm's PASSWORD-ALGORITHMS. The challenge precedes the user name, so one
// user with only an MD5 key limits the whole realm to MD5.
func listAlgorithms(nonces *auth.Nonces) []byte {
	if nonces.RequiresMD5() {
		return algorithms[4:]
	}
	return algorithms
}

// selectRequestRealm returns the realm that a request names, or else the one that serves its client.
func (s *Server) selectRequestRealm(m *stun.Message, raw []byte, from source) *realm {
	name, _ := m.Attr(stun.AttrRealm)
	if named := s.findRealm(string(name)); named != nil {
		return named
	}
	return s.chooseRealm(from, raw)
}

// nonceKind says what a request's nonce shows before its credentials are verified.
type nonceKind int

const (
	invalidNonce nonceKind = iota // the request gets an error response, whatever its credentials
	foreignNonce                  // of a redirect or of another address, so the source may be forged
	ownNonce                      // issued to the request's source address
)

// classifyNonce returns invalidNonce only if authenticate would verify no credentials.
func (s *Server) classifyNonce(m *stun.Message, raw []byte, from source) nonceKind {
	value, _ := m.Attr(stun.AttrNonce)
	if m.Type.Method() == stun.MethodBinding || !hasIntegrity(m) {
		return invalidNonce
	}
	switch nonce, nonces := string(value), s.selectRequestRealm(m, raw, from).nonces.Load(); {
	case auth.IsRedirectNonce(nonce):
		return foreignNonce
	case !nonces.Fresh(nonce, time.Now()):
		return invalidNonce
	case nonces.IsIssuedTo(nonce, from.client.Addr()):
		return ownNonce
	}
	return foreignNonce
}

// authenticate checks a request's long-term credentials (RFC 8489 §9.2.4). If they fail, it returns the error response.
func (s *Server) authenticate(m *stun.Message, raw []byte, from source, held *allocation) (*request, []byte) {
	of := s.selectRequestRealm(m, raw, from)
	if !hasIntegrity(m) {
		s.counters.unauthenticated.Add(1)
		return nil, s.challenge(m, codeUnauthorized, of, from.client.Addr())
	}
	plain := newMessage(stun.NewType(m.Type.Method(), stun.ClassError), m.Tx)
	user, named := m.Username()
	hash, hashed := m.Attr(attrUserHash)
	nonce, hasNonce := m.Attr(stun.AttrNonce)
	nonces := of.nonces.Load()
	algorithm, agreed := passwordAlgorithm(m, listAlgorithms(nonces))
	complete := (named || hashed) && hasAny(m, stun.AttrRealm) && hasNonce
	now, redirected := time.Now(), auth.IsRedirectNonce(string(nonce))
	// The client echoes the algorithms that came with its nonce, perhaps before a reload or from another server.
	if complete && (redirected && !agreed || !redirected && !nonces.Fresh(string(nonce), now)) {
		s.counters.staleNonces.Add(1)
		return nil, s.challenge(m, codeStaleNonce, of, from.client.Addr())
	}
	if !complete || !agreed {
		s.counters.badCredentials.Add(1)
		s.refusals.record(&from, refusal{reason: reasonIncomplete, realm: of.name, user: string(user)})
		return nil, plain.bareError(codeBadRequest)
	}
	username := string(user)
	if !named && len(hash) == 32 {
		username, _ = of.Auth.ByHash([32]byte(hash))
	}
	candidates, err := of.Auth.Candidates(nil, username, algorithm, now, held != nil || s.isMoving(m))
	switch {
	case errors.Is(err, auth.ErrExpired):
		s.counters.expired.Add(1)
		s.refusals.record(&from, refusal{reason: reasonExpired, realm: of.name, user: username})
		return nil, s.challenge(m, codeUnauthorized, of, from.client.Addr())
	case err != nil:
		s.counters.unknownUsers.Add(1)
		s.refusals.record(&from, refusal{reason: reasonUnknownUser, realm: of.name, user: username})
		return nil, s.challenge(m, codeUnauthorized, of, from.client.Addr())
	}
	for _, c := range candidates {
		integrity, ok := c.Key.Opens(m, raw)
		if !ok {
			continue
		}
		if redirected && !c.Key.AcceptsRedirectNonce(string(nonce), now) {
			s.counters.staleNonces.Add(1)
			return nil, s.challenge(m, codeStaleNonce, of, from.client.Addr())
		}
		s.counters.authenticated.Add(1)
		of.Auth.RecordUse(c.Fingerprint, now)
		return &request{
			source: from, tx: m.Tx, method: m.Type.Method(), realm: of, user: c.User, credential: c.Fingerprint, mediaOnly: c.MediaOnly, meeting: c.Meeting,
			key: c.Key, integrity: integrity, fingerprint: m.HasFingerprint(),
		}, nil
	}
	s.counters.wrongPasswords.Add(1)
	s.refusals.record(&from, refusal{reason: reasonWrongPassword, realm: of.name, user: username})
	return nil, s.challenge(m, codeUnauthorized, of, from.client.Addr())
}

// isMoving reports whether a request is a Refresh with the mobility ticket of an allocation (RFC 8016 §3.2.2).
func (s *Server) isMoving(m *stun.Message) bool {
	ticket, ok := m.Attr(attrMobilityTicket)
	return ok && m.Type.Method() == methodRefresh && s.table.findByTicket(string(ticket)) != nil
}

// passwordAlgorithm returns the client's algorithm, and whether it echoed the server's list (RFC 8489 §9.2.4).
func passwordAlgorithm(m *stun.Message, offered []byte) (auth.Algorithm, bool) {
	one, chosen := m.Attr(attrPasswordAlgorithm)
	all, seen := m.Attr(attrPasswordAlgorithms)
	if !chosen && !seen {
		return auth.MD5, true
	}
	if !chosen || !seen || !slices.Equal(all, offered) || len(one) != 4 || binary.BigEndian.Uint16(one[2:]) != 0 {
		return 0, false
	}
	a := auth.Algorithm(binary.BigEndian.Uint16(one))
	return a, a == auth.MD5 || a == auth.SHA256
}
