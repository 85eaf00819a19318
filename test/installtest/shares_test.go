//go:build linux

package installtest

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Options of bindfs that imitate NFS with root_squash, and SMB without mount options.
const (
	likeNFS = "--chown-deny --chgrp-deny"
	likeSMB = "--force-user=root --force-group=root --perms=0755 --chown-ignore --chgrp-ignore --chmod-ignore"
)

// mountShare mounts DIR-export, to which everyone may write, at DIR. It must precede the machine's boot.
// It returns the process that serves the share.
func mountShare(t *testing.T, dir, options string) *os.Process {
	export := dir + "-export"
	must.Succeed(t, os.Mkdir(dir, 0o755), os.Mkdir(export, 0o755), os.Chmod(export, 0o777))
	server := exec.Command(suite.RequireTool(t, "bindfs"), append(strings.Fields(options), "-f", export, dir)...)
	lab.StartProcess(t, nil, server)
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	must.Eventually(t, func() error { return exec.Command("mountpoint", "-q", dir).Run() })
	return server.Process
}

// installWithShares is installPackage with the shares /mnt/test/nfs and /mnt/test/smb.
func installWithShares(t *testing.T) (m *machine, shared string) {
	deb := findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter")
	shared = t.TempDir()
	run(t, "cp", deb, shared)
	mountShare(t, shared+"/nfs", likeNFS)
	mountShare(t, shared+"/smb", likeSMB)
	m = bootMachine(t, shared, nil)
	m.addHostName()
	m.run("apt-get -y install /mnt/test/*.deb")
	return m, shared
}

func TestBackupsOnShares(t *testing.T) {
	m, _ := installWithShares(t)
	const setup, mount = "sotto setup " + email + " --backup-to ", "mount --bind /mnt/test/nfs /mnt/nas"
	const isEmpty = `test -z "$(find /mnt/nas/sotto -mindepth 1)"`
	m.expectFailure(setup+"/mnt/test/smb/sotto", "uid=sotto")
	m.run("mkdir /mnt/nas; echo 'nas:/sotto /mnt/nas nfs noauto' > /etc/fstab")
	m.expectFailure(setup+"/mnt/nas/sotto", "is not mounted")
	m.run("test ! -e /mnt/test/smb/sotto; mkdir /mnt/nas/sotto; " + mount + "; " + setup + "/mnt/nas/sotto > /root/kit")
	m.run(`test -z "$(find /mnt/nas/sotto ! -user sotto)"`)
	m.run("runuser -u nobody -- tar c /mnt/nas/sotto | wc -c") // which is who root is to an NFS server

	m.run("umount -l /mnt/nas; systemctl restart sotto")
	awaitAdmin(t, "/readyz", "fault backup_missing", "lacks its marker")
	m.expectFailure("sotto backup", "/mnt/nas is in /etc/fstab")
	m.expectFailure("sotto doctor", "--accept-destination")
	m.run(isEmpty + "; " + mount)
	m.await("sotto ctl backups | grep -c marker || true", "0")

	// The share is gone for good.
	m.run("umount -l /mnt/nas; rm /etc/fstab; systemctl restart sotto")
	m.await("sotto ctl backups | grep ^kms", "none of this installation's backups")
	m.run(isEmpty + "; sotto backup --accept-destination /mnt/nas/sotto; sotto restore --verify --kit /root/kit")
}

func TestShareThatDoesNotRespond(t *testing.T) {
	deb, shared := findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter"), t.TempDir()
	run(t, "cp", deb, shared)
	server := mountShare(t, shared+"/nfs", likeNFS)
	m := bootMachine(t, shared, nil)
	m.addHostName()
	m.run("mkdir /nas; mount --bind /mnt/test/nfs /nas") // there, the units need an override
	m.run("apt-get -y install /mnt/test/*.deb; sotto setup " + email + " --backup-to /nas/sotto > /root/kit")

	must.Succeed(t, server.Signal(syscall.SIGSTOP))
	defer func() { _ = server.Signal(syscall.SIGCONT) }()
	const stalled = "does not respond"
	m.await("timeout 60 sotto doctor || true", stalled)
	m.run("timeout 120 systemctl restart sotto")
	m.expectFailure("timeout 60 sotto backup", stalled)
	awaitAdmin(t, "/readyz", "fault backup_missing", stalled)

	must.Succeed(t, server.Signal(syscall.SIGCONT))
	m.await("sotto ctl backups | grep -c respond || true", "0")
	m.run("systemctl restart sotto; sotto backup")
}

// In release bf7ea736 each service writes as its own user. That works on a local disk, and on a share whose
// administrator has created a directory for each user.
func TestBackupsAcrossFailedUpgrade(t *testing.T) {
	m, shared := installWithShares(t)
	suite.RequireCommit(t, previousRelease)
	run(t, "cp", previousBinary, shared+"/previous")
	m.run(`cp /usr/bin/sotto /mnt/test/current; install /mnt/test/previous /usr/bin/sotto
		cd /mnt/test/nfs-export; install -d -m 700 -o sotto core
		for name in kms identity recorder content inbound; do install -d -m 700 -o sotto-$name $name; done`)
	m.run("sotto setup " + email + " --set backup.to=/var/backups/sotto,/mnt/test/nfs > /root/kit")
	permit := "printf %s " + strings.Fields(m.run("sotto version"))[1] + " > /var/lib/sotto-services/core-public/upgrading-from"
	const stop, listWriter = "systemctl stop sotto 'sotto@*'; ", "stat -c %U $(ls /var/backups/sotto/kms/*.age | tail -1)"
	for _, c := range []struct{ binary, writer string }{{"current", "sotto"}, {"previous", "sotto-kms"}} {
		m.run(fmt.Sprintf("%s%s; install /mnt/test/%s /usr/bin/sotto; systemctl start sotto", stop, permit, c.binary))
		m.run("sotto ctl admin-tokens create " + c.binary + " --role viewer; sotto backup")
		if writer := m.run(listWriter); writer != c.writer {
			t.Errorf("the %s release writes the KMS's part as %s", c.binary, writer)
		}
		m.run("for from in /var/backups/sotto /mnt/test/nfs; do sotto restore --verify --kit /root/kit --from $from; done")
		m.run("runuser -u sotto-kms -- sh -ec 'cd /var/backups/sotto/kms; cat *.age > .part; rm .part'") // as a node that is not upgraded yet
	}
	for _, binary := range []string{"previous", "current"} {
		m.run(stop + "rm -r /var/lib/sotto*; install /mnt/test/" + binary + " /usr/bin/sotto; sotto restore --kit /root/kit")
		m.await("sotto kms state; sotto ctl admin-tokens", "current", "previous")
	}
}
