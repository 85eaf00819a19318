package enrollmenttest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/kube"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestStandaloneServiceWaitsForItsDatabase(t *testing.T) {
	storetest.Need(t)
	server := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { _ = server.Close() })
	sockets := map[string]node{}
	for _, kind := range []datadir.Kind{datadir.KindKMS, datadir.KindIdentity} {
		must.Get(server.Query(t.Context(), "postgres", "CREATE DATABASE "+string(kind)))(t)
		n := newNode(t, kind, server.DSN(string(kind)))
		must.Succeed(t, n.serve())
		if kind == datadir.KindKMS {
			sockets[datadir.KMSOpsSocket(n.Dir)] = n
		} else {
			sockets[filepath.Join(n.Dir, datadir.IdentityAdminSocket)] = n
		}
	}
	server.Stop()
	results := make(chan error, len(sockets))
	for socket, n := range sockets {
		go func() { results <- n.serve() }()
		must.WaitFor(t, "the liveness probe to pass", func() bool {
			if len(results) > 0 {
				t.Fatalf("a service has exited: %v", <-results)
			}
			return kube.CheckLiveness(socket, "") == nil
		})
		if reason := kube.CheckReadiness(socket); !strings.Contains(fmt.Sprint(reason), store.ErrNotWritable.Error()) {
			t.Errorf("the readiness of %s is %v", n.Service, reason)
		}
	}
	must.Succeed(t, server.Start())
	for range sockets {
		must.Succeed(t, <-results)
	}
}
