package dbcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func makeAddress(n byte) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, n}) }

// allowlistRig has the nodes 1 to 3, which are the servers. Node 1 is the primary.
type allowlistRig struct {
	*Allowlist
	t        *testing.T
	nodes    []Node
	primary  byte
	standbys []byte
}

func newAllowlistRig(t *testing.T) *allowlistRig {
	dir, r := t.TempDir(), &allowlistRig{t: t, primary: 1, standbys: []byte{2, 3}}
	observer := &Observer{hostsFile: filepath.Join(dir, "hosts"), etcdSocket: filepath.Join(dir, "etcd"), fetch: r.answerAsPatroni}
	r.Allowlist = &Allowlist{listNodes: func() []Node { return r.nodes }, observer: observer, file: filepath.Join(dir, "list"), appliedFile: filepath.Join(dir, "applied")}
	must.Succeed(t, WriteHosts(observer.hostsFile, []netip.Addr{makeAddress(1), makeAddress(2), makeAddress(3)}))
	for n := range byte(3) {
		r.addNode(n + 1)
	}
	r.expectAllowed(1, 2, 3)
	return r
}

func (r *allowlistRig) addNode(n byte) {
	r.nodes = append(r.nodes, Node{Name: fmt.Sprint("node", n), Key: fmt.Sprint("key", n), Addr: makeAddress(n)})
}

func (r *allowlistRig) answerAsPatroni(_ context.Context, _ netip.Addr, _ string, out any) error {
	members, replication := []patroniMember{{Role: roleLeader, Host: makeAddress(r.primary)}}, []map[string]string{}
	for _, n := range r.standbys {
		members = append(members, patroniMember{Name: fmt.Sprint(n), Host: makeAddress(n)})
		replication = append(replication, map[string]string{"application_name": fmt.Sprint(n), "state": "streaming"})
	}
	return json.Unmarshal(must.Get(json.Marshal(map[string]any{"members": members, "replication": replication}))(r.t), out)
}

func (r *allowlistRig) expectAllowed(want ...byte) {
	r.t.Helper()
	must.Succeed(r.t, r.update(r.listReleasedServers(r.t.Context()), Joiner{}))
	var got []byte
	for _, addr := range collectAddresses(readAllowlist(r.file)) {
		got = append(got, addr.As4()[3])
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("allowed: %v, want %v", got, want)
	}
}

func TestAllowlistFollowsJoiners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newAllowlistRig(t)
		must.Succeed(t, r.AdmitJoiner(t.Context(), Joiner{"node4", []netip.Addr{makeAddress(4), makeAddress(40)}}))
		must.Succeed(t, r.AdmitJoiner(t.Context(), Joiner{"node5", []netip.Addr{makeAddress(5), {}}}))
		r.expectAllowed(1, 2, 3, 4, 5, 40)
		r.addNode(4)
		r.expectAllowed(1, 2, 3, 4, 5, 40)
		time.Sleep(joinerLifetime)
		r.expectAllowed(1, 2, 3, 4, 40)
		r.nodes[3].Source = makeAddress(41)
		r.expectAllowed(1, 2, 3, 4, 41)
		r.nodes[3].Source = netip.Addr{} // as after a restart
		r.expectAllowed(1, 2, 3, 4, 41)
		r.nodes = r.nodes[:3]
		r.expectAllowed(1, 2, 3)

		must.Succeed(t, os.WriteFile(r.appliedFile, []byte("198.18.0.1\n"), 0o600))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if r.AdmitJoiner(ctx, Joiner{"node6", []netip.Addr{makeAddress(6)}}) == nil {
			t.Error("a joiner is admitted before the filter has its address")
		}
	})
}

func TestAllowlistKeepsRemovedServerWhileNeeded(t *testing.T) {
	r := newAllowlistRig(t)
	r.nodes = r.nodes[1:]
	r.expectAllowed(1, 2, 3) // it is the primary
	r.primary, r.standbys = 2, []byte{1}
	r.expectAllowed(1, 2, 3) // the quorum needs it
	r.standbys = []byte{1, 3}
	r.expectAllowed(2, 3)
	r.standbys = nil
	r.expectAllowed(2, 3)
}

func TestAutomaticPackagesAreFound(t *testing.T) {
	const state = "Package: postgresql-15\nArchitecture: amd64\nAuto-Installed: 1\n\nPackage: patroni\nAuto-Installed: 0\n\nPackage: postgresql-14\nAuto-Installed: 1\n"
	if got := listAutomatic(state, ListPackages("15")); !slices.Equal(got, []string{"postgresql-15"}) {
		t.Errorf("got %q", got)
	}
}
