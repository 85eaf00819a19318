//go:build linux

package installtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	helm  = checkout + "/.tools/helm/bin/helm"
	chart = checkout + "/deploy/helm/sotto"

	zoneLabel = "topology.kubernetes.io/zone"
)

// renderChart lints the chart with the given values, and returns its objects. Unless they say otherwise, it
// declines backups.
func renderChart(t *testing.T, host, values string) map[string]object {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	if !strings.HasPrefix(values, "backup:") {
		values = "backup: {enabled: false}\n" + values
	}
	writeFile(t, file, "url: https://"+host+"\ndomain: "+domain+"\nimage: {repository: sotto}\n"+values, 0o644)
	run(t, helm, "lint", "--strict", chart, "--values", file)
	return parseObjects(t, run(t, helm, "template", "sotto", chart, "--values", file))
}

func TestChartConfiguration(t *testing.T) {
	binary := filepath.Join(unpackTarball(t, "helm"), "sotto")
	run(t, helm, "lint", chart)
	const publicName = "meet.sotto-example.org" // ACME refuses reserved names; nothing connects to it
	backupKey, credentials := must.Get(age.GenerateX25519Identity())(t).Recipient().String(), filepath.Join(t.TempDir(), "credentials")
	writeFile(t, credentials, "id:secret", 0o600)
	for values, want := range map[string]string{
		"":                        `mode = "on"`,
		"tls: {secretName: meet}": "/run/tls/tls.crt",
		"accounts: false":         `domain = ""`,
		"backup: {key: " + backupKey + ", to: 'https://s3.example.net/b'}":                                                       "recordings = true",
		"content: {enabled: true}\ninbound: {enabled: true, smtp: true, url: 'https://hooks.example.org', tlsSecretName: hooks}": "/run/content/token\"\ninbound_token_file",
		`core: {port: 9443, config: {media: {max_sessions: 1000000}, log: {level: warn},
		  turn: {enabled: true, realms: [{name: "a'b", serves: [turn.example.org]}]}}}`: "max_sessions = 1000000",
	} {
		file := filepath.Join(t.TempDir(), "sotto.toml")
		config := renderChart(t, publicName, strings.ReplaceAll(values, "\t", ""))["ConfigMap/sotto-core"].Data["sotto.toml"]
		writeFile(t, file, strings.ReplaceAll(config, "/run/secret/backup-credentials", credentials), 0o644)
		must.Succeed(t, contains(config, want))
		run(t, binary, "config", "check", "-offline", file)
	}
	if out, err := tryRun(exec.Command(helm, "template", "sotto", chart)); err == nil || !strings.Contains(out, ": set ") {
		t.Errorf("without the required values: %v", out)
	}
}

func TestChartValuesForClouds(t *testing.T) {
	suite.Require(t, suite.Operations)
	suite.RequireTool(t, "helm")
	const values = `
priorityClassName: high
sip: {enabled: true}
captions: {enabled: true}
streaming: {enabled: true, image: ffmpeg, config: {streaming: {ingest_listen: ":1935"}}}`
	for _, source := range []string{"", "ExternalIP", "stun:stun.sotto.test"} {
		objects := renderChart(t, hostName, "publicAddress: "+source+values)
		for component, hasMedia := range map[string]bool{"core": true, "sip": true, "streaming": true, "captions": false, "kms": false} {
			pod, config := objects["StatefulSet/sotto-"+component].Spec.Template.Spec, objects["ConfigMap/sotto-"+component].Data["sotto.toml"]
			asksAPI := strings.Contains(fmt.Sprint(pod.InitContainers), "--external-ip") && objects["ServiceAccount/"+pod.ServiceAccountName].Kind != "" &&
				strings.Contains(fmt.Sprint(pod.Containers[0].VolumeMounts), "pod-config /etc/sotto")
			asksSTUN := strings.Contains(config, `public_addresses = ["stun:`)
			if asksAPI != (hasMedia && source == "ExternalIP") || asksSTUN != (hasMedia && strings.HasPrefix(source, "stun:")) || pod.PriorityClassName != "high" {
				t.Errorf("%s with publicAddress %q: %+v\n%s", component, source, pod, config)
			}
			if probe := pod.Containers[0].ReadinessProbe; component == "core" && probe.PeriodSeconds*probe.SuccessThreshold < 15 {
				t.Errorf("a rolling update leaves no time to choose standbys: %+v", probe)
			}
		}
	}
}

