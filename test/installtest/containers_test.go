//go:build linux

package installtest

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// deployment runs the blocks of the container guide for one program in one engine.
type deployment struct {
	guest
	engine, program string
	backupKey       *age.X25519Identity
}

func (g guest) runDeployment(name, engine, program string, test func(deployment)) {
	cleanUp := fmt.Sprintf("%s logs --tail 60 %s; %[1]s rm -f %[2]s; rm -r %[2]s", engine, program)
	g.runSubtest(name, cleanUp, func(g guest) {
		g.run(fmt.Sprintf("cp -r /mnt/compose/%s .; ln -s /mnt/test/%[1]s_*_oci.tar %[1]s", program))
		test(deployment{g, engine, program, must.Get(age.GenerateX25519Identity())(g.t)})
	})
}

var programName = regexp.MustCompile(`(localhost/| |")sotto([ :_"])`)

// paste runs a block with its placeholders filled in, and with an input.
func (d deployment) paste(block, input string) string {
	d.t.Helper()
	block = strings.NewReplacer("meet.example.org", hostName, "turn.example.org", hostName, "example.org", domain,
		"VERSION", version.Number(), "age1…", d.backupKey.Recipient().String()).Replace(block)
	return must.Get(d.try("cd "+d.program+"\n"+programName.ReplaceAllString(block, "${1}"+d.program+"$2"), input))(d.t)
}

func (d deployment) follow(block string) string {
	d.t.Helper()
	return d.paste(block, "")
}

// listLabVariables returns the settings for the lab's CA and private addresses.
func (d deployment) listLabVariables() []string {
	return []string{"SOTTO_ACME_DIRECTORY=" + d.ca.Directory, "SOTTO_ACME_CA_FILE=" + guestCAFile, "SOTTO_TURN_ALLOW_PEERS=" + bridgeAddress + "/32"}
}

func (d deployment) startCompose(block string) {
	d.t.Helper()
	d.follow(readBlock(d.t, "operate/containers.md", "docker load"))
	d.follow(fmt.Sprintf(`printf '%%s\n' %s >> .env; sed -i '/- data:/a\      - %s:%[2]s' compose.yaml`, strings.Join(d.listLabVariables(), " "), guestCAFile))
	d.follow(block)
	d.awaitHealth()
}

func (d deployment) awaitHealth() {
	d.t.Helper()
	if d.engine == "podman" {
		d.await("podman healthcheck run " + d.program)
	} else {
		d.await("docker inspect -f '{{json .State.Health}}' "+d.program, `"healthy"`)
	}
}

// upgrade replaces the container with one of another image, which has the same program.
func (d deployment) upgrade() {
	d.t.Helper()
	d.follow("echo 'FROM localhost/sotto:VERSION' | docker build -q --label next -t localhost/sotto:next -")
	d.follow(strings.ReplaceAll(readBlock(d.t, "operate/containers.md", "s|^IMAGE="), "VERSION", "next"))
	d.awaitHealth()
	must.Succeed(d.t, contains(d.run("docker inspect -f '{{.Config.Image}}' "+d.program), ":next"))
}

func (d deployment) forwardInKernel() {
	d.t.Helper()
	d.follow(readBlock(d.t, "operate/containers.md", "compose.override.yaml"))
	d.awaitHealth()
}

func (d deployment) readOwnerToken() string {
	return d.follow(strings.NewReplacer("docker", d.engine, "sotto-edge", d.program).Replace(readBlock(d.t, "operate/containers.md", "owner-token")))
}

func (d deployment) expectConsole() {
	must.Succeed(d.t, contains(run(d.t, "curl", "-fsSk", "--noproxy", "*", adminURL+"/console/"), "<html"))
}

func bootContainerHost(t *testing.T, kernel string) guest {
	g := bootGuest(t, kernel)
	must.Succeed(t, contains(g.run(readBlock(t, "operate/containers.md", "sysctl")+"cat /proc/sys/net/core/[rw]mem_max"), "4194304\n4194304"))
	return g
}

func TestDocker(t *testing.T) {
	g := bootContainerHost(t, "6.1")
	g.runDeployment("sotto", "docker", "sotto", testComposedAppliance)
	g.runDeployment("edge", "docker", "sotto-edge", testComposedEdge)
	g.runDeployment("turn", "docker", "sotto-turn", testComposedRelay)
	g.runDeployment("run", "docker", "sotto-turn", testRelayCommands)
}

func testComposedAppliance(d deployment) {
	t := d.t
	d.startCompose(readBlock(t, "operate/containers.md", "EMAIL_DOMAIN"))
	s := d.awaitCertificate("443")
	d.expectConsole()
	printCodes := readBlock(t, "operate/containers.md", "setup-code")
	d.await("cd sotto; "+printCodes, "CLAIM CODE")
	key := s.createKey(s.connectKMS(appliancelab.ClaimCode.FindString(d.follow(printCodes))))
	kit := d.paste(readBlock(t, "operate/containers.md", "recovery-kit"), d.backupKey.String())
	must.Succeed(t, contains(d.follow("docker-compose exec -T sotto sotto backup; docker-compose down --volumes"), "recordings"))
	d.paste(readBlock(t, "operate/containers.md", "restore --kit"), kit)
	d.awaitHealth()
	d.upgrade()
	d.awaitCertificate("443").expectKey(key)
}

