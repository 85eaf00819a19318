package phonelink

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	maxGateways = 64 // per node
	maxNumbers  = 32 // of all gateways
)

// ErrNoGateway means that no suitable gateway is connected.
var ErrNoGateway error = &Refusal{Reason: Unavailable, Detail: "no SIP gateway is connected", Cause: "no-gateway"}

// HubConfig configures a Hub. All fields but CheckGateway are required.
type HubConfig struct {
	Token string
	// Resolve returns a ticket or a *Refusal.
	Resolve func(context.Context, ResolveRequest) (Ticket, error)
	// Receive takes a gateway's event.
	Receive func(Event)
	// CheckGateway returns why a gateway may not connect. It gets a transport as in Hub.Gateways.
	CheckGateway func(context.Context, http.RoundTripper) error
	Log          *slog.Logger
}

// Stats holds the metrics of a Hub.
type Stats struct {
	Gateways     int   `metric:"gateways" help:"SIP gateways connected to this node."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Requests to the SIP gateway link without the gateway token."`
}

// Hub is the appliance's end of the links of all gateways. Serve it at Pattern.
type Hub struct {
	cfg      HubConfig
	auth     reversehttp.Authenticator
	refusals reversehttp.Refusals
	mux      *http.ServeMux
	serving  sync.WaitGroup

	mu       sync.Mutex
	gateways []*gateway // in the order of connecting
	dials    int        // spreads calls over the gateways
	closed   bool
}

// gateway is one connected gateway.
type gateway struct {
	id, remote string
	conn       *reversehttp.Conn
	client     *http.ClientConn
	dialIn     DialIn // guarded by the Hub's lock
}

// NewHub returns a Hub. The caller closes it.
func NewHub(cfg HubConfig) *Hub {
	h := &Hub{cfg: cfg, mux: http.NewServeMux()}
	h.auth.Matches = token.NewBearer(cfg.Token).Matches
	h.mux.Handle("POST "+resolvePath, rpc.NewHandler(newServer(), cfg.Resolve))
	h.mux.Handle("POST "+eventsPath, rpc.NewHandler(newServer(), func(_ context.Context, e Event) (struct{}, error) {
		cfg.Receive(e)
		return struct{}{}, nil
	}))
	h.mux.HandleFunc("GET "+linkPath, h.serveLink)
	return h
}

// ServeHTTP serves the requests of gateways.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.auth.Authenticate(w, r) {
		writeRefusal(w, http.StatusUnauthorized, &Refusal{Reason: Unavailable, Detail: "the gateway token is not valid on this server"})
		return
	}
	h.mux.ServeHTTP(w, r)
}

// DialIn returns the numbers of all gateways, and whether any of them dials out.
func (h *Hub) DialIn() DialIn {
	h.mu.Lock()
	defer h.mu.Unlock()
	var all DialIn
	for _, g := range h.gateways {
		all = all.Merge(g.dialIn)
	}
	return all
}

// Merge returns what two gateways offer together.
func (d DialIn) Merge(other DialIn) DialIn {
	merged := DialIn{Numbers: slices.Clone(d.Numbers), SIPHost: cmp.Or(d.SIPHost, other.SIPHost), DialOut: d.DialOut || other.DialOut}
	merged.Applications = d.Applications || other.Applications
	for _, n := range other.Numbers {
		if len(merged.Numbers) < maxNumbers && !slices.ContainsFunc(merged.Numbers, func(m Number) bool { return m.Number == n.Number }) {
			merged.Numbers = append(merged.Numbers, n)
		}
	}
	return merged
}

// Dial implements Dialer, through the callee's Registrar or else the gateways that dial out, in turn.
func (h *Hub) Dial(ctx context.Context, r DialRequest, ringing func()) error {
	h.mu.Lock()
	able := slices.DeleteFunc(slices.Clone(h.gateways), func(g *gateway) bool { return !g.dialIn.CanDial(r) })
	h.dials++
	turn := h.dials
	h.mu.Unlock()
	if len(able) == 0 {
		return ErrNoGateway
	}
	var registrar *gateway
	if len(able) > 1 {
		registrar, _ = findRegistrar(ctx, able, r.Number)
	}
	return requestDial(ctx, cmp.Or(registrar, able[turn%len(able)]).client, r, ringing)
}

// Gateways returns a transport to the Admin handler of each connected gateway, oldest first. Only
// the path and query of a request's URL matter. The Authorization header is not passed on.
func (h *Hub) Gateways() (transports []http.RoundTripper) {
	for _, c := range h.ListConnections() {
		transports = append(transports, c.Admin)
	}
	return transports
}

