//go:build linux

package clustertest

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestTLSSessionsResumeOnOtherNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2})
	must.Eventually(t, func() error {
		cfg := cluster.TLS.Clone()
		cfg.ServerName, cfg.ClientSessionCache = cluster.Front.Addr().String(), tls.NewLRUClientSessionCache(1)
		web := http.Client{Transport: &http.Transport{TLSClientConfig: cfg, DisableKeepAlives: true}}
		for i := range 3 {
			resp := must.Get(web.Get(cluster.Nodes[i%2].URL))(t)
			resp.Body.Close()
			if i > 0 && !resp.TLS.DidResume {
				return errors.New("full handshake")
			}
		}
		return nil
	})
}

func TestBusyNodeSpreadsResumes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: "server.max_connections_per_source = 0\ncluster.placement = 'entry'"})
	owner := cluster.Nodes[0]
	entry, links := cluster.Others(owner)[0], readMetric(t, owner, "sotto_cluster_links_accepted_total")
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: cluster.TLS}}
	call := func(c *websocket.Conn, id int64, r wire.Request) wire.Reply {
		must.Succeed(t, c.Write(must.Context(t), websocket.MessageText, must.Get(wire.EncodeRequest(id, r))(t)))
		for {
			_, text, err := c.Read(must.Context(t))
			must.Succeed(t, err)
			if f := must.Get(wire.DecodeServer(text))(t); f.Reply != nil {
				return f.Reply
			}
		}
	}
	const clients = 105
	var m *meeting
	for i := range clients {
		if i%15 == 0 {
			m = startMeeting(t, cluster, 1, withoutVideo, through(owner))
		}
		var issued struct{ Token string }
		must.Eventually(t, func() error {
			resp := must.Get(web.Post(entry.URL+"/api/v1/meetings/"+m.Room+"/token", "application/json", strings.NewReader("{}")))(t)
			defer resp.Body.Close()
			if resp.StatusCode != http.StatusOK {
				return errors.New(resp.Status)
			}
			return json.NewDecoder(resp.Body).Decode(&issued)
		})
		c, _, err := websocket.Dial(must.Context(t), entry.URL+"/ws", &websocket.DialOptions{HTTPClient: web, Subprotocols: []string{wire.Subprotocol}})
		must.Succeed(t, err)
		defer c.CloseNow()
		c.SetReadLimit(-1)
		reply := call(c, 1, &wire.Join{Version: wire.Version, Token: issued.Token, Name: fmt.Sprint(i)})
		if _, ok := reply.(*wire.JoinOK); !ok {
			t.Fatalf("join: %+v", reply)
		}
		pong := call(c, 2, &wire.Ping{}).(*wire.PingOK)
		if i == 0 && pong.ResumeSpreadMs != 0 || i == clients-1 && pong.ResumeSpreadMs < 300 {
			t.Errorf("client %d: spread of %d ms", i, pong.ResumeSpreadMs)
		}
		go func() { // answers the server's pings
			for err == nil {
				_, _, err = c.Read(t.Context())
			}
		}()
	}
	if n := readMetric(t, owner, "sotto_cluster_links_accepted_total") - links; n > clients/2 {
		t.Errorf("%v new links for %d WebSockets", n, clients)
	}
}
