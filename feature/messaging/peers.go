package messaging

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const eventsPath = "/messaging/events"

// forwardRequests lets a node that is far from the database pass the API's requests on. It keeps those that
// use its own hub, SIP gateway, content process or path to the bucket.
func forwardRequests(m *Messaging) {
	m.cfg.Cluster.AddForwardedRequests("messaging", member.ForwardedRequests{
		Matches: func(r *http.Request) bool {
			path, isAPI := strings.CutPrefix(r.URL.Path, wire.BasePath+"/")
			segments := strings.Split(path, "/")
			return isAPI && r.Method != http.MethodOptions && !slices.Contains([]string{"events", "phone", "services"}, segments[0]) && !slices.Contains(segments, "files")
		},
		Refuse: func(w http.ResponseWriter) {
			w.Header().Set("Access-Control-Allow-Origin", "*")
			m.server.WriteError(w, store.ErrUnavailable)
		},
		MovesSockets: true,
	})
}

// forwardEvents connects the hub to those of the other nodes.
func forwardEvents(m *Messaging, events *hub.Hub) {
	links, members := m.cfg.Cluster.Links, m.cfg.Cluster.Members
	peers := hub.Peers{
		Hub: events,
		List: func() (nodes []string, changed <-chan struct{}) {
			changed = members.Changed()
			for _, n := range m.cfg.Cluster.ListPeers() {
				nodes = append(nodes, string(n.ID))
			}
			return nodes, changed
		},
		Post: func(ctx context.Context, to string, batch []byte) error {
			client := rpc.Client{Send: links.Transport(node.ID(to)).RoundTrip}
			response, err := client.Open(ctx, http.MethodPost, "http://node"+eventsPath, bytes.NewReader(batch))
			if err != nil {
				return err
			}
			return response.Close()
		},
	}
	links.Handle("POST "+eventsPath, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		batch, err := io.ReadAll(http.MaxBytesReader(w, r.Body, hub.MaxBatchBytes))
		if err == nil {
			err = peers.Receive(string(link.Peer(r)), batch)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	m.AddExclusiveTask("messaging peers", peers.Run) // two processes of one node would overwrite each other's presence
}
