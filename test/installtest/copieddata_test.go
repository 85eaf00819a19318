//go:build linux

package installtest

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/kms"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	copyAddress = "198.18.1.10"
	inServices  = "cd " + drillData + "-services; "
	// exportRecording uses an approved account's key, which is more than a copy of the data has.
	exportRecording = "rm -rf /root/tracks; sotto recording export --service legal --key-file /mnt/test/legal.key " + drillData + "/recordings/*/ /root/tracks"
)

// TestCopyOfDataDirectories takes the data of an installation to another machine, which must get no
// key, recording or token from it. After `unprotect`, and with the recovery kit, it gets all three
// (row AR2).
func TestCopyOfDataDirectories(t *testing.T) {
	m, shared := installPackage(t)
	m.addHostName()
	report := m.run("echo " + password + " > /root/password; sotto setup " + email + " --search --password-file /root/password --set acme.mode=off" +
		" --kit-file /mnt/test/kit --backup-to /mnt/test/backups --data " + drillData)
	must.Succeed(t, contains(report, "each service's storage key"))
	m.run("sotto kms services add legal --type ediscovery --key-file /mnt/test/legal.key" + asOfficer + "; sotto content enable ediscovery" + asOfficer)
	m.run("sotto ctl settings set --restart sip.enabled=true") // a service that starts after the setup
	awaitServices := func() {
		awaitAdmin(t, "/readyz", "kms: ready", "identity: ready", "recorder: ready", "sip: ready", "content: ready")
	}
	awaitServices()
	original := m.connectSelfSigned(shared, drillData)
	key := original.createKey(original.connectKMS(""))
	recordEncryptedMeeting(t, &drill{machine: m, shared: shared, ca: &acmetest.CA{Roots: original.roots}})
	m.await(exportRecording)

	saveData := func(name string) {
		m.run("systemctl stop sotto 'sotto@*'; tar -C / -cf /mnt/test/" + name + " data etc/sotto; systemctl start sotto")
		awaitServices()
	}
	saveData("new.tar")
	m.run("sotto setup seal-key unprotect; " + inServices + "test -z \"$(find . -name '*-storage.*')\"")
	m.await("sotto doctor || true", "in plain files (kms, identity, sip, recorder, content)")
	secrets := strings.Split(m.run(inServices+"cat kms-seal/key */*seed */*.key */*.candidate sip/secret-key; sed -sn 3p */certificate-key.pem;"+
		"grep -oh 'AGE-SECRET-KEY-[-A-Z0-9]*' */backup/*-full.json"), "\n")
	saveData("plain.tar")
	m.run(inServices + "grep -qx '[0-9a-f]*' identity/seed") // a start moves no secret
	m.run("sotto setup seal-key protect")
	awaitServices()
	original.expectKey(key)
	m.run("sotto backup; sotto backup --directory /mnt/test/manual")
	m.await("sotto doctor | grep '^ *ok *service keys' || true", "Without a TPM")
	saveData("converted.tar")
	expectNoSecrets(t, shared+"/new.tar", secrets)
	expectNoSecrets(t, shared+"/converted.tar", secrets)

	createBridge(t)
	other, copied := bootMachine(t, shared, attachNetwork(t, copyAddress)), server{t, copyAddress + ":443", original.roots}
	other.run("useradd --system other; dpkg --force-unsafe-io -i /mnt/test/*.deb")
	const erase = stopUnits + "rm -rf /data; "
	fetchWithTokenOfCopy := func() (kmswire.Key, error) {
		return copied.connectKMSOf(original, "").Key(must.Context(t), key.URI)
	}
	expectEverything := func() {
		t.Helper()
		copied.expectKey(key)
		other.await(exportRecording)
		if !must.Get(fetchWithTokenOfCopy())(t).Material.Equal(key.Material) {
			t.Error("the original KMS has returned another key")
		}
	}

	other.run("tar -C / -xf /mnt/test/new.tar")
	other.expectFailure("sotto setup seal-key print", "on the machine that made it")
	other.expectFailure("sotto setup seal-key unprotect", "on the machine that made it")
	other.expectFailure("sotto doctor", "cannot decrypt "+drillData+"-services/kms-storage.cred")
	for _, file := range []string{"recorder/service.key", "content/search.key", "sip/service.key"} {
		if _, _, err := kms.ServiceCredentials(domain, "copy", "recorder", []byte(other.run(inServices+"cat "+file))); err == nil {
			t.Errorf("%s signs tokens", file)
		}
	}
	other.run(inServices + "rm *.cred; systemctl start sotto || true")
	other.await("journalctl -u sotto@identity", "seed is encrypted")
	other.expectFailure(exportRecording, "")
	// With new secrets, the identity service signs the copied accounts in.
	other.run(inServices + "systemctl stop sotto 'sotto@*'; rm identity/*seed identity*/certificate*; systemctl start sotto || true")
	if _, err := fetchWithTokenOfCopy(); err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("the KMS answers a token of the copy with %v", err)
	}

	other.run(erase + "tar -C / -xf /mnt/test/plain.tar; systemctl start sotto")
	expectEverything()
	for _, recovery := range []string{
		"tar -C / -xf /mnt/test/converted.tar; sotto setup seal-key protect --kit /mnt/test/kit; systemctl start sotto",
		"tar -C / -xf /mnt/test/converted.tar; sotto restore --force --kit /mnt/test/kit --line original", // each copy has begun a line
		"sotto restore --kit /mnt/test/kit --from /mnt/test/manual",
	} {
		other.run(erase + recovery)
		expectEverything()
		other.run("systemctl stop sotto 'sotto@*'; tar -cf /mnt/test/recovered.tar /data")
		expectNoSecrets(t, shared+"/recovered.tar", secrets)
	}

	// The manual's remedy for a stolen copy keeps the accounts and their keys.
	m.run("systemctl stop sotto; cd " + drillData + "; rm -rf seed owner-token webhook-secret admin tls; systemctl start sotto")
	awaitServices()
	m.connectSelfSigned(shared, drillData).expectKey(key)
}

