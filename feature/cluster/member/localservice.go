package member

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/seal"
)

const (
	probeInterval = time.Second
	probeTimeout  = 2 * time.Second
	// evictAfter is how long another node's service must work while the local one is stuck before
	// connected clients are moved. Nodes notice a common outage some seconds apart, and during one a
	// client is best served by the KMS that has cached its keys.
	evictAfter = 10 * time.Second
)

// LocalService tracks whether this node's KMS or identity service is stuck: it runs, but does not
// respond, cannot write to its database or, as a KMS, has lost its identity service.
type LocalService struct {
	probe *supervisor.Probe // nil: the service is remote
	stuck atomic.Bool
	// excluded is set while the service's organization is pinned to another region.
	excluded atomic.Bool
	down     atomic.Bool // not ready, for any reason but a seal

	mu    sync.Mutex
	usage context.Context // ends when the current clients are evicted
	evict context.CancelFunc
}

func newLocalService(probe *supervisor.Probe) *LocalService {
	s := &LocalService{probe: probe}
	s.usage, s.evict = context.WithCancel(context.Background())
	return s
}

func (s *LocalService) checkReadiness(ctx context.Context) (stuck, sealed bool) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := s.probe.Check(ctx)
	reports := func(cause error) bool { return err != nil && strings.Contains(err.Error(), cause.Error()) }
	s.down.Store(err != nil && !reports(seal.ErrSealed))
	return err != nil && ctx.Err() != nil || reports(store.ErrNotWritable) || reports(issuer.ErrUnreachable), reports(seal.ErrSealed)
}

// isDegraded reports whether a new client is better served by another node.
func (s *LocalService) isDegraded(ctx context.Context) bool {
	if stuck := s.stuck.Load(); stuck || s.probe == nil {
		return stuck
	}
	_, sealed := s.checkReadiness(ctx)
	return sealed
}

// watch probes the service until the context ends. While it is stuck and reachPeer succeeds, its
// clients are disconnected, so that they reconnect to another node's service.
func (s *LocalService) watch(ctx context.Context, reachPeer func(context.Context) bool) error {
	var replaceableSince time.Time
	for cadence.Await(ctx, probeInterval) {
		stuck, _ := s.checkReadiness(ctx)
		s.stuck.Store(stuck)
		switch {
		case !stuck || !reachPeer(ctx):
			replaceableSince = time.Time{}
		case replaceableSince.IsZero():
			replaceableSince = time.Now()
		case time.Since(replaceableSince) >= evictAfter:
			s.evictClients()
		}
	}
	return nil
}

func (s *LocalService) evictClients() {
	s.mu.Lock()
	s.evict()
	s.usage, s.evict = context.WithCancel(context.Background())
	s.mu.Unlock()
}

func (s *LocalService) onEviction(f func()) (stop func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return context.AfterFunc(s.usage, f)
}

// trackChannel makes the result of a dial subject to eviction.
func (s *LocalService) trackChannel(conn link.Conn, err error) (link.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &trackedChannel{conn, s.onEviction(func() { _ = conn.Close() })}, nil
}

type trackedChannel struct {
	link.Conn
	untrack func() bool
}

// Close implements link.Conn.
func (c *trackedChannel) Close() error {
	c.untrack()
	return c.Conn.Close()
}

// sendRequest sends a request that an eviction cancels while it waits for the response.
func (s *LocalService) sendRequest(transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(r.Context())
	defer s.onEviction(cancel)()
	response, err := transport.RoundTrip(r.WithContext(ctx))
	if err != nil {
		cancel()
		return nil, err
	}
	response.Body = cancelingBody{response.Body, cancel}
	return response, nil
}

type cancelingBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

// Close implements io.Closer.
func (b cancelingBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

// guardHandler refuses the requests of other nodes while the service is stuck.
func (s *LocalService) guardHandler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.stuck.Load() {
			http.Error(w, "the service of this node is not ready", http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}
