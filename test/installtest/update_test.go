//go:build linux

package installtest

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/releasetest"
)

// askUpgradeUnit sends a request as the appliance's user, and returns the response.
func (m *machine) askUpgradeUnit(action, version string) string {
	m.t.Helper()
	const client = `$s = IO::Socket::UNIX->new("/run/sotto-upgrade.sock") or die $!; print $s $ARGV[0]; print <$s>`
	return m.run(fmt.Sprintf(`runuser -u sotto -- perl -MIO::Socket::UNIX -e '%s' '{"action": %q, "version": %q}'`, client, action, version))
}

// awaitVersion waits until the binary, the package and the appliance have a version.
func (m *machine) awaitVersion(version string) {
	m.t.Helper()
	m.await("sotto version; dpkg -s sotto; systemctl show -p StatusText sotto; ! ls -d /usr/bin/.sotto-*",
		"sotto "+version+" ", "Version: "+version+"\n", "install ok installed", "Sotto "+version+" is serving")
}

// TestPackageUpgradesItself follows docs/operate/upgrading.md with the files of `make dist` (AU4, H4, L3).
func TestPackageUpgradesItself(t *testing.T) {
	m, shared := installPackage(t)
	feed, previous := releasetest.Start(t, netns.Address.String()), strings.Fields(m.run("sotto version"))[1]
	m.run("dpkg --compare-versions " + previous + " gt 0.1.0~dev+20991231000000.ffffffffffff") // as earlier packages are named
	older := feed.Publish("doc.go", "0.0.1")
	m.configure("[acme]\nmode = 'off'\n" + strings.NewReplacer("https://packages.example.org/sotto/feed.json", feed.URL, "ssh-ed25519 AAAA…", feed.Keys[0]).
		Replace(readBlock(t, "operate/upgrading.md", "[update]")))
	m.run("systemctl start sotto; systemd-analyze verify --man=no sotto-upgrade.service sotto-rollback.service")
	m.run("cat /var/lib/sotto/tls/cert* > /mnt/test/certificate.pem")
	s := server{t, netns.Address.String() + ":443", loadRoots(t, shared+"/certificate.pem")}

	// The unit makes its own checks.
	must.Succeed(t, contains(m.askUpgradeUnit("stage", "0.0.1"), "already installed"), contains(m.askUpgradeUnit("stage", "7.0.0"), "the feed offers"))
	older.Published = older.Published.AddDate(0, 0, -1)
	feed.WriteFeed(older)
	must.Succeed(t, contains(m.askUpgradeUnit("stage", "0.0.1"), "seen before"))
	feed.WriteFile("feed.json", []byte("{}"))
	must.Succeed(t, contains(m.askUpgradeUnit("stage", "0.0.1"), "does not match"))

	binary, next := releasetest.Renumber(t, 9)
	run(t, "go", "run", "-C", checkout+"/deploy/dist", ".", "-binary", binary, "-key", feed.KeyFile, "-out", feed.Dir)
	m.run("apt-mark hold sotto; sotto ctl update install")
	m.await("sotto ctl update", "Failed:", "Held packages")
	m.run("apt-mark unhold sotto")

	// The unit dies during a trial.
	m.askUpgradeUnit("stage", next)
	must.Succeed(t, contains(m.run("sotto version; systemctl kill --signal=KILL sotto-upgrade"), next))
	m.awaitVersion(previous)

	// The new process does not start.
	m.run("sed -i 's/^port = 443/port = 444/' " + configFile + "; sotto ctl update install")
	m.await("sotto ctl update", "Failed:", "media.port")
	m.run("sed -i 's/^port = 444/port = 443/' " + configFile + "; systemctl restart sotto")
	m.awaitVersion(previous)

	// apt fails after the new version has taken over.
	held := s.holdMeeting(m.run("cat /var/lib/sotto/owner-token"))
	m.run(`echo 'DPkg::Pre-Invoke {"false"};' > /etc/apt/apt.conf.d/fail; sotto ctl update install`)
	m.await("sotto ctl update", "Failed:", "Pre-Invoke")
	m.awaitVersion(previous)
	held.expectMedia()

	m.run("rm /etc/apt/apt.conf.d/fail\n" + readBlock(t, "operate/upgrading.md", "update install"))
	m.awaitVersion(next)
	m.await("sotto ctl activity", "update.installed", "update.failed", next)
	m.await("/proc/$(systemctl show --value -p MainPID sotto@kms)/exe version; ! systemctl is-active sotto-upgrade", next)
	held.expectMedia()
	held.leave()
	m.run(readBlock(t, "operate/upgrading.md", "update.window") + "systemctl restart sotto")
	m.awaitVersion(next)
	m.await("sotto ctl update", "Asia/Tokyo")
}

