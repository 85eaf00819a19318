//go:build linux

package installtest

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	edgeSetup     = "sotto-edge setup " + hostName
	readServerPID = "grep pid /var/lib/sotto/node.json"
)

// shareEdgePackage returns a directory with the package sotto-edge.
func shareEdgePackage(t *testing.T) (shared string) {
	shared = t.TempDir()
	run(t, "cp", findArtifact(t, "sotto-edge_*_"+runtime.GOARCH+".deb", "systemd-nspawn", "nsenter"), shared)
	return shared
}

func installEdge(t *testing.T, shared string) *machine {
	m := bootMachine(t, shared, nil)
	m.addHostName()
	must.Succeed(t, contains(m.run("dpkg -i /mnt/test/sotto-edge_*.deb"), "sotto-edge setup"))
	return m
}

func TestEdgeSetupRefusesBadInput(t *testing.T) {
	shared := shareEdgePackage(t)
	m := installEdge(t, shared)
	m.await("sotto-edge doctor", "not set up")
	const snapshot = "find /etc/sotto /etc/systemd/system /etc/sysctl.d /var/lib/sotto -maxdepth 2 2>&1 | sort || true; cat " + configFile + " || true; " + readServerPID + " || true"
	expectRefusals := func(cases map[string]string) {
		t.Helper()
		before := m.run(snapshot)
		for command, want := range cases {
			m.expectFailure(command, want)
		}
		if after := m.run(snapshot); after != before {
			t.Errorf("setup has changed the machine:\n%s\nbefore:\n%s", after, before)
		}
	}
	web, other := must.Get(net.Listen("tcp", ":443"))(t), must.Get(net.ListenPacket("udp", ":3478"))(t)
	defer other.Close()
	expectRefusals(map[string]string{edgeSetup + " --kernel-forwarding": "add --behind-proxy"})
	must.Succeed(t, web.Close())
	common := map[string]string{
		"runuser -u nobody -- " + edgeSetup:                           "as root",
		"sotto-edge setup example.org/meet":                           "not a host name",
		"sotto-edge setup unknown.sotto.test":                         "Create these DNS records",
		edgeSetup + " --set server.lisen=:1":                          "server.lisen",
		edgeSetup + " --set recording.enabled=true":                   "use the program sotto",
		edgeSetup + " --set media.bind_address=198.18.9.9":            "not an address of this machine",
		edgeSetup + " --set media.public_addresses=none.sotto.test":   "--set media.public_addresses=ADDRESS",
		edgeSetup + " --set media.port=3478":                          "another program uses UDP port 3478",
		edgeSetup + " --set turn.enabled=true":                        "another program uses UDP port 3478",
		edgeSetup + " --set server.data_dir=/srv/sotto":               "mount another disk",
		edgeSetup + " --set tls.cert_file=/no --set tls.key_file=/no": "tls.cert_file",
	}
	expectRefusals(common)

	// A start that fails is undone, and setup can be repeated.
	const breakUnit = `mkdir -p /run/systemd/system/sotto-edge.service.d; cd /run/systemd/system/sotto-edge.service.d
		printf '[Service]\nExecStartPre=/bin/sh -c "! grep -q warn /etc/sotto/sotto.toml"\n' > fail.conf; systemctl daemon-reload`
	const failing = edgeSetup + " --kernel-forwarding --set log.level=warn"
	m.run(breakUnit)
	m.expectFailure(failing, "the changes were undone")
	m.run("test ! -e " + configFile + " -a ! -e /etc/systemd/system/sotto-edge.service.d/20-kernel-forwarding.conf")
	ownerToken := m.run(edgeSetup + " 2>/dev/null")
	held := m.connectSelfSigned(shared, "/var/lib/sotto").holdMeeting(ownerToken)
	expectRefusals(common)
	pid := m.run(readServerPID)
	if must.Succeed(t, contains(m.run(edgeSetup), "nothing has changed", ownerToken)); m.run(readServerPID) != pid {
		t.Error("a repeated setup has restarted the server")
	}
	held.expectMedia()
	held.leave()
	text := m.run("cat " + configFile)
	if m.expectFailure(failing, "the changes were undone"); m.run("cat "+configFile) != text {
		t.Error("the configuration was not restored")
	}
	edited := m.run("echo '# warn' >> " + configFile + "; cat " + configFile)
	if m.expectFailure(edgeSetup, configFile+".edited"); m.run("cat "+configFile) != text || m.run("cat "+configFile+".edited") != edited {
		t.Error("an edit that cannot start was not set aside")
	}
	m.connectSelfSigned(shared, "/var/lib/sotto").holdMeeting(ownerToken).leave()

	must.Succeed(t, contains(m.run(edgeSetup+" --behind-proxy"), "proxy_pass https://127.0.0.1:8443"))
	must.Succeed(t, must.Get(net.Listen("tcp", ":443"))(t).Close())
	m.run("dpkg --purge sotto-edge; test -s /var/lib/sotto/seed -a -s " + configFile + "; ! systemctl is-active sotto-edge")
}

