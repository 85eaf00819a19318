//go:build linux

package clustertest

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The other tests prove nothing unless the faults of the lab take effect.
func TestLabFaults(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{Nodes: 3, Postgres: true, Manual: true})
	b, a, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	must.Succeed(t, b.Start(must.Context(t)))
	m := openMeeting(t, cluster)
	m.join("one") // the balancer skips the stopped nodes
	m.join("two")
	m.waitForMedia()
	if m.countOffers() < 2 {
		t.Errorf("counted %d offers for two participants", m.countOffers())
	}

	connect := func(from *lab.Node, limit time.Duration) (err error) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		from.Do(func() {
			var conn net.Conn
			if conn, err = new(net.Dialer).DialContext(ctx, "tcp", b.HTTPS().String()); err == nil {
				err = conn.Close()
			}
		})
		return err
	}
	must.Succeed(t, cluster.Partition(a))
	if connect(a, 200*time.Millisecond) == nil {
		t.Error("a connection crossed the partition")
	}
	must.Succeed(t, connect(c, timeout))
	must.Succeed(t, b.Cut())
	if connect(c, 200*time.Millisecond) == nil {
		t.Error("a connection reached a node that is cut off")
	}
	if readMetric(t, b, "go_goroutines") == 0 {
		t.Error("a node that is cut off has no metrics")
	}
	must.Succeed(t, errors.Join(cluster.Database.Blackhole(), cluster.DropUDP(a, b), cluster.Heal()))
	must.Succeed(t, connect(a, timeout))
	must.Succeed(t, errors.Join(b.Suspend(), b.Resume()))
	m.waitForMedia()

	must.Succeed(t, b.Kill())
	if b.Running() {
		t.Error("a killed node is running")
	}
	cluster.Database.Stop()
	must.Succeed(t, errors.Join(cluster.Database.Start(), b.Start(must.Context(t))))
	must.Succeed(t, cluster.Close())
	if _, err := os.Stat(cluster.Dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the lab's directory after Close: %v", err)
	}
}
