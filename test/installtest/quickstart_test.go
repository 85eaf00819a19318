//go:build linux

package installtest

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// bootWithCA boots a machine that has a DNS name, and starts a CA whose directory the machine trusts.
func bootWithCA(t *testing.T, shared string) (*machine, *acmetest.CA) {
	m := bootMachine(t, shared, nil)
	m.addHostName()
	ca := acmetest.Start(t, acmetest.Config{Address: netns.Address, TLSPort: 443, HTTPPort: 80})
	run(t, "cp", ca.DirectoryRootFile, filepath.Join(shared, "acme.pem"))
	m.trustCA(m.run("cat /mnt/test/acme.pem"))
	return m, ca
}

func awaitCertificate(t *testing.T, ca *acmetest.CA) server {
	s := server{t, netns.Address.String() + ":443", ca.Roots}
	must.Eventually(t, func() error {
		_, err := ca.FetchCertificate(t.Context(), s.address, hostName)
		return err
	})
	return s
}

func TestMeetingsQuickStart(t *testing.T) {
	m, ca := bootWithCA(t, shareEdgePackage(t))
	out := m.run(adaptCommands(readBlock(t, "start/meetings.md", "apt install")) + " --set acme.directory=" + ca.Directory)
	t.Log(out)
	ownerToken := out[strings.LastIndex(out, "\n")+1:]
	must.Succeed(t, contains(out, "issued for "+hostName, "this machine"))
	awaitCertificate(t, ca).holdMeeting(ownerToken).leave()
	if strings.Contains(m.run("journalctl -u sotto-edge"), ownerToken) {
		t.Error("the journal has the owner token")
	}

	out = m.run(readBlock(t, "start/meetings.md", "tokens opener"))
	must.Succeed(t, contains(out, `"Ben"`))
	awaitCertificate(t, ca).holdMeeting(strings.Fields(out)[0]).leave()

	report := m.run(readBlock(t, "start/meetings.md", "doctor"))
	if t.Log(report); strings.Contains(report, "`sotto ") {
		t.Error("the report advises a command of sotto")
	}
	m.run(`test -z "$(systemd-analyze verify --man=no sotto-edge.service 2>&1)"; systemctl is-enabled sotto-edge
		systemd-analyze security --threshold=20 sotto-edge.service; systemctl reload sotto-edge; sotto-edge ctl conferences`)

	run(t, "cp", findArtifact(t, runtime.GOARCH+".deb"), m.locateFile("/mnt/test"))
	m.run(adaptCommands(readBlock(t, "operate/sotto-edge.md", "identity.domain")))
	m.await(readBlock(t, "operate/sotto-edge.md", "setup-code"), "CLAIM CODE", "example.org")
	awaitCertificate(t, ca).holdMeeting(ownerToken).leave()
	m.expectFailure("systemctl is-active sotto-edge", "inactive")
}

func TestOrganizationQuickStart(t *testing.T) {
	shared := t.TempDir()
	run(t, "cp", findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter"), shared)
	m, ca := bootWithCA(t, shared)
	install, setup, _ := strings.Cut(strings.TrimSpace(readBlock(t, "start/organization.md", "sotto setup")), "\n")
	m.run(adaptCommands(install))
	answers := strings.Join([]string{"", "", "", "y", "y", password, password, ""}, `\r`)
	out := m.run(adaptCommands(fmt.Sprintf("printf '%s' | script -qec '%s --set acme.directory=%s' /dev/null", answers, setup, ca.Directory)))
	must.Succeed(t, contains(out, "recovery kit", hostName+"/console"))
	awaitCertificate(t, ca).holdMeeting(m.run("cat /var/lib/sotto/owner-token")).leave()
	m.await("sotto content status", "search: running")
	t.Log(m.run(readBlock(t, "start/organization.md", "doctor")))
}
