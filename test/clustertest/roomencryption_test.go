//go:build linux

package clustertest

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Only the node with the meeting knows of its fallback, and the page before the meeting may ask any node.
func TestEveryNodeDescribesAFallback(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: "cluster.placement = 'entry'"})
	m := openMeeting(t, cluster)
	checkNodes := func(want ...wire.FallbackKind) {
		t.Helper()
		for _, n := range cluster.Nodes {
			request := must.Get(http.NewRequestWithContext(must.Context(t), http.MethodGet, n.URL+"/api/v1/meetings/"+m.Room+"/encryption", nil))(t)
			response := must.Get((&http.Transport{TLSClientConfig: cluster.TLS, DisableKeepAlives: true}).RoundTrip(request))(t)
			var got wire.RoomEncryption
			must.Succeed(t, json.NewDecoder(response.Body).Decode(&got))
			must.Succeed(t, response.Body.Close())
			if got.Policy != wire.EncryptionPreferred || !slices.Equal(got.Fallback, want) {
				t.Errorf("%s: %s %+v, want the causes %v", n, response.Status, got, want)
			}
		}
	}
	checkNodes()
	dialNode(t, cluster, cluster.Nodes[0]).join(m.requestToken(cluster.Nodes[0]))
	checkNodes(wire.FallbackClient)
}