// Connection is the link of one gateway.
type Connection struct {
	ID, Remote string
	Admin      http.RoundTripper // as in Gateways
}

// ListConnections returns the links of the gateways, oldest first.
func (h *Hub) ListConnections() (list []Connection) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, g := range h.gateways {
		list = append(list, Connection{g.id, g.remote, adminTransport{g.client}})
	}
	return list
}

// Stats returns the current metrics.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	return Stats{Gateways: len(h.gateways), Unauthorized: h.auth.Refused.Load()}
}

// Close disconnects the gateways, which reconnect by themselves.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	gateways := slices.Clone(h.gateways)
	h.mu.Unlock()
	for _, g := range gateways {
		_ = g.conn.Close()
	}
	h.serving.Wait()
}

// serveLink lists a gateway for as long as it streams its DialIn.
func (h *Hub) serveLink(w http.ResponseWriter, r *http.Request) {
	conn, err := h.refusals.Accept(w, r, h.cfg.Log)
	if err != nil {
		return // Accept has answered
	}
	ctx, g := context.WithoutCancel(r.Context()), &gateway{id: id.New("l_"), remote: r.RemoteAddr, conn: conn}
	defer g.conn.Close()
	if g.client, err = reversehttp.Open(ctx, g.conn); err != nil {
		return
	}
	if h.cfg.CheckGateway != nil {
		if err := h.cfg.CheckGateway(ctx, adminTransport{g.client}); err != nil {
			h.refusals.Record(r.RemoteAddr, err, h.cfg.Log)
			return
		}
	}
	if !h.add(g) {
		return
	}
	defer h.remove(g)
	h.cfg.Log.Info("sip: gateway connected", slog.String("remote", r.RemoteAddr))
	err = readLines(ctx, g.client, http.MethodGet, "http://gateway"+dialInPath, nil, func(d DialIn) bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		g.dialIn = d
		return true
	})
	h.cfg.Log.Info("sip: gateway disconnected", slog.String("remote", r.RemoteAddr), slog.Any("cause", err))
}

// FindRefusal returns why a gateway that is still trying to connect is refused, or nil.
func (h *Hub) FindRefusal() error { return h.refusals.FindRecent() }

func (h *Hub) add(g *gateway) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || len(h.gateways) >= maxGateways {
		return false
	}
	h.gateways = append(h.gateways, g)
	h.serving.Add(1)
	return true
}

func (h *Hub) remove(g *gateway) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.gateways = slices.DeleteFunc(h.gateways, func(other *gateway) bool { return other == g })
	h.serving.Done()
}

// adminTransport addresses requests to a gateway's Admin handler.
type adminTransport struct{ client *http.ClientConn }

func (t adminTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	out := r.Clone(r.Context())
	out.RequestURI, out.Host = "", ""
	out.URL.Scheme, out.URL.Host, out.URL.RawPath, out.URL.Path = "http", "gateway", adminPrefix+r.URL.EscapedPath(), adminPrefix+r.URL.Path
	out.Header.Del("Authorization")
	return t.client.RoundTrip(out)
}

// requestDial is the client of serveDial.
func requestDial(ctx context.Context, transport http.RoundTripper, r DialRequest, ringing func()) error {
	var last dialProgress
	err := readLines(ctx, transport, http.MethodPost, "http://gateway"+dialPath, r, func(p dialProgress) bool {
		if last = p; p.Ringing {
			ringing()
		} else if p.Audio != nil && r.Audio != nil {
			r.Audio(p.Audio)
		}
		return !p.Answered && p.Refusal == nil
	})
	if last.Refusal != nil {
		return last.Refusal
	}
	return err
}

// readLines makes a request and passes each line of the response to receive, until that returns
// false. An earlier end is an error.
func readLines[T any](ctx context.Context, transport http.RoundTripper, method, url string, in any, receive func(T) bool) error {
	body, err := rpc.Client{Send: transport.RoundTrip}.OpenJSON(ctx, method, url, in)
	if err != nil {
		return err
	}
	defer body.Close()
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxMessageBytes)
	for lines.Scan() {
		var v T
		if err := json.Unmarshal(lines.Bytes(), &v); err != nil {
			return err
		}
		if !receive(v) {
			return nil
		}
	}
	return cmp.Or(lines.Err(), io.ErrUnexpectedEOF)
}
