//go:build linux

package installtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/smtptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	drillData = "/data/sotto"
	asOfficer = " --officer-file /mnt/test/kit"
)

// drill is an organization whose machine is replaced. Its users, its providers and the directory
// /mnt/test outlive that machine.
type drill struct {
	machine *machine
	shared  string
	ca      *acmetest.CA
	mailbox *smtptest.Sink
	users   drillUsers
}

// TestRecoveryDrill sets Sotto up, uses every feature, destroys the machine, restores it with the
// recovery kit and uses every feature again (row C18). The backups are on a share that refuses chown.
func TestRecoveryDrill(t *testing.T) {
	suite.Require(t, suite.Drill)
	requireRelease(t, "systemd-nspawn", "nsenter", "ffmpeg", "baresip", "turnutils_uclient")
	d := &drill{shared: t.TempDir(), mailbox: smtptest.StartSink(t)}
	d.ca = acmetest.Start(t, acmetest.Config{Address: netns.Address, TLSPort: 443, HTTPPort: 80})
	mountShare(t, d.shared+"/backups", likeNFS)
	d.installMachine(t)
	d.runSetup(t)
	d.enableFeatures(t)
	d.users.signUp(t, d)
	d.useFeatures(t, "original")
	if t.Failed() {
		return
	}

	settings := d.machine.run("sotto config check --effective")
	t.Log(d.machine.run("sotto backup"))
	d.users.workAfterBackup(t)
	d.machine.destroy()
	must.Succeed(t, os.RemoveAll(d.shared+"/live")) // so that old segments cannot pass for a stream

	d.installMachine(t)
	d.machine.expectFailure("sotto setup --backup-to /mnt/test/backups "+email, "sotto restore --kit")
	started := time.Now()
	t.Logf("%s\nThe restore took %s.", d.machine.run("sotto restore --kit /mnt/test/kit"), time.Since(started))
	if restored := d.machine.run("sotto config check --effective"); restored != settings {
		t.Errorf("the settings were:\n%s\nand are:\n%s", settings, restored)
	}
	awaitAdmin(t, "/readyz?strict")
	d.useFeatures(t, "restored")
	t.Run("earlier content", func(t *testing.T) {
		d.users.checkEarlierContent(t, d, "original")
		d.checkRecordings(t, 2)
	})
	t.Run("work after the backup", d.users.repeatLostWork)
	d.machine.run("systemctl is-enabled sotto; sotto kms audit verify; sotto backup; sotto restore --kit /mnt/test/kit --verify")
}

// installMachine boots a machine, and installs the package from the repository.
func (d *drill) installMachine(t *testing.T) {
	isReplacement := d.machine != nil
	if !isReplacement {
		run(t, "cp", "-r", "--no-preserve=mode", os.Getenv(distVariable), d.shared+"/dist") // apt reads it as the user _apt
	}
	m := bootMachine(t, d.shared, nil)
	if d.machine = m; isReplacement {
		m.run("useradd --system other") // the services get other user IDs
	}
	m.addHostName()
	m.run(`rm /etc/apt/sources.list
		echo 'deb [signed-by=/mnt/test/dist/sotto-keyring.gpg] file:/mnt/test/dist ./' > /etc/apt/sources.list.d/sotto.list
		apt-get update; apt-get -y install sotto`)
	// The machine has no Debian mirror, so it gets the recommended ffmpeg from this one.
	run(t, "sh", "-ec", `cp -L "$1" "$2/bin/"
		for library in $(ldd "$1" | awk '$3 ~ /^\// { print $3 }'); do [ -e "$2${library#/usr}" ] || cp -L "$library" "$2/lib/"; done`,
		"-", suite.RequireTool(t, "ffmpeg"), "/proc/"+m.pid+"/root/usr")
}

