//go:build linux

package clustertest

import (
	"crypto/tls"
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Unlike a kill, the lab's freeze and power loss leave a connection open and unanswered.
func TestMachineFaultsCloseNoConnection(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 1})
	n := cluster.Nodes[0]
	expectSilence := func(fault string, inject func() error) *tls.Conn {
		conn := must.Get(tls.Dial("tcp", n.HTTPS().String(), &tls.Config{RootCAs: cluster.TLS.RootCAs, ServerName: "localhost"}))(t)
		t.Cleanup(func() { _ = conn.Close() })
		must.Succeed(t, inject())
		<-time.After(time.Second) // for the signal to reach every thread
		must.Get(io.WriteString(conn, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"))(t)
		must.Succeed(t, conn.SetReadDeadline(time.Now().Add(time.Second)))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read after a %s: %v, want a timeout", fault, err)
		}
		return conn
	}
	conn := expectSilence("freeze", n.Freeze)
	must.Succeed(t, n.Thaw(), conn.SetReadDeadline(time.Now().Add(time.Minute)))
	must.Get(conn.Read(make([]byte, 1)))(t)
	expectSilence("power loss", n.PowerOff)
}