// createTLSSecret returns the keys of a Secret with a self-signed certificate for hostName and the
// database.
func createTLSSecret(t *testing.T) map[string]string {
	key := must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	template := &x509.Certificate{DNSNames: []string{hostName, "db1", "db2"}, IPAddresses: []net.IP{net.ParseIP(bridgeAddress)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	certificate := encode("CERTIFICATE", must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t))
	return map[string]string{"tls.crt": certificate, "ca.crt": certificate, "tls.key": encode("PRIVATE KEY", must.Get(x509.MarshalPKCS8PrivateKey(key))(t))}
}

// chartRun is a release of the chart whose pods run from the OCI image.
type chartRun struct {
	t        *testing.T
	image    image
	objects  map[string]object
	files    map[string]map[string]string // the Secrets, and the ConfigMaps as ConfigMap/NAME
	database *storetest.Server
	running  map[*pod]*lab.Process
}

var components = []string{"core", "identity", "kms", "sip", "content", "recorder", "streaming", "captions"}

func formatPodAddress(component string, replica int) string {
	return fmt.Sprintf("198.18.1.%d%d", slices.Index(components, component)+1, replica)
}

// prepareChart creates the databases and the Secrets with the commands of docs/operate/kubernetes.md.
func prepareChart(t *testing.T, values string) *chartRun {
	findArtifact(t, "oci.tar", "helm", "curl")
	createBridge(t)
	r := &chartRun{t: t, image: unpackImage(t, "sotto"), running: map[*pod]*lab.Process{}}
	r.objects = renderChart(t, hostName+":8443", "tls: {secretName: meet, privateCA: true}\n"+values)
	r.files = map[string]map[string]string{"meet": createTLSSecret(t), "sotto-streaming": {}, "sotto-captions": {}, "sotto-content": {"token": rand.Text()}, "sotto-recorder": {"token": rand.Text()}}
	r.database = startManagedDatabase(t)
	binary, secrets := r.image.root+"/usr/bin/sotto", filepath.Join(t.TempDir(), "secrets")
	run(t, binary, "kube", "secrets", secrets, "-domain", domain)
	for range 2 {
		run(t, binary, "kube", "databases", secrets, "postgres://admin:"+adminPassword+"@"+bridgeAddress+"/postgres?sslmode=verify-full&sslrootcert="+r.database.Dir+"/tls.crt")
	}
	for _, component := range components {
		name := "sotto-" + component
		r.files["ConfigMap/"+name] = r.objects["ConfigMap/"+name].Data
		for i, file := range must.Get(filepath.Glob(filepath.Join(secrets, component, "*")))(t) {
			if i == 0 {
				r.files[name] = map[string]string{}
			}
			r.files[name][filepath.Base(file)] = string(must.Get(os.ReadFile(file))(t))
		}
	}
	return r
}

func (r *chartRun) createPods(component string) (pods []*pod) {
	hosts := ""
	for service, names := range map[string]string{"core": "sotto-core " + hostName, "identity": "sotto-identity"} {
		for replica := range r.objects["StatefulSet/sotto-"+service].Spec.Replicas {
			hosts += formatPodAddress(service, replica) + " " + names + "\n"
		}
	}
	set := r.objects["StatefulSet/sotto-"+component]
	for replica := range set.Spec.Replicas {
		p := createPod(r.t, r.image, fmt.Sprint(set.Metadata.Name, "-", replica), formatPodAddress(component, replica), set.Spec.Template.Spec, r.files)
		writeFile(r.t, p.root+"/etc/hosts", hosts, 0o644)
		pods = append(pods, p)
	}
	return pods
}

// startPods starts pods in parallel, the last one first, and waits for their probes.
func (r *chartRun) startPods(pods ...*pod) []*pod {
	for _, p := range slices.Backward(pods) {
		r.running[p] = p.initialize()
	}
	for _, p := range pods {
		r.running[p] = p.startAfter(r.running[p])
	}
	for _, p := range pods {
		p.awaitProbes()
	}
	return pods
}

// TestChartRunsCluster runs all pods of the chart, and replaces some during a meeting (C18, TD9).
func TestChartRunsCluster(t *testing.T) {
	r := prepareChart(t, `
sip: {enabled: true}
content: {enabled: true, replicas: 1}
recorder: {enabled: true, replicas: 1}
captions: {enabled: true, replicas: 1}
streaming: {enabled: true, replicas: 1, image: ffmpeg, config: {streaming: {destinations: [site=/tmp]}}}`)
	core, identity, kms := r.startPods(r.createPods("core")...), r.createPods("identity"), r.createPods("kms")
	for _, p := range slices.Concat(identity, kms) {
		r.startPods(p)
	}
	awaitStatus(core[0], "N+1 holds")
	awaitStatus(core[0], "zone-of-sotto-core-2")
	if status := run(t, "curl", "-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "https://"+identity[0].address+":8443/v1/revocations"); status != "403" {
		t.Errorf("the revocations without the verifier token: status %s", status)
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r.files["meet"]["ca.crt"]))
	first, last := server{t, core[0].address + ":8443", roots}, server{t, core[2].address + ":8443", roots}
	key := first.createAccountAndKey(must.Get(identity[0].ctl("-json", "organisations", "list"))(t))
	r.checkFurtherServices(core[0], kms[0])

	held := last.holdMeeting(run(t, "cat", core[0].root+"/var/lib/sotto/owner-token"))
	for _, p := range core { // a rolling update
		main := p.spec.Containers[0]
		must.Succeed(t, contains(must.Get(p.exec(main, "", main.Lifecycle.PreStop.Exec.Command...))(t), "is empty"))
		must.Succeed(t, r.running[p].Stop())
		r.startPods(p)
		awaitStatus(p, "N+1 holds")
		held.expectMedia()
	}
	must.Succeed(t, r.running[identity[0]].Stop(), r.running[kms[0]].Stop())
	last.expectKey(key)
	r.checkLiveness(kms[1])
}

