package dialin

import (
	"context"
	"net/http"
	"net/http/httputil"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
)

// peerAdminPrefix, followed by the ID of a link, is where other nodes reach a gateway's admin API.
const peerAdminPrefix = "/sip/admin/"

// peerAdmin lets every node administer the gateways that are connected to any node.
type peerAdmin struct {
	own     *phonelink.Hub
	cluster *member.Member
	links   proxy.Procedure[struct{}, []string]
}

func newPeerAdmin(hub *phonelink.Hub, m *member.Member, r *member.Routing) *peerAdmin {
	a := &peerAdmin{own: hub, cluster: m}
	a.links = proxy.NewProcedure(r.Proxy, "sip-links", func(context.Context, struct{}) (ids []string, _ error) {
		for _, c := range hub.ListConnections() {
			ids = append(ids, c.ID)
		}
		return ids, nil
	})
	m.Links.Handle(peerAdminPrefix+"{link}/", http.HandlerFunc(a.servePeer))
	return a
}

// Gateways implements gatewaySet. It leaves out the nodes that do not answer.
func (a *peerAdmin) Gateways() []http.RoundTripper {
	ctx, cancel := context.WithTimeout(context.Background(), member.GatherTimeout)
	defer cancel()
	var peers []node.ID
	for _, n := range a.cluster.ListPeers() {
		peers = append(peers, n.ID)
	}
	all := a.own.Gateways()
	for _, peer := range a.links.Call(ctx, peers, struct{}{}) {
		for _, link := range peer.Value {
			all = append(all, prefixTransport{member.NewPeerTransport(a.cluster, peer.Node), peerAdminPrefix + link})
		}
	}
	return all
}

func (a *peerAdmin) servePeer(w http.ResponseWriter, r *http.Request) {
	fail := func(w http.ResponseWriter, _ *http.Request, err error) { describeGatewayFailure(err).Write(w) }
	for _, c := range a.own.ListConnections() {
		if c.ID == r.PathValue("link") {
			_ = http.NewResponseController(w).EnableFullDuplex() // for an emergency stream; HTTP/1.1 supports it
			gateway := &httputil.ReverseProxy{Transport: c.Admin, Rewrite: func(*httputil.ProxyRequest) {}, ErrorHandler: fail, FlushInterval: -1}
			http.StripPrefix(peerAdminPrefix+c.ID, gateway).ServeHTTP(w, r)
			return
		}
	}
	fail(w, r, phonelink.ErrNoGateway)
}

type prefixTransport struct {
	next   http.RoundTripper
	prefix string
}

// RoundTrip implements http.RoundTripper.
func (t prefixTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	out := r.Clone(r.Context())
	out.URL.RawPath, out.URL.Path = t.prefix+r.URL.EscapedPath(), t.prefix+r.URL.Path
	return t.next.RoundTrip(out)
}
