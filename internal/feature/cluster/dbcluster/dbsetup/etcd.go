package dbsetup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"

	"github.com/sotto-edge/sotto/internal/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// etcdMember is a member in the JSON gateway of etcd's API.
type etcdMember struct {
	ID        string   `json:"ID,omitempty"`
	Name      string   `json:"name,omitempty"` // empty until the member has started
	PeerURLs  []string `json:"peerURLs,omitempty"`
	IsLearner bool     `json:"isLearner,omitempty"`

	addr netip.Addr
}

// etcdClient changes the membership of etcd.
type etcdClient struct {
	http  *http.Client
	hosts []netip.Addr // the last that answered is first
}

func newEtcdClient(c Cluster) (*etcdClient, error) {
	trust, err := c.NewClientConfig()
	if err != nil {
		return nil, err
	}
	transport := egress.NewDirectTransport(trust)
	transport.DisableKeepAlives = true
	return &etcdClient{&http.Client{Transport: transport, Timeout: dialTimeout}, append([]netip.Addr(nil), c.Hosts...)}, nil
}

func (e *etcdClient) call(ctx context.Context, host netip.Addr, method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, dbcluster.FormatURL(host, dbcluster.EtcdClientPort)+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := e.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(response.Body, 1<<20)); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		var refusal struct{ Error string }
		_ = json.Unmarshal(body, &refusal) // the status remains
		return fmt.Errorf("etcd at %s: %s %s", host, response.Status, refusal.Error)
	}
	return json.Unmarshal(body, out)
}

// listMembers asks one host after another, because a host may be down, and a learner refuses.
func (e *etcdClient) listMembers(ctx context.Context) ([]etcdMember, error) {
	errs := []error{errors.New("no member of etcd answers")}
	for i, host := range e.hosts {
		var list struct{ Members []etcdMember }
		if err := e.call(ctx, host, http.MethodPost, "/v3/cluster/member/list", struct{}{}, &list); err != nil {
			errs = append(errs, err)
			continue
		}
		e.hosts[0], e.hosts[i] = host, e.hosts[0]
		for j, m := range list.Members {
			peer, err := netip.ParseAddrPort(strings.TrimPrefix(strings.Join(m.PeerURLs, ","), "https://"))
			if err != nil {
				return nil, fmt.Errorf("etcd has a member that setup has not added: %q", m.PeerURLs)
			}
			list.Members[j].addr = peer.Addr()
		}
		return list.Members, nil
	}
	return nil, errors.Join(errs...)
}

// changeMember sends "add", "promote" or "remove" to the host that has last listed the members.
func (e *etcdClient) changeMember(ctx context.Context, action string, m etcdMember) error {
	request := etcdMember{ID: m.ID}
	if action == actionAdd {
		request = etcdMember{PeerURLs: []string{dbcluster.FormatURL(m.addr, dbcluster.EtcdPeerPort)}, IsLearner: true}
	}
	if err := e.call(ctx, e.hosts[0], http.MethodPost, "/v3/cluster/member/"+action, request, new(struct{})); err != nil {
		return fmt.Errorf("%s the member %s: %w", action, m.addr, err)
	}
	return nil
}

// checkMember returns an error unless a member, which may be a learner, can read through the quorum.
func (e *etcdClient) checkMember(ctx context.Context, host netip.Addr) error {
	return e.call(ctx, host, http.MethodGet, "/v2/keys/?quorum=true", struct{}{}, new(struct{}))
}
