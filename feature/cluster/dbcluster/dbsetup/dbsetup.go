// Package dbsetup installs the built-in database on a machine with systemd. It writes the
// configuration, units and certificates of the distribution's PostgreSQL, Patroni and etcd, which do
// all replication, election and promotion.
//
// On the first node, call [Machine.CheckCreate] and [Machine.Create]. On each further one, pass the
// result of [Load] to [Machine.CheckJoin], [Machine.InstallClient] and [Machine.Join].
//
// A recovery begins with [Machine.PlanRecovery], and a replacement of the keys with
// [Machine.PlanKeyReplacement]. Then call [Machine.Detach], [Machine.StartAlone], [Machine.ReportLoss]
// and [FinishRecovery], or else [Machine.PromoteCopy] and [Machine.ReportLoss].
//
// Guarantees:
//   - The checks change nothing, and every other step can be repeated.
//   - The quorum of etcd never depends on a node whose join has not finished.
//   - A recovery deletes no copy of the database, and a server that it gives up is never rewound.
//   - The instances have their own users, units, directories and ports.
//   - The ports accept only the addresses of [dbcluster.Allowlist], if the system has cgroup BPF.
//   - Private keys reach the disk only encrypted, if systemd credentials work on the machine.
package dbsetup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	versionFile = dbcluster.VersionFile
	// applianceUser is the user and the group of the packaged server.
	applianceUser = "sotto"
	// stepTimeout limits each wait for etcd or Patroni.
	stepTimeout = 2 * time.Minute
)

// Cluster is what all nodes know about their database. It holds the key of its CA.
type Cluster struct {
	Authority []byte       `json:"authority"` // certificate and key, in PEM
	Observer  []byte       `json:"observer"`  // the content of dbcluster.ObserverFile
	Version   int          `json:"version"`   // major version of PostgreSQL
	Hosts     []netip.Addr `json:"hosts"`
	// FormerCAs are the certificates that Authority has replaced, in PEM.
	FormerCAs []byte `json:"formerCAs,omitempty"`
}

// Machine is this machine.
type Machine struct {
	Addr netip.Addr // at which the other nodes reach it
	Out  io.Writer  // for progress
	// StoreCredential replaces a file of the appliance by a credential. It is nil unless the machine is protected,
	// which also forbids plain files for the servers' keys, the fallback without systemd credentials.
	StoreCredential func(path string, content []byte) error
}

// IsInstalled reports whether this machine has created or joined a built-in database.
func IsInstalled() bool { return exists(versionFile) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// Load returns the cluster of this machine. If the only server cannot read the key of the CA, as after
// the loss of its TPM, the result has a new CA.
func Load(ctx context.Context, self netip.Addr) (c Cluster, err error) {
	version, versionErr := os.ReadFile(versionFile)
	if versionErr == nil {
		c.Version, versionErr = strconv.Atoi(strings.TrimSpace(string(version)))
	}
	c.FormerCAs, _ = os.ReadFile(formerCAsFile) // absent until the first replacement
	var hostsErr error
	c.Hosts, hostsErr = pgconfig.ReadBuiltinHosts(pgconfig.BuiltinHostsFile)
	c.Observer, err = secretfile.ReadFileOrCredential(dbcluster.ObserverFile)
	if err := errors.Join(versionErr, hostsErr, err); err != nil {
		return c, err
	}
	if c.Authority, err = authorityKey.read(ctx); err != nil && slices.Equal(c.Hosts, []netip.Addr{self}) {
		c.Authority, err = newAuthority()
	}
	if err != nil {
		return c, fmt.Errorf("read the key of the database's CA: %w; repeating the join of this node replaces it", err)
	}
	c.Version = c.findCurrentVersion(ctx)
	return c, nil
}

// IsCurrent reports whether this machine already trusts the cluster's CA.
func (c Cluster) IsCurrent() bool {
	own, err := os.ReadFile(dbcluster.CAFile)
	return err == nil && bytes.HasPrefix(c.Authority, own)
}

// InstallClient writes what a node needs to use the database, and to invite further nodes.
func (m Machine) InstallClient(ctx context.Context, c Cluster) error {
	ca, err := parseAuthority(c.Authority)
	if err != nil {
		return err
	}
	if err := systemd.CreatePublicDir(dbcluster.ConfigDir); err != nil {
		return err
	}
	if len(c.FormerCAs) > 0 { // first, so that an interruption forgets no CA
		if _, err := systemd.PutFiles(systemd.File{Path: formerCAsFile, Content: string(c.FormerCAs)}); err != nil {
			return err
		}
	}
	if err := authorityKey.write(ctx, c.Authority, m); err != nil {
		return err
	}
	uid, gid, err := lookUpUser(applianceUser)
	if err != nil {
		return err
	}
	hostsDir := filepath.Dir(pgconfig.BuiltinHostsFile)
	if err := errors.Join(systemd.CreatePublicDir(hostsDir), os.Chown(hostsDir, uid, gid)); err != nil {
		return err
	}
	files := []systemd.File{{Path: dbcluster.CAFile, Content: encodeCertificate(ca.Leaf.Raw)}}
	for _, program := range []string{"sotto", "sotto-edge"} { // a cluster can change from one to the other
		files = append(files, systemd.File{Path: systemd.UnitDir + "/" + program + ".service.d/30-database.conf", Content: applianceDropIn})
	}
	if _, err := systemd.PutFiles(files...); err != nil {
		return err
	}
	if err := errors.Join(m.writeObserver(c.Observer, gid), dbcluster.WriteHosts(pgconfig.BuiltinHostsFile, c.Hosts)); err != nil {
		return err
	}
	if _, err := systemd.PutFiles(systemd.File{Path: versionFile, Content: fmt.Sprintln(c.Version)}); err != nil {
		return err
	}
	return systemd.Control(ctx, "daemon-reload")
}

func lookUpUser(name string) (uid, gid int, _ error) {
	u, err := user.Lookup(name)
	if err != nil {
		return 0, 0, err
	}
	uid, uidErr := strconv.Atoi(u.Uid)
	gid, gidErr := strconv.Atoi(u.Gid)
	return uid, gid, errors.Join(uidErr, gidErr)
}

// await repeats an attempt until it succeeds, and otherwise returns its last error.
func await(ctx context.Context, limit time.Duration, attempt func(context.Context) error) error {
	for deadline := time.Now().Add(limit); ; {
		attemptCtx, cancel := context.WithTimeout(ctx, 20*time.Second)
		err := attempt(attemptCtx)
		cancel()
		if err == nil || time.Now().After(deadline) || !run.Sleep(ctx, 500*time.Millisecond) {
			return err
		}
	}
}
