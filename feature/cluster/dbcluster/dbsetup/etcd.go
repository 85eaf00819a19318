package dbsetup

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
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

// etcdClient changes the membership and the keys of etcd, and queries the other servers as an administrator.
type etcdClient struct {
	trust *tls.Config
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
	return &etcdClient{trust, &http.Client{Transport: transport, Timeout: dialTimeout}, append([]netip.Addr(nil), c.Hosts...)}, nil
}

var (
	errNotFound  = errors.New("404 Not Found")
	quorumAdvice = "start the other servers, and " + firewallAdvice + "; if two servers are lost, or etcd's data is, run `sotto setup recover`"
)

func (e *etcdClient) call(ctx context.Context, host netip.Addr, method, path string, in, out any) error {
	if err := e.send(ctx, method, dbcluster.FormatURL(host, dbcluster.EtcdClientPort)+path, in, out); err != nil {
		return fmt.Errorf("etcd at %s: %w", host, err)
	}
	return nil
}

func (e *etcdClient) send(ctx context.Context, method, target string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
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
	if response.StatusCode == http.StatusNotFound {
		return errNotFound
	}
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusCreated {
		var refusal struct{ Error string }
		_ = json.Unmarshal(body, &refusal) // the status remains
		return fmt.Errorf("%s %s", response.Status, refusal.Error)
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

// checkQuorum returns an error unless a host can read through the quorum. Later calls go to that host.
func (e *etcdClient) checkQuorum(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(e.hosts))
	var asking sync.WaitGroup
	for i, host := range e.hosts {
		asking.Go(func() {
			if errs[i] = e.checkMember(ctx, host); errs[i] == nil {
				cancel()
			}
		})
	}
	asking.Wait()
	i := slices.Index(errs, nil)
	if i < 0 {
		if _, ok := errors.AsType[*tls.CertificateVerificationError](errors.Join(errs...)); ok {
			return errors.New("another server has the database with new keys: " + FormatRejoinAdvice("THAT-NODE"))
		}
		return fmt.Errorf("etcd has no quorum: %s\n%w", quorumAdvice, errors.Join(errs...))
	}
	e.hosts[0], e.hosts[i] = e.hosts[i], e.hosts[0]
	return nil
}

// removeMember does nothing if no member has the address.
func (e *etcdClient) removeMember(ctx context.Context, addr netip.Addr) error {
	members, err := e.listMembers(ctx)
	if i := slices.IndexFunc(members, func(m etcdMember) bool { return m.addr == addr }); i >= 0 {
		return e.changeMember(ctx, actionRemove, members[i])
	}
	return err
}

// readKey returns "" for a key that does not exist.
func (e *etcdClient) readKey(ctx context.Context, key string) (string, error) {
	var response struct{ Node struct{ Value string } }
	if err := e.call(ctx, e.hosts[0], http.MethodGet, "/v2/keys/"+key+"?quorum=true", struct{}{}, &response); !errors.Is(err, errNotFound) {
		return response.Node.Value, err
	}
	return "", nil
}

func (e *etcdClient) writeKey(ctx context.Context, key, value string) error {
	return e.call(ctx, e.hosts[0], http.MethodPut, "/v2/keys/"+key+"?value="+url.QueryEscape(value), struct{}{}, new(struct{}))
}

// deleteKey also deletes a directory of keys.
func (e *etcdClient) deleteKey(ctx context.Context, key string) error {
	if err := e.call(ctx, e.hosts[0], http.MethodDelete, "/v2/keys/"+key+"?recursive=true", struct{}{}, new(struct{})); !errors.Is(err, errNotFound) {
		return err
	}
	return nil
}
