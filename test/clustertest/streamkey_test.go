//go:build linux

package clustertest

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// An encoder returns several times while its old session stands, before and after a failover (C7).
func TestStreamKeyWorksAcrossNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	var key adminops.CreatedStreamKey
	must.Succeed(t, json.Unmarshal([]byte(ctl(t, cluster.Nodes[0], "--json", "stream-keys", "create", "Studio")), &key))
	withBearer := func(bearer string) *meeting {
		return newMeeting(t, cluster, wire.Meeting{Room: key.Room, HostToken: bearer})
	}
	publisher := publishOverWHIP(t, withBearer(key.Key))
	_, waitForStream := watchOverWHEP(t, withBearer(key.Viewer.Token))
	reconnect := func() {
		t.Helper()
		for range cluster.Nodes {
			old := publisher
			old.send(t, http.MethodGet, old.location, "", http.StatusNoContent)
			publisher = publishOverWHIP(t, withBearer(key.Key))
			old.send(t, http.MethodGet, old.location, "", http.StatusNotFound)
			waitForStream()
		}
	}
	reconnect()
	var conference admin.Conference
	must.Succeed(t, cluster.Nodes[0].Admin(must.Context(t), http.MethodGet, "/conferences/"+key.Room, nil, &conference))
	successor := killProtectedOwner(t, newMeeting(t, cluster, wire.Meeting{Room: conference.Room}))
	waitForStream()
	reconnect()

	ctl(t, successor, "stream-keys", "revoke", key.ID)
	must.WaitFor(t, "the removal of the encoder", func() bool { return readMetric(t, successor, "sotto_signaling_credentials_ended_total") == 1 })
}