func (r *chartRun) checkFurtherServices(core, kms *pod) {
	t := r.t
	r.files["sotto-sip"]["token"], r.files["sotto-streaming"]["token"] = must.Get(core.ctl("sip", "token"))(t), must.Get(core.ctl("stream", "token"))(t)
	r.files["sotto-captions"]["token"] = must.Get(core.ctl("captions", "token"))(t)
	pods := r.startPods(slices.Concat(r.createPods("content"), r.createPods("recorder"), r.createPods("sip"), r.createPods("streaming"), r.createPods("captions"))...)
	sotto := func(p *pod, args ...string) string {
		return must.Get(p.exec(p.spec.Containers[0], "", append([]string{"sotto"}, args...)...))(t)
	}
	var officers []string
	key := sotto(pods[0], "content", "key", "search")
	for _, name := range []string{"first", "second"} {
		code, credential, stderr := lab.RunCommand(t, kms.network, kms.command(kms.spec.Containers[0], "sotto", "kms", "officers", "add", name))
		if code != 0 {
			t.Fatal(stderr)
		}
		officers = append(officers, credential)
	}
	for _, credential := range officers {
		must.Get(kms.exec(kms.spec.Containers[0], credential, "sotto", "content", "enable", "search", "--key", key, "--officer-file", "-"))(t)
	}
	run(t, "touch", pods[0].root+"/var/lib/sotto/content/search.key") // ends its wait of 30 s
	must.Eventually(t, func() error {
		out, _ := pods[0].exec(pods[0].spec.Containers[0], "", "sotto", "content", "status")
		return contains(out, "search: running")
	})
	for _, connector := range pods[1:] { // each has reached the KMS
		r.running[connector].AwaitOutput(t, "sotto kms approve")
	}
	must.Succeed(t, contains(sotto(core, "ctl", "sip", "status"), "sotto-sip-0", "sotto-sip-1"))
	for _, p := range pods {
		must.Succeed(t, r.running[p].Stop())
	}
}

