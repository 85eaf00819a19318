//go:build linux

package installtest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// releasedChart is a commit with chart 0.1.
const releasedChart = "1d7e0e5b"

// controlPlane is an API server and a scheduler. Its nodes a1, a2, b1, b2, c1 and c2 have no kubelet,
// and are in the zones a, b and c.
type controlPlane struct {
	t   *testing.T
	dir string // has ca.crt and kubeconfig
}

func startControlPlane(t *testing.T) controlPlane {
	etcd, apiServer := suite.RequireTool(t, "kube-etcd"), suite.RequireTool(t, "kube-apiserver")
	createBridge(t)
	k, token := controlPlane{t, t.TempDir()}, rand.Text()
	files := createTLSSecret(t)
	files["tokens"] = token + ",admin,1,system:masters\n"
	files["kubeconfig"] = `{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}], users: [{name: u, user: {token: "` +
		token + `"}}], clusters: [{name: c, cluster: {server: "https://` + bridgeAddress + `:6443", certificate-authority: ca.crt}}]}`
	files["kubeconfig"] = "---\n" + files["kubeconfig"] // or it would be parsed as JSON
	for name, content := range files {
		writeFile(t, filepath.Join(k.dir, name), content, 0o600)
	}
	t.Setenv("KUBECONFIG", k.dir+"/kubeconfig")
	t.Setenv("KUBECACHEDIR", k.dir)
	t.Setenv("NO_PROXY", "*")
	start := func(program, args string) {
		cmd := exec.Command(program, strings.Fields(args)...)
		cmd.Dir = k.dir
		t.Cleanup(lab.StartProcess(t, nil, cmd).Kill)
	}
	start(etcd, "--data-dir=etcd")
	start(apiServer, `--etcd-servers=http://127.0.0.1:2379 --advertise-address=`+bridgeAddress+` --service-cluster-ip-range=198.19.0.0/24
		--tls-cert-file=tls.crt --tls-private-key-file=tls.key --token-auth-file=tokens --authorization-mode=RBAC
		--service-account-issuer=test --service-account-key-file=tls.crt --service-account-signing-key-file=tls.key
		--disable-admission-plugins=TaintNodesByCondition --feature-gates=PodTopologyLabelsAdmission=true`)
	must.Eventually(t, func() error { _, err := k.try("", "create", "serviceaccount", "default"); return err })
	start(filepath.Join(filepath.Dir(apiServer), "kube-scheduler"), "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0")
	nodes := ""
	for _, name := range []string{"a1", "a2", "b1", "b2", "c1", "c2"} {
		nodes += fmt.Sprintf(`{"apiVersion": "v1", "kind": "Node", "metadata": {"name": %q, "labels": {"kubernetes.io/hostname": %[1]q, %q: %q}},
			"status": {"capacity": {"cpu": "16", "memory": "32Gi", "pods": "100"}}}`, name, zoneLabel, name[:1])
	}
	must.Get(k.try(nodes, "create", "--validate=false", "-f", "-"))(t)
	return k
}

// try runs kubectl.
func (k controlPlane) try(input string, args ...string) (string, error) {
	cmd := exec.Command(suite.RequireTool(k.t, "kubectl"), args...)
	cmd.Stdin = strings.NewReader(input)
	return tryRun(cmd)
}

func (k controlPlane) getTemplate(set string) string {
	return must.Get(k.try("", "get", "statefulset", set, "-o", "jsonpath={.spec.template}"))(k.t)
}

// createPods does the work of the StatefulSet controller, without persistent volumes.
func (k controlPlane) createPods(set string, replicas int) {
	t, template, pods := k.t, k.getTemplate(set), ""
	var parsed struct{ Spec podSpec }
	must.Succeed(t, json.Unmarshal([]byte(template), &parsed))
	for _, c := range slices.Concat(parsed.Spec.InitContainers, parsed.Spec.Containers) {
		if len(c.Resources.Requests) != 2 {
			t.Errorf("%s requests %v", set, c.Resources.Requests)
		}
	}
	for i := range replicas {
		pods += strings.NewReplacer(`{"metadata":{`, fmt.Sprintf(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"%s-%d",`, set, i),
			`"volumes":[`, `"volumes":[{"name":"data","emptyDir":{}},`).Replace(template)
	}
	must.Get(k.try(pods, "create", "--validate=false", "-f", "-"))(t)
}

// TestChartOnAPIServer upgrades a release of chart 0.1, installs one with all services, and lets
// Kubernetes schedule its pods.
func TestChartOnAPIServer(t *testing.T) {
	binary := filepath.Join(unpackTarball(t, "helm", "kubectl"), "sotto")
	suite.RequireCommit(t, releasedChart)
	k := startControlPlane(t)
	run(t, "sh", "-ec", "git -C "+checkout+" archive "+releasedChart+" deploy/helm | tar -xC "+k.dir)
	const required = "--set=url=https://" + hostName + ",domain=" + domain + ",image.repository=sotto,backup.enabled=false"
	const services = "--set=sip.enabled=true,content.enabled=true,recorder.enabled=true,captions.enabled=true,streaming.enabled=true,streaming.image=ffmpeg"
	const own = "--set=storageClass=fast,core.storage=20Gi,core.resources.limits.cpu=200m"

	run(t, helm, "install", "old", k.dir+"/deploy/helm/sotto", required, own)
	run(t, helm, "upgrade", "old", chart, "--reuse-values", services)
	must.Succeed(t, contains(k.getTemplate("old-kms"), "--identity-token-file", "livenessProbe", `"requests"`))
	if identity := k.getTemplate("old-identity"); strings.Contains(identity, "DoNotSchedule") {
		t.Errorf("the first upgrade must suit the old pods and volumes: %s", identity)
	}
	run(t, helm, "upgrade", "old", chart, required, own, services, "--set=spread.machines=required")
	must.Succeed(t, contains(k.getTemplate("old-identity"), "--verifier-token-file", "DoNotSchedule"))

	run(t, helm, "install", "sotto", chart, required, services, "--set=core.zoneLookup=true")
	must.Succeed(t, contains(k.getTemplate("sotto-identity"), "--verifier-token-file", "DoNotSchedule"))
	var want []string
	for _, component := range components {
		k.createPods("sotto-"+component, 3)
		want = append(want, component+"=a", component+"=b", component+"=c")
	}
	must.Eventually(t, func() error {
		zones, _ := k.try("", "get", "pods", "-o", `jsonpath={range .items[*].metadata.labels}{.app\.kubernetes\.io/component}={.topology\.kubernetes\.io/zone} {end}`)
		return contains(zones, want...)
	})

	// Without the label on the pod, only the chart's service account can look the zone up.
	for account, want := range map[string]string{"sotto-core": "zone = 'b'", "default": "403 Forbidden"} {
		writeFile(t, k.dir+"/token", must.Get(k.try("", "create", "token", account))(t), 0o600)
		file := filepath.Join(t.TempDir(), "sotto.toml")
		cmd := exec.Command(binary, "kube", "set-zone", os.DevNull, file, "--credentials="+k.dir)
		cmd.Env = []string{"NODE_NAME=b2", "KUBERNETES_SERVICE_HOST=" + bridgeAddress, "KUBERNETES_SERVICE_PORT=6443"}
		out, _ := tryRun(cmd)
		config, _ := os.ReadFile(file)
		must.Succeed(t, contains(out+string(config), want))
	}
}
