package proxy

import (
	"context"
	"net/http"
	"sync"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

const callPrefix = "/call/"

// Procedure is a function that nodes call on each other, with a JSON argument and result.
type Procedure[In, Out any] struct {
	proxy     *Proxy
	name      string
	transport func(node.ID) http.RoundTripper
}

// NewProcedure makes f answer the calls of that name from other nodes.
func NewProcedure[In, Out any](p *Proxy, name string, f func(context.Context, In) (Out, error)) Procedure[In, Out] {
	p.links.Handle("POST "+callPrefix+name, rpc.NewHandler(rpc.Server{MaxRequestBytes: maxRequestBytes}, f))
	return Procedure[In, Out]{p, name, p.links.Transport}
}

// OnSharedLink returns a procedure whose concurrent calls share one link, and so wait for no handshakes.
func (c Procedure[In, Out]) OnSharedLink() Procedure[In, Out] {
	c.transport = c.proxy.links.SharedTransport
	return c
}

// Result is one node's answer to a call.
type Result[Out any] struct {
	Node  node.ID
	Value Out
	Err   error
}

// Call calls the procedure on the given nodes at once, and returns their results in the same order.
func (c Procedure[In, Out]) Call(ctx context.Context, nodes []node.ID, in In) []Result[Out] {
	results := make([]Result[Out], len(nodes))
	var calls sync.WaitGroup
	for i, id := range nodes {
		results[i].Node = id
		calls.Go(func() { results[i].Err = c.callNode(ctx, id, in, &results[i].Value) })
	}
	calls.Wait()
	return results
}

func (c Procedure[In, Out]) callNode(ctx context.Context, to node.ID, in In, out *Out) error {
	client := rpc.Client{MaxResponseBytes: maxResponseBytes, Send: func(r *http.Request) (*http.Response, error) {
		return c.transport(to).RoundTrip(tracing.Propagate(r))
	}}
	return client.Call(ctx, http.MethodPost, "http://node"+callPrefix+c.name, in, out)
}
