package member

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	nodelink "github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
)

const (
	redemptionPath     = "/dpop/redemptions"
	redemptionTimeout  = 2 * time.Second // then the client gets a nonce of this node
	maxRedemptionBytes = 2 * dpop.MaxLen
)

// redemptionResults maps status codes to results. Any other status means dpop.ErrNonce.
var redemptionResults = map[int]error{
	http.StatusNoContent:       nil,
	http.StatusConflict:        dpop.ErrReplayed,
	http.StatusTooManyRequests: dpop.ErrBusy,
}

// proofExchange has a DPoP proof recorded by the node that issued its nonce.
type proofExchange struct {
	dpop.ReplayCache
	links *nodelink.Endpoint
	peers func() []node.Info

	mu        sync.Mutex
	verifiers []*dpop.Verifier // append only
}

func newProofExchange(cache dpop.ReplayCache, links *nodelink.Endpoint, peers func() []node.Info) dpop.Cluster {
	e := &proofExchange{ReplayCache: cache, links: links, peers: peers}
	links.Handle("POST "+redemptionPath, http.HandlerFunc(e.serveRedemption))
	return e
}

// Register implements dpop.Cluster.
func (e *proofExchange) Register(v *dpop.Verifier) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.verifiers = append(e.verifiers, v)
	return string(e.links.Self())
}

// Redeem implements dpop.Cluster. The name of the issuer comes from the client.
func (e *proofExchange) Redeem(issuer string, redemption dpop.Redemption) error {
	if !slices.ContainsFunc(e.peers(), func(n node.Info) bool { return n.ID == node.ID(issuer) }) {
		return dpop.ErrNonce
	}
	ctx, cancel := context.WithTimeout(context.Background(), redemptionTimeout)
	defer cancel()
	body, _ := json.Marshal(redemption) // strings and bytes always encode
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://node"+redemptionPath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := e.links.Transport(node.ID(issuer)).RoundTrip(request)
	if err != nil {
		return dpop.ErrNonce
	}
	defer response.Body.Close()
	if result, known := redemptionResults[response.StatusCode]; known {
		return result
	}
	return dpop.ErrNonce
}

func (e *proofExchange) serveRedemption(w http.ResponseWriter, r *http.Request) {
	var redemption dpop.Redemption
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRedemptionBytes)).Decode(&redemption); err != nil {
		http.Error(w, "malformed redemption", http.StatusBadRequest)
		return
	}
	e.mu.Lock()
	verifiers := e.verifiers
	e.mu.Unlock()
	for _, v := range verifiers { // at most one has the nonce's key
		err := v.Redeem(redemption)
		for status, result := range redemptionResults {
			if errors.Is(err, result) {
				w.WriteHeader(status)
				return
			}
		}
	}
	w.WriteHeader(http.StatusGone)
}
