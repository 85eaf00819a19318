//go:build linux

package installtest

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/pgserver"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

const (
	bridgeAddress = "198.18.1.1" // of the test itself
	adminPassword = "administrator"
)

func createBridge(t *testing.T) {
	run(t, "sh", "-ec", "ip link add br0 address 02:00:00:00:00:01 up type bridge; ip addr add "+bridgeAddress+"/24 dev br0")
	t.Cleanup(func() { _ = exec.Command("ip", "link", "delete", "br0").Run() })
}

// attachNetwork returns a network namespace with an address on the bridge.
func attachNetwork(t *testing.T, address string) *netns.Machine {
	network := must.Get(netns.NewMachine())(t)
	t.Cleanup(network.Close)
	run(t, "ip", "link", "add", fmt.Sprint("veth", network.TID()), "master", "br0", "up", "type", "veth", "peer", "name", "eth0", "netns", fmt.Sprint(network.TID()))
	must.Succeed(t, network.IP("addr add "+address+"/24 dev eth0"), network.IP("link set eth0 up"))
	return network
}

// startManagedDatabase starts PostgreSQL on the bridge as a provider would: it requires TLS and
// passwords, and the role admin is no superuser. Its directory has the certificate, tls.crt.
func startManagedDatabase(t *testing.T) *storetest.Server {
	storetest.Need(t)
	s := must.Get(pgserver.Init())(t)
	for name, content := range createTLSSecret(t) {
		writeFile(t, s.Dir+"/"+name, content, 0o600)
		run(t, "chown", "postgres", s.Dir+"/"+name)
	}
	writeFile(t, s.DataDir()+"/pg_hba.conf", "local all postgres trust\nhostssl all all all scram-sha-256\n", 0o600)
	must.Succeed(t, s.Start("listen_addresses="+bridgeAddress, "max_connections=200", "ssl=on", "ssl_cert_file="+s.Dir+"/tls.crt", "ssl_key_file="+s.Dir+"/tls.key"))
	t.Cleanup(func() { _ = s.Close() }) // a test may have stopped it
	must.Get(s.Query(t.Context(), "postgres", "CREATE ROLE admin LOGIN CREATEROLE CREATEDB PASSWORD '"+adminPassword+"'"))(t)
	return s
}
