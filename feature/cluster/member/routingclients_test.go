package member

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A node that stops waits for its proxied WebSockets while further ones arrive. A sync.WaitGroup
// would panic here.
func TestSocketsArriveWhileRoutingCloses(t *testing.T) {
	for range 1000 {
		r := &Routing{tasks: run.NewGroup(t.Context())}
		var released atomic.Bool
		first := r.trackSocket(&proxy.Socket{Lost: r.tasks.Context(), Release: func() { released.Store(true) }})
		var clients sync.WaitGroup
		clients.Go(func() {
			<-first.Lost.Done()
			first.Release()
			late := r.trackSocket(&proxy.Socket{Release: func() {}})
			runtime.Gosched()
			late.Release()
		})
		must.Succeed(t, r.close())
		if !released.Load() {
			t.Fatal("close has not waited for an open WebSocket")
		}
		clients.Wait()
	}
}
