package join

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Kind says what the members of a cluster are. Each kind has a link protocol of its own for admission, which
// is one JSON request and one response, so a token of one kind admits no node of the other.
type Kind int

// The kinds of clusters.
const (
	Appliances Kind = iota
	Relays
)

// kinds has each kind's protocol, and the commands that its errors quote.
var kinds = [...]struct{ protocol, issueToken, invite, remove, other string }{
	Appliances: {"join", "sotto ctl cluster token", "sotto setup invite", "sotto ctl node remove", "relays, which only sotto-turn can join"},
	Relays:     {"relay-join", "sotto-turn setup invite", "sotto-turn setup invite", "sotto-turn ctl turn remove-relay", "appliances, which a relay cannot join"},
}

const (
	maxRequestSize = 4096
	requestTimeout = 5 * time.Second
	redeemTimeout  = 20 * time.Second
)

// ErrKeyUsed reports that a candidate needs a new key. Its text is part of the protocol.
var ErrKeyUsed = errors.New("the key was used before")

// Candidate describes a node that wants to join.
type Candidate struct {
	Name        node.ID        `json:"name"`
	Key         pki.KeyID      `json:"key"`
	Addr        netip.AddrPort `json:"addr"`
	WitnessOnly bool           `json:"witnessOnly,omitempty"`
	Database    string         `json:"database,omitempty"` // identifies its database
	Kind        Kind           `json:"-"`
}

// Admission is what a new member receives. It holds secrets.
type Admission struct {
	Authority []byte            `json:"authority"` // for pki.ParseAuthority
	Roster    roster.State      `json:"roster"`
	Secrets   map[string]string `json:"secrets"`
}

type request struct {
	Candidate
	Secret []byte `json:"secret"`
}

// envelope holds a request to join, or one to check.
type envelope struct {
	request
	Check *request `json:"check,omitempty"`
}

type response struct {
	Error     string     `json:"error,omitempty"`
	Admission *Admission `json:"admission,omitempty"`
}

// Redeem asks the issuer of a token to admit a node.
func Redeem(ctx context.Context, t Token, c Candidate) (Admission, error) {
	admission, err := askIssuer(ctx, t, c.Kind, envelope{request: request{c, t.secret[:]}})
	if err != nil {
		return Admission{}, err
	} else if admission == nil {
		return Admission{}, errors.New("the node that issued the token sent no admission")
	}
	return *admission, admission.Roster.Validate()
}

// Check returns the error that [Redeem] would return for the token or the candidate's name, and spends
// nothing.
func Check(ctx context.Context, t Token, c Candidate) error {
	_, err := askIssuer(ctx, t, c.Kind, envelope{Check: &request{c, t.secret[:]}})
	return err
}

func askIssuer(ctx context.Context, t Token, kind Kind, e envelope) (*Admission, error) {
	ctx, cancel := context.WithTimeout(ctx, redeemTimeout)
	defer cancel()
	conn, err := link.DialPinned(ctx, t.Addr.String(), t.Pin, kinds[kind].protocol)
	if refusal, ok := errors.AsType[*link.Refusal](err); ok && refusal.Reason == link.BadCertificate { // the protocol is not open to strangers
		return nil, errors.New("the token is for a cluster of " + kinds[kind].other)
	} else if err != nil {
		return nil, fmt.Errorf("cannot use the node that issued the token, which must be running and reachable over TCP: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.NetConn().Close() })()
	var r response
	if err = json.NewEncoder(conn).Encode(e); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, 2*roster.MaxEncodedSize)).Decode(&r)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("no answer from node %s: %w", conn.Peer(), err)
	case r.Error == ErrKeyUsed.Error():
		return nil, ErrKeyUsed
	case r.Error != "":
		return nil, fmt.Errorf("node %s refused: %s", conn.Peer(), r.Error)
	}
	return r.Admission, nil
}