func recordEncryptedMeeting(t *testing.T, d *drill) {
	room, host := d.hostMeeting(t, wire.EncryptionRequired)
	guest := d.joinMeeting(t, room.Room, "")
	must.Eventually(t, func() error { return host.StartRecording(must.Context(t)) })
	awaitCertifiedConnector(t, guest)
	awaitEncryptedAudio(t, guest)
	must.Succeed(t, host.StopRecording(must.Context(t)), guest.Leave(must.Context(t)), host.Leave(must.Context(t)))
}

// expectNoSecrets searches an uncompressed archive for each secret, and for the bytes of a hexadecimal one.
func expectNoSecrets(t *testing.T, archive string, secrets []string) {
	t.Helper()
	content := must.Get(os.ReadFile(archive))(t)
	for _, secret := range secrets {
		if raw, err := hex.DecodeString(secret); bytes.Contains(content, []byte(secret)) || err == nil && bytes.Contains(content, raw) {
			t.Errorf("%s has the secret %q", archive, secret)
		}
	}
}

// TestServiceKeysWithoutSealKey protects a machine that runs no KMS, and then loses a credential.
func TestServiceKeysWithoutSealKey(t *testing.T) {
	m, _ := installPackage(t)
	const credential, digest = "/var/lib/sotto-services/sip-storage.cred", "sha256sum /var/lib/sotto-services/sip/secret-key"
	m.run("printf '[kms]\\ndomain = \"\"\\n[identity]\\ndomain = \"\"\\n[sip]\\nenabled = true\\n' > " + configFile + "; systemctl start sotto")
	awaitAdmin(t, "/readyz", "sip: ready")
	before := m.run(digest)
	must.Succeed(t, contains(m.run("sotto setup seal-key protect"), "keys are encrypted"))
	m.await("sotto ctl sip trunks list")
	m.expectDenied("sotto", "cat "+credential)

	m.run("mv " + credential + " /root/saved")
	m.expectFailure("sotto doctor", "no credential")
	m.expectFailure("sotto setup seal-key protect", "no seal key on this machine recovers")
	m.expectFailure("sotto setup seal-key unprotect", "no seal key on this machine recovers")
	must.Succeed(t, contains(m.run("mv /root/saved "+credential+"; sotto setup seal-key unprotect; "+digest), before))
}
