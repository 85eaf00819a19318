//go:build linux

package installtest

import (
	"crypto/rand"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestRelayChart runs the pod of the chart sotto-turn from its image.
func TestRelayChart(t *testing.T) {
	for engine, value := range map[string]string{"tcx": "true", "batch": "false"} {
		t.Run(engine, func(t *testing.T) {
			i := unpackImage(t, "sotto-turn")
			requireRelease(t, "helm", "curl", "turnutils_uclient")
			values := "--set=image.repository=sotto-turn,secretName=turn,tls.secretName=tls,adminPort=8444,kernelForwarding=" + value
			run(t, helm, "lint", "--strict", chart+"-turn", values)
			objects, secret := parseObjects(t, run(t, helm, "template", "turn", chart+"-turn", values)), rand.Text()
			files := map[string]map[string]string{
				"ConfigMap/turn": objects["ConfigMap/turn"].Data, "turn": {"secrets": rand.Text() + "\n" + secret + "\n"}, "tls": createTLSSecret(t),
			}
			createBridge(t)
			p := createPod(t, i, "turn", relayAddress, objects["DaemonSet/turn"].Spec.Template.Spec, files)
			p.startAfter(nil).AwaitOutput(t, `"engine":"`+engine)
			p.awaitProbes()
			awaitRelayCertificate(t, files["tls"]["tls.crt"])
			must.Succeed(t, contains(run(t, "turnutils_uclient", "-y", "-c", "-n", "5", "-W", secret, relayAddress), "tot_recv_msgs=10"))
			must.Get(p.ctl("turn", "list"))(t)
		})
	}
}