// Config configures a Server.
type Config struct {
	Kind      Kind
	Dir       string // the cluster directory, which holds the tokens
	Authority *pki.Authority
	Members   *gossip.Members
	Roster    func() roster.State
	// Database identifies this node's database; "" if it is unknown. Nil: it has none.
	Database func() string
	// Secrets returns the secrets that a candidate needs, by name.
	Secrets func(Candidate) (map[string]string, error)
	// Grants returns the store of the tokens that have a lineage, or nil on a witness-only node. It may be nil.
	Grants func() grant.Authority
	// Expect, if not nil, is told of a candidate that has passed [Check], before the candidate learns that.
	Expect func(ctx context.Context, c Candidate, source netip.Addr)
	// Observe, if not nil, is told the outcome of each well-formed request, except for a check that passes.
	Observe func(c Candidate, remote string, err error)
	Log     *slog.Logger
}

// Stats counts join requests.
type Stats struct {
	Admitted     uint64 `metric:"admitted_total" help:"Nodes that this node admitted to the cluster."`
	RefusedToken uint64 `metric:"refused_token_total" help:"Join requests with an unknown, used or expired token."`
	Refused      uint64 `metric:"refused_total" help:"Join requests with a valid token that were refused, such as for a duplicate name or a different database."`
	Malformed    uint64 `metric:"malformed_total" help:"Join requests that were malformed, incomplete or too many."`
}

// Server admits nodes.
type Server struct {
	cfg     Config
	waiting waitingList
	logRate *rate.Limiter

	mu    sync.Mutex
	stats Stats
}

// NewServer returns a server.
func NewServer(cfg Config) *Server {
	if cfg.Database == nil {
		cfg.Database = func() string { return "" }
	}
	if cfg.Grants == nil {
		cfg.Grants = func() grant.Authority { return nil }
	}
	if cfg.Observe == nil {
		cfg.Observe = func(Candidate, string, error) {}
	}
	return &Server{cfg: cfg, logRate: rate.NewLimiter(rate.Every(10*time.Second), 10)}
}

// Protocol returns the link protocol of the server's kind.
func (s *Server) Protocol() string { return kinds[s.cfg.Kind].protocol }

// Serve answers the requests on an anonymous listener of [Server.Protocol] until the context ends.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		c, err := l.Accept()
		if err != nil {
			return nil
		}
		c.SetDeadline(time.Now().Add(requestTimeout))
		s.waiting.add(c)
		wg.Go(func() {
			defer c.Close()
			defer context.AfterFunc(ctx, func() { c.SetReadDeadline(time.Unix(1, 0)) })()
			s.serveRequest(ctx, c)
		})
	}
}

// Stats returns the counters.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stats
}

func (s *Server) count(counter *uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*counter++
}

func (s *Server) serveRequest(ctx context.Context, c net.Conn) {
	var e envelope
	err := json.NewDecoder(io.LimitReader(c, maxRequestSize)).Decode(&e)
	s.waiting.remove(c)
	r := *cmp.Or(e.Check, &e.request)
	if err != nil || pki.CheckName(r.Name) != nil || !r.Key.Valid() {
		s.count(&s.stats.Malformed)
		_ = json.NewEncoder(c).Encode(response{Error: "malformed join request"})
		return
	}
	var out response
	command := kinds[s.cfg.Kind].invite
	if e.Check == nil {
		command = kinds[s.cfg.Kind].issueToken
		out.Admission, err = s.admit(ctx, r)
	} else if err = s.checkRequest(ctx, r); err == nil {
		if source, _ := netip.ParseAddrPort(c.RemoteAddr().String()); s.cfg.Expect != nil {
			s.cfg.Expect(ctx, r.Candidate, source.Addr())
		}
		c.SetWriteDeadline(time.Now().Add(requestTimeout))
		_ = json.NewEncoder(c).Encode(out)
		return
	}
	switch {
	case err == nil:
		s.count(&s.stats.Admitted)
		s.cfg.Log.Info("node admitted to the cluster", "node", r.Name, "from", c.RemoteAddr().String())
	case errors.Is(err, errUnknownToken) || errors.Is(err, errExpiredToken) || errors.As(err, new(grant.Cause)):
		s.count(&s.stats.RefusedToken)
		out.Error = err.Error() + "; create another with `" + command + "`"
	default:
		s.count(&s.stats.Refused)
		out.Error = err.Error()
	}
	if err != nil && s.logRate.Allow() {
		s.cfg.Log.Warn("join request refused", "node", r.Name, "from", c.RemoteAddr().String(), "err", err)
	}
	s.cfg.Observe(r.Candidate, c.RemoteAddr().String(), err)
	c.SetWriteDeadline(time.Now().Add(requestTimeout))
	_ = json.NewEncoder(c).Encode(out) // the candidate reports the failure
}