// serveDNS answers every A query with one address, on the bridge.
func serveDNS(t *testing.T, address string) {
	conn := must.Get(net.ListenPacket("udp", bridgeAddress+":53"))(t)
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		_ = dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
			reply := new(dns.Msg).SetReply(query)
			if q := query.Question[0]; q.Qtype == dns.TypeA {
				reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.ParseIP(address)}}
			}
			_ = w.WriteMsg(reply)
		}))
	}()
}

// TestEdgeInACloud has a NAT, and an image that maps the machine's name to loopback.
func TestEdgeInACloud(t *testing.T) {
	const address, public = "198.18.1.2", "198.19.0.7"
	shared := shareEdgePackage(t)
	requireRelease(t, "curl")
	createBridge(t)
	serveDNS(t, public)
	network := attachNetwork(t, address)
	m := bootMachine(t, shared, network)
	m.run("dpkg -i /mnt/test/*.deb; echo 127.0.1.1 " + hostName + " >> /etc/hosts; echo nameserver " + bridgeAddress + " > /etc/resolv.conf")
	must.Succeed(t, contains(m.run(edgeSetup+" --kernel-forwarding --set turn.enabled=true"), public+", which is not on this machine", "in the kernel"))
	m.await("sotto-edge doctor | grep addresses", "ok", address+", "+public)

	s := m.connectSelfSigned(shared, "/var/lib/sotto")
	s.address = address + ":443"
	held := s.holdMeeting(m.run("cat /var/lib/sotto/owner-token"))
	awaitKernelPackets(t, network)
	held.leave()
	m.run("sotto-edge setup kernel-forwarding off; systemctl restart sotto-edge")
	m.awaitCapabilities(lab.CapBind, lab.CapBind)
	m.await("sotto-edge doctor | grep fan-out", "sotto-edge setup kernel-forwarding on")
}

// TestEdgeAdoptsManualInstallation starts from the quick start of 1.1.0, which needs a restart.
func TestEdgeAdoptsManualInstallation(t *testing.T) {
	shared := shareEdgePackage(t)
	suite.RequireCommit(t, releaseWithPlainState)
	run(t, "cp", locateEarlierEdge(), shared)
	show := func(file string) string { return run(t, "git", "show", releaseWithPlainState+":"+file) + "\n" }
	writeFile(t, filepath.Join(shared, "sotto-edge.service"), show("deploy/edge/sotto-edge.service"), 0o644)
	_, install, _ := strings.Cut(show("docs/start/meetings.md"), "```sh\ninstall ")
	install, _, _ = strings.Cut("install "+install, "```")

	for name, c := range map[string]struct{ edit, unit string }{
		"as released": {"true", "/lib/systemd/system/sotto-edge.service"},
		"edited unit": {"echo '# mine' >> /etc/systemd/system/sotto-edge.service", "/etc/systemd/system/sotto-edge.service"},
	} {
		t.Run(name, func(t *testing.T) {
			m := bootMachine(t, shared, nil)
			m.addHostName()
			m.run(adaptCommands(install) + "\n" + c.edit + "; systemctl enable --now sotto-edge")
			ownerToken, text, pid := m.run("cat /var/lib/sotto/owner-token"), m.run("cat "+configFile), m.run(readServerPID)
			held := m.connectSelfSigned(shared, "/var/lib/sotto").holdMeeting(ownerToken)

			must.Succeed(t, contains(m.run("dpkg -i /mnt/test/*.deb 2>&1"), "too old for an upgrade in place", "systemctl restart sotto-edge"))
			if held.expectMedia(); m.run(readServerPID) != pid {
				t.Error("the earlier version has stopped serving")
			}
			held.leave()
			m.run("systemctl restart sotto-edge")
			held = m.connectSelfSigned(shared, "/var/lib/sotto").holdMeeting(ownerToken)
			must.Succeed(t, contains(m.run("sotto-edge version"), readRevision(t)), contains(m.run("systemctl show -p FragmentPath sotto-edge"), c.unit))
			m.run("test -e /etc/systemd/system/multi-user.target.wants/sotto-edge.service")
			must.Succeed(t, contains(m.run("dpkg -i /mnt/test/*.deb"), "Upgraded", "Meetings: 1"))
			must.Succeed(t, contains(m.run(edgeSetup), ownerToken, "nothing has changed"))
			if held.expectMedia(); m.run("cat "+configFile) != text {
				t.Error("the configuration has changed")
			}
			held.leave()
			m.run("systemctl restart sotto-edge")
			m.connectSelfSigned(shared, "/var/lib/sotto").holdMeeting(ownerToken).leave()
			m.run("dpkg -r sotto-edge; test ! -L /usr/local/bin/sotto-edge")
		})
	}
}

