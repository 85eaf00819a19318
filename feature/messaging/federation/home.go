package federation

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/version"
)

// spacePath matches the operations on a space that are open to guests. Its groups are the ID and
// the collection.
var spacePath = lazyregexp.New(`^/spaces/([0-9a-f-]{36})(?:/(title|settings|members|messages|changes|history|files|calls|whiteboards)(?:/[0-9a-z]+)*)?$`)

// handler serves the requests of peers.
type handler struct {
	*Service
	server  *api.Server
	members spaces.Members
}

// Handler returns the handler of BasePath. It passes the requests of guests to the server.
func (s *Service) Handler(server *api.Server, members spaces.Members) http.Handler {
	return handler{s, server, members}
}

// ServeHTTP implements http.Handler.
func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if err := h.serve(w, r); err != nil {
		h.server.WriteError(w, err)
	}
}

func (h handler) serve(w http.ResponseWriter, r *http.Request) error {
	path := strings.TrimPrefix(r.URL.EscapedPath(), BasePath)
	route := r.Method + " " + path
	if route == "GET /key" {
		writeJSON(w, keyDocument{h.cfg.Domain, h.cfg.Key.Public().(ed25519.PublicKey)})
		return nil
	}
	p, err := h.authenticate(r)
	switch {
	case err != nil:
		h.unauthenticated.Add(1)
		h.cfg.Log.Debug("federation authentication failed", "cause", err)
		return wire.Errorf(wire.CodeUnauthorized, "not authenticated as a peer; check kms.peers, kms.peer_roots_file and the clocks of both installations")
	case !p.limiter.Allow():
		return wire.Errorf(wire.CodeRateLimited, "too many requests; the limit for an installation is %d per second", requestsPerSecond)
	}
	version.Report(w.Header())
	if err := p.checkVersion(r.Header); err != nil {
		return err
	}
	if p.down.Swap(false) {
		signal(p.heard)
	}
	switch {
	case route == "POST /memberships":
		return h.serveMemberships(w, r, p)
	case route == "POST /events":
		err = h.serveEvents(w, r, p)
	case route == "POST /accounts":
		return h.serveAccounts(w, r, p)
	case route == "POST /admission":
		var in admission
		if err = readJSON(w, r, &in); err == nil {
			err = h.decideAdmission(r.Context(), p, in)
		}
	case route == "GET /spaces" || spacePath().MatchString(path):
		return h.serveGuest(w, r, p, path)
	default:
		return wire.Errorf(wire.CodeNotFound, "no such federation operation")
	}
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}

func (h handler) authenticate(r *http.Request) (*peer, error) {
	c, err := parseCredentials(r.Header.Get("Authorization"), time.Now())
	if err != nil {
		return nil, err
	}
	p := h.peers[c.from]
	if p == nil {
		return nil, errors.New("the domain is not a peer")
	}
	if err := p.verify(r.Context(), c); err != nil {
		return nil, err
	}
	budget.Release(r.Context())
	return p, nil
}

func (h handler) serveEvents(w http.ResponseWriter, r *http.Request, p *peer) error {
	var b batch
	if err := readJSON(w, r, &b); err != nil {
		return err
	}
	if b.AccountsChanged {
		signal(p.accountsChanged)
	}
	if err := h.receiveBatch(r.Context(), p, b); err != nil || len(b.Typing) == 0 {
		return err
	}
	allowed := h.checkPolicy(r.Context(), p) == nil
	for _, e := range b.Typing {
		if !allowed || !isAccountOf(e.Account, p.domain) || h.members.AnnounceTyping(r.Context(), e.Account, e.Space, e.Thread) != nil {
			h.refusedEvents.Add(1)
		}
	}
	return nil
}

// serveGuest runs an operation as an account of the peer, which has no roles and no groups here.
func (h handler) serveGuest(w http.ResponseWriter, r *http.Request, p *peer, path string) error {
	account := r.Header.Get(accountHeader)
	if !isAccountOf(account, p.domain) {
		return wire.Errorf(wire.CodeForbidden, "%s can speak only for its own accounts", p.domain)
	}
	if err := h.checkPolicy(r.Context(), p); err != nil {
		return err
	}
	r = r.Clone(r.Context())
	r.URL.Path, r.URL.RawPath = wire.BasePath+path, ""
	h.server.ServeAs(w, r, api.Caller{Account: account, ViaPeer: true, Claims: token.Claims{Subject: strings.TrimSuffix(account, "@"+p.domain), Domain: p.domain}})
	return nil
}

func readJSON(w http.ResponseWriter, r *http.Request, into any) error {
	if json.NewDecoder(http.MaxBytesReader(w, r.Body, maxDocumentBytes)).Decode(into) != nil {
		return wire.Errorf(wire.CodeBadRequest, "the body must be a JSON object of at most %d bytes", maxDocumentBytes)
	}
	return nil
}

func writeJSON(w http.ResponseWriter, document any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(document) // the client may have disconnected
}
