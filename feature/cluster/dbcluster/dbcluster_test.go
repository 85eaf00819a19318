package dbcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func listAddresses(hosts ...byte) (addrs []netip.Addr) {
	for _, host := range hosts {
		addrs = append(addrs, netip.AddrFrom4([4]byte{198, 18, 0, host}))
	}
	return addrs
}

func TestMergeHosts(t *testing.T) {
	for name, tt := range map[string]struct{ known, members, want []byte }{ // the last member is the leader
		"a join":                {[]byte{1}, []byte{2, 1}, []byte{1, 2}},
		"a host is down":        {[]byte{1, 2, 3}, []byte{2, 3}, []byte{1, 2, 3}},
		"no members":            {[]byte{1, 2, 3}, nil, []byte{1, 2, 3}},
		"a replacement":         {[]byte{1, 2, 3}, []byte{1, 4, 3}, []byte{1, 4, 3}},
		"the fourth is primary": {[]byte{1, 2, 3}, []byte{1, 2, 3, 4}, []byte{1, 2, 4}},
	} {
		var members []patroniMember
		for i, host := range listAddresses(tt.members...) {
			if members = append(members, patroniMember{Host: host}); i == len(tt.members)-1 {
				members[i].Role = roleLeader
			}
		}
		if got := mergeHosts(listAddresses(tt.known...), members); !slices.Equal(got, listAddresses(tt.want...)) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

// The first host hangs, the second is the primary, and the fourth has replaced the first.
func TestObserverSkipsLostHost(t *testing.T) {
	dir, hosts := t.TempDir(), listAddresses(1, 2, 3, 4)
	pages := map[string]string{
		"/cluster": `{"members": [{"name": "b", "role": "leader", "host": "198.18.0.2"}, {"name": "c", "role": "sync_standby", "host": "198.18.0.3"},
			{"name": "d", "role": "replica", "state": "creating replica", "host": "198.18.0.4"}]}`,
		"/config": `{"synchronous_mode": true, "sotto_strict_suspended": true, "ttl": 20}`,
		"/primary": `{"replication": [{"application_name": "c", "state": "streaming", "sync_state": "sync"},
			{"application_name": "d", "state": "backup", "sync_state": "async"}]}`,
	}
	o := &Observer{hostsFile: filepath.Join(dir, "hosts"), etcdSocket: filepath.Join(dir, "s"), fetch: func(ctx context.Context, host netip.Addr, path string, out any) error {
		if host == hosts[0] {
			<-ctx.Done()
			return errors.New("timeout")
		}
		return json.Unmarshal([]byte(pages[path]), out)
	}}
	etcd := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "#\netcd_server_has_leader 1\netcd_server_is_learner 0\n"+
			"etcd_network_active_peers{Remote=\"a\"} 0\netcd_network_active_peers{Remote=\"c\"} 1\n")
	}))
	must.Succeed(t, etcd.Listener.Close(), WriteHosts(o.hostsFile, hosts[:3]))
	etcd.Listener = must.Get(net.Listen("unix", o.etcdSocket))(t)
	etcd.Start()
	defer etcd.Close()

	want := Health{
		Votes: true, Peers: 1, Known: hosts[:3], HasLeader: true, Replication: Replication{SynchronousMode: true, Suspended: true},
		Servers: []Server{{Addr: hosts[1], Primary: true}, {Addr: hosts[2], Streaming: true, Synchronous: true}, {Addr: hosts[3], Cloning: true}},
	}
	if got := must.Get(o.ReadHealth(t.Context()))(t); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	must.Succeed(t, o.UpdateHosts(t.Context()))
	if got := must.Get(pgconfig.ReadBuiltinHosts(o.hostsFile))(t); !slices.Equal(got, listAddresses(4, 2, 3)) {
		t.Errorf("the hosts are %v", got)
	}
	pages["/primary"] = `{"state": "start failed", "role": "master"}`
	if got := must.Get(o.ReadHealth(t.Context()))(t); got.HasPrimary() || !got.FindServer(hosts[1]).Untracked {
		t.Errorf("after a failed start, got %+v", got)
	}
}
