package relaycluster

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

const (
	secretUsesPath    = "/secret-uses"
	secretUsesTimeout = 3 * time.Second
	maxSecretUsesSize = 64 << 20
)

// CountSecretUses implements admin.RelayCluster. It asks the other relays, because records exist only of
// allocations over UDP, and travel only for shared addresses.
func (c *Cluster) CountSecretUses(ctx context.Context) (counts map[admin.SecretID]int, unreached []string) {
	ctx, cancel := context.WithTimeout(ctx, secretUsesTimeout)
	defer cancel()
	if c.node.Load() == nil && c.failure.Load() != nil { // the roster is unreadable
		unreached = []string{"the other relays"}
	}
	uses := c.cfg.Relay.ListSecretUses()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, peer := range c.listPeers() {
		requests.Go(func() {
			theirs, err := c.fetchSecretUses(ctx, node.ID(peer))
			mu.Lock()
			defer mu.Unlock()
			if maps.Copy(uses, theirs); err != nil {
				unreached = append(unreached, peer)
			}
		})
	}
	requests.Wait()
	counts = map[admin.SecretID]int{}
	for _, secret := range uses {
		counts[secret]++
	}
	slices.Sort(unreached)
	return counts, unreached
}

func (c *Cluster) fetchSecretUses(ctx context.Context, peer node.ID) (uses map[string]admin.SecretID, _ error) {
	if failure := c.failure.Load(); failure != nil {
		return nil, *failure
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://relay"+secretUsesPath, nil)
	if err != nil {
		return nil, err
	}
	response, err := c.node.Load().Links.Transport(peer).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, maxSecretUsesSize)).Decode(&uses) // an error page is no JSON object
	return uses, err
}

func (c *Cluster) serveSecretUses(w http.ResponseWriter, _ *http.Request) {
	_ = json.NewEncoder(w).Encode(c.cfg.Relay.ListSecretUses()) // the peer reports this relay as unreached
}