func TestEdgeBackupAndRestore(t *testing.T) {
	shared := shareEdgePackage(t)
	backup := readBlock(t, "operate/sotto-edge.md", "edge backup")
	restore := strings.Replace(strings.TrimSpace(readBlock(t, "operate/sotto-edge.md", "edge restore")), "/var/backups/sotto", "/mnt/test/saved", 1) + " < /mnt/test/key"
	m := installEdge(t, shared)
	ownerToken := m.run(edgeSetup + " 2>/dev/null")
	s := m.connectSelfSigned(shared, "/var/lib/sotto")
	held := s.holdMeeting(ownerToken)
	m.run("sotto-edge ctl admin-tokens create nightly --role viewer")
	m.run(backup)
	m.await("sotto-edge doctor", "is on the disk of the data", "/etc/sotto/backup-key")
	m.run("cp -r /var/backups/sotto /mnt/test/saved; mv /etc/sotto/backup-key /mnt/test/key")

	m.run("cd /mnt/test; head -c -9 $(ls saved/core/*full*.age | head -1) > cut.age")
	m.expectFailure(strings.Replace(restore, "--force", "", 1), "--force stops it")
	m.expectFailure(strings.Replace(restore, "saved", "cut.age", 1), "cut.age")
	m.expectFailure(strings.Replace(restore, "/mnt/test/key", "/etc/passwd", 1), "private keys")
	held.expectMedia()
	held.leave()
	m.destroy()

	m = installEdge(t, shared)
	m.run(edgeSetup)
	for _, damage := range []string{"true", "systemctl stop sotto-edge; yes | head -c 9999 > /var/lib/sotto/core.db || true; systemctl start --no-block sotto-edge"} {
		m.run(damage)
		must.Succeed(t, contains(m.run(restore), "restored", "is running again"), contains(m.run("sotto-edge ctl admin-tokens list"), "nightly"))
		if foreign := m.run("find /var/lib/sotto ! -user sotto"); foreign != "" {
			t.Errorf("the server's user does not own:\n%s", foreign)
		}
		server{t, netns.Address.String() + ":443", s.roots}.holdMeeting(ownerToken).leave()
		m.run("sotto-edge backup --accept-destination /var/backups/sotto")
	}
}

func TestChartRunsEdge(t *testing.T) {
	r := &chartRun{t: t, image: unpackImage(t, "sotto-edge"), running: map[*pod]*lab.Process{}}
	requireRelease(t, "helm", "curl")
	createBridge(t)
	const values = "program: sotto-edge\naccounts: false\ntls: {secretName: meet}\ncore: {kernelForwarding: true, config: {turn: {enabled: true}}}"
	r.objects, r.database = renderChart(t, hostName+":8443", values), startManagedDatabase(t)
	must.Get(r.database.Query(t.Context(), "postgres", "CREATE DATABASE sotto OWNER admin"))(t)
	r.files = map[string]map[string]string{
		"meet": createTLSSecret(t), "ConfigMap/sotto-core": r.objects["ConfigMap/sotto-core"].Data,
		"sotto-core": {"join-key": rand.Text() + rand.Text(), "database": fmt.Sprintf("postgres://admin:%s@%s/sotto?sslmode=require", adminPassword, bridgeAddress)},
	}
	core := r.startPods(r.createPods("core")...)
	awaitStatus(core[0], "zone-of-sotto-core-2")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r.files["meet"]["ca.crt"]))
	held := server{t, core[0].address + ":8443", roots}.holdMeeting(run(t, "cat", core[0].root+"/var/lib/sotto/owner-token"))
	main := core[1].spec.Containers[0]
	preStop := main.Lifecycle.PreStop.Exec.Command
	must.Get(os.Stat(r.image.root + "/usr/bin/" + preStop[0]))(t)
	must.Succeed(t, contains(must.Get(core[1].exec(main, "", preStop...))(t), "is empty"))
	held.expectMedia()
	held.leave()

	out, _ := tryRun(exec.Command(helm, "template", "sotto", chart, "--set=program=sotto-edge,url=https://a,domain=a,image.repository=a,backup.enabled=false"))
	must.Succeed(t, contains(out, "set accounts=false"))
}