func (s *Server) verifyToken(ctx context.Context, secret []byte) (grant.Lineage, error) {
	lineage, err := checkToken(s.cfg.Dir, secret)
	if err == nil && lineage != (grant.Lineage{}) {
		if err = errUnknownToken; s.cfg.Grants() != nil {
			err = s.cfg.Grants().Check(ctx, lineage)
		}
	}
	return lineage, err
}

// checkRequest answers [Check]. Only the holder of a valid token learns whether a name is taken.
func (s *Server) checkRequest(ctx context.Context, r request) error {
	if _, err := s.verifyToken(ctx, r.Secret); err != nil {
		return err
	}
	if known, taken := s.cfg.Roster().Named(r.Name); taken && !s.isRepeatedJoin(known, r.Candidate) {
		return s.describeNameConflict(r.Name)
	}
	return nil
}

// isRepeatedJoin reports whether a candidate is a member that has not received or saved its admission.
func (s *Server) isRepeatedJoin(known roster.Member, c Candidate) bool {
	return !known.Removed && known.Key == c.Key && known.Name == c.Name && known.WitnessOnly == c.WitnessOnly &&
		!slices.ContainsFunc(s.cfg.Members.List(), func(n node.Info) bool { return n.ID == c.Name && n.Reachable() })
}

func (s *Server) describeNameConflict(name node.ID) error {
	return fmt.Errorf("the cluster already has a node named %s: set another cluster.name, or, if that node is gone for good, run `%s %[1]s` on a member", name, kinds[s.cfg.Kind].remove)
}

func (s *Server) admit(ctx context.Context, r request) (*Admission, error) {
	lineage, err := s.verifyToken(ctx, r.Secret)
	if err != nil {
		return nil, err
	}
	if own := s.cfg.Database(); !r.WitnessOnly && own != "" && r.Database != own {
		return nil, errors.New("the node uses a different database than the cluster: set store.database to the cluster's PostgreSQL database")
	}
	secrets, err := s.cfg.Secrets(r.Candidate)
	if err != nil {
		return nil, err
	}
	member := roster.Member{Key: r.Key, Name: r.Name, WitnessOnly: r.WitnessOnly, Addr: r.Addr}
	state, authorize := s.cfg.Roster(), func() error { return consumeToken(s.cfg.Dir, r.Secret) }
	switch known, ok := state.Find(r.Key); {
	case !ok:
		state, err = s.cfg.Members.Admit(ctx, member, authorize)
	case !s.isRepeatedJoin(known, r.Candidate):
		err = ErrKeyUsed
	default:
		err = authorize()
	}
	if errors.Is(err, gossip.ErrNameTaken) {
		return nil, s.describeNameConflict(r.Name)
	}
	if err != nil {
		return nil, err
	}
	if lineage.Grant != "" {
		_ = s.cfg.Grants().Revoke(ctx, lineage.Grant) // the token is spent; this only removes it from the lists
	}
	return &Admission{Authority: s.cfg.Authority.ExposePEM(), Roster: state, Secrets: secrets}, nil
}