// TestBinaryIsVerifiedAndUpgradedByHand runs the commands of the manual for the binary alone.
func TestBinaryIsVerifiedAndUpgradedByHand(t *testing.T) {
	shared := unpackTarball(t, "systemd-nspawn", "nsenter")
	manifest := findArtifact(t, "web-client.sha256")
	run(t, "cp", manifest, manifest+".sig", findArtifact(t, "release-key.pub"), shared)
	m := bootMachine(t, shared, nil)
	m.run(`install /mnt/test/sotto /usr/local/bin/
		systemd-run --unit=sotto --service-type=notify -p NotifyAccess=all -E SOTTO_SERVER_EMBEDDERS=https://example.org sotto serve`)
	verify := "cd /mnt/test\n" + strings.Replace(readBlock(t, "operate/install.md", "verify-client"), "https://meet.example.org", "https://localhost:8443 --ca /var/lib/sotto/tls/cert*", 1)
	must.Succeed(t, contains(m.run(verify), "paths match"))

	binary, next := releasetest.Renumber(t, 9)
	writeFile(t, shared+"/sotto", replaceIndexPage(t, binary), 0o755)
	must.Succeed(t, contains(m.run("cd /mnt/test\n"+readBlock(t, "operate/upgrading.md", "/usr/local/bin/sotto")), " to "+next))
	m.expectFailure(verify, "/sign-in")
}

// replaceIndexPage returns the content of a binary with another page in place of its embedded index.html.
func replaceIndexPage(t *testing.T, binary string) string {
	genuine := string(must.Get(os.ReadFile(checkout + "/web/dist/index.html"))(t))
	before, after, found := strings.Cut(string(must.Get(os.ReadFile(binary))(t)), genuine)
	if !found {
		t.Fatal("the binary does not contain index.html")
	}
	return before + fmt.Sprintf("%-*s", len(genuine), "<!doctype html><title>Modified</title>") + after
}

// TestAptRepository installs from the repository as docs/operate/install.md says, unless its index is forged (L3).
func TestAptRepository(t *testing.T) {
	index := findArtifact(t, "InRelease", "systemd-nspawn", "nsenter")
	site := releasetest.Start(t, netns.Address.String())
	run(t, "cp", findArtifact(t, "Packages"), findArtifact(t, "keyring.gpg"), findArtifact(t, runtime.GOARCH+".deb"), site.Dir)
	m := bootMachine(t, site.Dir, nil)
	install := "cd /mnt/test\n" + strings.Replace(readBlock(t, "operate/install.md", "sources.list.d"),
		"https://packages.example.org/sotto", strings.TrimSuffix(site.URL, "/feed.json"), 1)
	site.WriteFile("InRelease", []byte(run(t, "sed", "s/Origin: Sotto/Origin: Other/", index)+"\n"))
	run(t, "touch", "--date=yesterday", site.Dir+"/InRelease") // or apt would reuse its copy for the genuine index
	m.expectFailure(install, "is not signed")
	run(t, "cp", index, site.Dir)
	m.run(install)
	must.Succeed(t, contains(m.run("sotto version"), "sotto "+m.run("dpkg-query -W -f '${Version}' sotto")+" "))
}
