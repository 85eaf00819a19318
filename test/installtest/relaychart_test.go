//go:build linux

package installtest

import (
	"crypto/rand"
	"net"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/turntest"
)

// TestRelayChart runs the pod of the chart sotto-turn from its image, and replaces it during a call (N16).
func TestRelayChart(t *testing.T) {
	for engine, value := range map[string]string{"tcx": "true", "batch": "false"} {
		t.Run(engine, func(t *testing.T) {
			i := unpackImage(t, "sotto-turn")
			requireRelease(t, "helm", "curl", "turnutils_uclient")
			values := "--set=image.repository=sotto-turn,secretName=turn,tls.secretName=tls,adminPort=8444,kernelForwarding=" + value
			run(t, helm, "lint", "--strict", chart+"-turn", values)
			objects, secret := parseObjects(t, run(t, helm, "template", "turn", chart+"-turn", values)), turntest.Secret
			files := map[string]map[string]string{
				"ConfigMap/turn": objects["ConfigMap/turn"].Data, "turn": {"secrets": rand.Text() + "\n" + secret + "\n"}, "tls": createTLSSecret(t),
			}
			createBridge(t)
			p := createPod(t, i, "turn", relayAddress, objects["DaemonSet/turn"].Spec.Template.Spec, files)
			relay := p.startAfter(p.initialize())
			relay.AwaitOutput(t, `"engine":"`+engine)
			p.awaitProbes()
			awaitRelayCertificate(t, files["tls"]["tls.crt"])
			must.Succeed(t, contains(run(t, "turnutils_uclient", "-y", "-c", "-n", "5", "-W", secret, relayAddress), "tot_recv_msgs=10"))
			must.Get(p.ctl("turn", "list"))(t)

			allocate := func(user string) *turntest.Client {
				return turntest.NewClient(t, must.Get(net.Dial("udp", relayAddress+":3478"))(t), user).Allocate(turntest.UDP)
			}
			ann, bob := allocate("ann"), allocate("bob")
			turntest.Exchange(ann, bob)
			objects = parseObjects(t, run(t, helm, "template", "turn", chart+"-turn", values, "--set=config.turn.user_allocations=400"))
			files["ConfigMap/turn"] = objects["ConfigMap/turn"].Data
			must.Succeed(t, relay.Stop())
			p = p.createSuccessor(objects["DaemonSet/turn"].Spec.Template.Spec, files)
			p.startAfter(p.initialize())
			p.awaitProbes()
			must.Succeed(t, contains(must.Get(p.ctl("turn", "list"))(t), "ann", "bob"))
			ann.SendOnChannel(0x4000, "after the upgrade")
			bob.ExpectOnChannel(0x4001, "after the upgrade")
			ann.Expect(0, stun.MethodRefresh)
		})
	}
}