// checkLiveness checks that a service is restarted when it is stuck, but not during an outage.
func (r *chartRun) checkLiveness(p *pod) {
	t, c := r.t, p.spec.Containers[0]
	// Only the service's own writes fail.
	must.Get(r.database.Query(t.Context(), "sotto_kms", "ALTER TABLE store_lane ADD CHECK (false) NOT VALID"))(t)
	must.Eventually(t, func() error { return contains(fmt.Sprint(p.probe(c.LivenessProbe)), "is stuck") })
	r.database.Stop()
	must.Succeed(t, p.probe(c.LivenessProbe), contains(fmt.Sprint(p.probe(c.ReadinessProbe)), "unavailable for writes"))
	must.Succeed(t, r.running[p].Signal(syscall.SIGSTOP), contains(fmt.Sprint(p.probe(c.LivenessProbe)), "deadline exceeded"))
	for _, process := range r.running {
		process.Kill()
	}
}

// TestChartPodsJoinSafely starts with the Secrets of chart 0.1, which have no join key.
func TestChartPodsJoinSafely(t *testing.T) {
	r := prepareChart(t, "accounts: false\ncore: {replicas: 2}")
	key := r.files["sotto-core"]["join-key"]
	delete(r.files["sotto-core"], "join-key")
	core := r.createPods("core")
	const keyFile = "/run/secret/join-key"
	waiting := core[0].initialize()
	waiting.AwaitOutput(t, "there is no join key")
	must.Get(core[0].exec(core[0].spec.InitContainers[1], "", "sotto", "ctl", "cluster", "init"))(t)
	founder := core[0].startAfter(waiting)
	core[0].awaitProbes()

	// The key works from the next start of a member, and no other key does.
	writeFile(t, core[0].root+keyFile, key, 0o644)
	must.Succeed(t, founder.Stop())
	r.startPods(core[0])
	writeFile(t, core[1].root+keyFile, key+"x", 0o644)
	waiting = core[1].initialize()
	waiting.AwaitOutput(t, "no member has started with this join key")
	writeFile(t, core[1].root+keyFile, key, 0o644)
	r.running[core[1]] = core[1].startAfter(waiting)
	core[1].awaitProbes()

	// A founder that has lost its volume neither creates a cluster nor displaces a member.
	seed := run(t, "cat", core[0].root+"/var/lib/sotto/seed")
	must.Succeed(t, r.running[core[0]].Stop())
	run(t, "find", core[0].root+"/var/lib/sotto", "-mindepth", "1", "-delete")
	waiting = core[0].initialize()
	waiting.AwaitOutput(t, "sotto ctl node remove sotto-core-0")

	// A member that starts without the key refuses it.
	must.Succeed(t, r.running[core[1]].Stop(), os.Remove(core[1].root+keyFile))
	second := core[1].startAfter(core[1].initialize())
	waiting.AwaitOutput(t, "token is unknown")
	must.Get(core[1].ctl("node", "remove", "sotto-core-0"))(t)
	writeFile(t, core[1].root+keyFile, key, 0o644)
	must.Succeed(t, second.Stop())
	core[1].startAfter(core[1].initialize())
	core[0].startAfter(waiting)
	core[0].awaitProbes()
	if run(t, "cat", core[0].root+"/var/lib/sotto/seed") != seed {
		t.Error("the founder has a new seed")
	}
}

func awaitStatus(p *pod, want string) {
	p.t.Helper()
	must.Eventually(p.t, func() error {
		status, err := p.ctl("cluster", "status")
		if err != nil {
			return err
		}
		return contains(status, want)
	})
}
