//go:build linux

package installtest

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/acmetest"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/netns"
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
	shared := t.TempDir()
	run(t, "tar", "-xf", findArtifact(t, "edge_"+runtime.GOARCH+".tar.gz", "systemd-nspawn", "nsenter"), "-C", shared,
		"--transform=s,.*/,,", "--wildcards", "*/sotto-edge", "*/sotto-edge.service")
	m, ca := bootWithCA(t, shared)
	m.run(adaptCommands(readBlock(t, "start/meetings.md", "useradd")))
	m.run(adaptCommands(fmt.Sprintf("cat >> %s <<'END'\n%sacme.directory = %q\nEND", configFile, readBlock(t, "start/meetings.md", "public_addresses"), ca.Directory)))
	printed := strings.Fields(m.run(readBlock(t, "start/meetings.md", "owner-token")))
	ownerToken := printed[len(printed)-1]
	awaitCertificate(t, ca).holdMeeting(ownerToken).leave()
	if strings.Contains(m.run("journalctl -u sotto-edge"), ownerToken) {
		t.Error("the journal has the owner token")
	}

	report := m.run(readBlock(t, "start/meetings.md", "doctor"))
	if t.Log(report); strings.Contains(report, " setup ") {
		t.Error("the report advises the command setup, which sotto-edge lacks")
	}
	m.run("systemd-analyze security --threshold=20 sotto-edge.service; systemctl reload sotto-edge; sotto-edge ctl conferences")

	run(t, "cp", findArtifact(t, runtime.GOARCH+".deb"), shared)
	m.run(adaptCommands(readBlock(t, "operate/sotto-edge.md", "systemctl disable")))
	m.await(readBlock(t, "operate/sotto-edge.md", "journalctl"), "Claim code", "Setup code", "administrator of example.org")
	awaitCertificate(t, ca).holdMeeting(ownerToken).leave()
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