func testComposedEdge(d deployment) {
	t := d.t
	d.startCompose(readBlock(t, "operate/containers.md", "up -d sotto-edge"))
	token := d.readOwnerToken()
	d.follow("docker-compose exec -T sotto-edge sotto-edge backup; docker-compose down --volumes")
	d.paste(readBlock(t, "operate/containers.md", "sotto-edge restore"), d.backupKey.String())
	d.awaitHealth()
	d.forwardInKernel()
	d.expectKernelMedia(d.awaitCertificate("443").holdMeeting(token))
}

func testComposedRelay(d deployment) {
	t := d.t
	d.startCompose(readBlock(t, "operate/containers.md", "echo TURN_SECRET"))
	d.awaitCertificate("5349")
	secret := d.follow("sed -n s/^TURN_SECRET=//p .env")
	openChannel(t, secret)()
	must.Succeed(t, contains(d.follow(readBlock(t, "operate/containers.md", "ctl turn list")), bridgeAddress))
	d.forwardInKernel()
	d.expectKernelRelay(secret)
}

func TestPodman(t *testing.T) {
	g := bootContainerHost(t, "6.12")
	g.runDeployment("turn", "podman", "sotto-turn", testRelayCommands)
	g.runDeployment("edge", "podman", "sotto-edge", func(d deployment) {
		d.startContainer(removeLine(readBlock(d.t, "operate/containers.md", "SOTTO_KMS_DOMAIN"), "SOTTO_KMS_DOMAIN"), readBlock(d.t, "operate/containers.md", "--entrypoint"))
		d.expectKernelMedia(d.awaitCertificate("443").holdMeeting(d.readOwnerToken()))
		d.follow("podman exec sotto-edge sotto-edge backup; ls backups/core/*.age")
	})
	g.runDeployment("sotto", "podman", "sotto", func(d deployment) {
		d.startContainer(readBlock(d.t, "operate/containers.md", "SOTTO_KMS_DOMAIN"), "")
		d.awaitCertificate("443")
		d.expectConsole()
		d.await("podman logs sotto 2>&1", "sotto ctl organisations list", "sotto kms setup-code")
		must.Succeed(d.t, contains(d.follow("podman exec sotto sotto backup"), "recordings"))
		must.Succeed(d.t, contains(d.paste(readBlock(d.t, "operate/containers.md", "podman exec -i"), d.backupKey.String()), "/backups"))
	})
}

func removeLine(block, marker string) string {
	return regexp.MustCompile(`.*`+marker+`.*\n`).ReplaceAllString(block, "")
}

// startContainer runs a block of Podman's with further options, in place of an earlier container.
func (d deployment) startContainer(block, options string) {
	d.t.Helper()
	options = fmt.Sprintf("%s -v %s:%[2]s -e %s", strings.TrimSpace(options), guestCAFile, strings.Join(d.listLabVariables(), " -e "))
	block = "podman rm -f " + d.program + "\n" + strings.Replace(block, "podman run", "podman run "+options, 1)
	if d.engine == "podman" {
		d.follow(block)
		d.awaitHealth()
		return
	}
	d.follow(strings.ReplaceAll(removeLine(block, "--health-cmd"), "podman", "docker"))
	d.await(fmt.Sprintf("docker exec %s %[1]s ctl ready", d.program), "ok")
}

func testRelayCommands(d deployment) {
	t, secret := d.t, rand.Text()
	block := strings.ReplaceAll(readBlock(t, "operate/containers.md", "YOUR_SECRET"), "YOUR_SECRET", secret)
	d.startContainer(block, "")
	d.awaitCertificate("443")
	openChannel(t, secret)()

	block = removeLine(block, "podman load")
	d.startContainer(block, readBlock(t, "operate/containers.md", "--entrypoint"))
	d.expectKernelRelay(secret)
	status := d.run("cat /proc/$(" + d.engine + " inspect -f '{{.State.Pid}}' sotto-turn)/status; " + d.engine + " stop sotto-turn")
	must.Succeed(t, contains(status, fmt.Sprintf("CapPrm:\t%016x", lab.CapBind|lab.CapNetAdmin)))

	refusals := map[string]string{
		"-v /opt:/var/lib/sotto IMAGE":                       "chown -R 65532:65532",
		"--cap-drop ALL -e SOTTO_TURN_TLS_LISTEN=:443 IMAGE": "--cap-add NET_BIND_SERVICE",
		"--entrypoint sotto-with-ebpf IMAGE serve":           "the container needs the capabilities",
		"IMAGE ctl ready":                                    "serve --admin",
	}
	if d.engine == "podman" {
		refusals["--cap-add BPF,PERFMON,NET_ADMIN --entrypoint sotto-with-ebpf -e SOTTO_TURN_ENGINE=tcx IMAGE serve"] = "a seccomp filter blocks"
	} else { // the default entry point passes no capability for eBPF
		refusals["--cap-add SYS_ADMIN --cap-add NET_ADMIN -e SOTTO_TURN_ENGINE=tcx IMAGE"] = "not permitted to use eBPF"
	}
	for args, want := range refusals {
		out := d.follow("! " + d.engine + " run --rm --network host " + strings.Replace(args, "IMAGE", "localhost/sotto:VERSION", 1) + " 2>&1")
		if err := contains(out, want); err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
}