// runSetup gives flags for the test's CA and mail server, and for what a terminal would ask.
func (d *drill) runSetup(t *testing.T) {
	run(t, "cp", d.ca.DirectoryRootFile, filepath.Join(d.shared, "acme.pem"))
	d.machine.run("install -m 644 /mnt/test/acme.pem /etc/sotto/; echo " + password + " > /root/password")
	command := strings.Replace(strings.TrimSpace(readBlock(t, "operate/install.md", "sotto setup you@")), "you@example.org", email, 1)
	command += " --search --public-console --backup-to /mnt/test/backups --password-file /root/password --data " + drillData
	for _, setting := range []string{
		"acme.directory=" + d.ca.Directory, "acme.ca_file=/etc/sotto/acme.pem",
		"mail.server=" + d.mailbox.Address, "mail.security=none", "mail.from=sotto@" + domain,
		"messaging.gateway_listen=" + gatewayAddress, "console.stream_targets=/mnt/test/live", "turn.allow_peers=" + netns.Address.String() + "/32",
	} {
		command += " --set " + setting
	}
	started := time.Now()
	out := d.machine.run(command + " > /mnt/test/kit")
	t.Logf("%s\nThe setup took %s.", out, time.Since(started))
	must.Succeed(t, contains(out, "issued for "+hostName), contains(d.machine.run("sotto content status"), "search: running"))
}

// enableFeatures turns on what the setup leaves off, through the API of the console's settings.
func (d *drill) enableFeatures(t *testing.T) {
	m := d.machine
	m.run(`sotto ctl settings set --restart messaging.inbound_listen=` + inboundAddress + ` messaging.inbound_smtp_listen=` + mailServer + ` sip.enabled=true turn.enabled=true turn.users=ann:relay-password streaming.destinations=site=/mnt/test/live`)
	m.await("sotto kms settings set mail domain=" + hostName + asOfficer)
	m.await("sotto kms consent mail on" + asOfficer)
	m.await("sotto ctl sip routes set main direction=inbound number=+16502530000 label=Reception")
	for _, connector := range []string{"telephone", "streaming"} {
		approval := regexp.MustCompile(`sotto kms approve ` + connector + ` [\w+/]+=`)
		m.await("sotto doctor || true", "approve "+connector)
		m.run(approval.FindString(m.run("sotto doctor || true")) + asOfficer)
	}
	startDLPProvider(t, d)
	m.run("for service in dlp ediscovery gateway; do sotto content enable $service" + asOfficer + "; done")
	m.run("sotto kms services add legal --type ediscovery --key-file /mnt/test/legal.key" + asOfficer)
	m.await("sotto content status", "dlp: running", "ediscovery: running", "gateway: running")
}

// useFeatures puts the name of the phase into what it creates.
func (d *drill) useFeatures(t *testing.T, phase string) {
	for _, feature := range []struct {
		name string
		use  func(*testing.T)
	}{
		{"mail and accounts", func(t *testing.T) { d.inviteUser(t, phase) }},
		{"messages, files and search", func(t *testing.T) { d.users.exchangeMessages(t, phase) }},
		{"DLP", d.users.leakSecret},
		{"gateway", func(t *testing.T) { d.users.postThroughGateway(t, phase) }},
		{"incoming webhook", func(t *testing.T) { d.postThroughWebhook(t, phase) }},
		{"incoming mail", func(t *testing.T) { d.users.postByMail(t, phase) }},
		{"recording", d.recordMeeting},
		{"SIP", d.callMeeting},
		{"streaming", d.streamMeeting},
		{"TURN", relayThroughTURN},
		{"console", d.openConsole},
		{"health", d.checkHealth},
	} {
		t.Run(phase+"/"+feature.name, feature.use)
	}
}

func (d *drill) getServer(t *testing.T) server {
	return server{t, netns.Address.String() + ":443", d.ca.Roots}
}

// getMachine returns the current machine for a subtest.
func (d *drill) getMachine(t *testing.T) *machine {
	m := *d.machine
	m.t = t
	return &m
}

func (d *drill) openConsole(t *testing.T) {
	page := sendRequest(t, d.getServer(t).httpClient(), "GET", "https://"+hostName+"/console/", "", "")
	must.Succeed(t, contains(page, "/console/assets/"))
}

func (d *drill) checkHealth(t *testing.T) {
	m := d.getMachine(t)
	awaitAdmin(t, "/readyz?strict", "kms: ready", "identity: ready", "recorder: ready", "sip: ready", "streaming: ready", "content: ready")
	t.Log(m.run("sotto doctor | grep -v '^ *ok'"))
	m.expectNoKitSecrets(d.shared+"/kit", fmt.Sprintf("/etc %s %[1]s-services /var/log /mnt/test/backups", drillData))
	m.run("test ! -e /var/lib/sotto; test -z \"$(systemctl list-units --failed --no-legend 'sotto*')\"")
}
