package dbsetup

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	postgresRoot   = "/usr/lib/postgresql"
	oldestPostgres = 15
	etcdProgram    = "/usr/bin/etcd"
	patroniProgram = "/usr/bin/patroni"
	upgradeGuide   = "docs/operate/cluster.md#upgrading-to-debian-13"
)

// debianPostgres has the only major version of PostgreSQL in each Debian release.
var debianPostgres = map[int]int{11: 13, 12: 15, 13: 17}

// engines is what a machine has installed. A version is a list of numbers, and nil if the program is missing.
type engines struct {
	debian         int   // 0: another distribution
	postgres       []int // major versions
	patroni, etcd  []int
	hasEtcdLibrary bool
}

var (
	versionPattern = lazyregexp.New(`\d+(\.\d+)+`)
	debianPattern  = lazyregexp.New(`(?m)^PRETTY_NAME="Debian GNU/Linux (\d+)`)
)

// parseVersion returns the first version in a text, or nil.
func parseVersion(text string) (version []int) {
	for part := range strings.FieldsFuncSeq(versionPattern().FindString(text), func(r rune) bool { return r == '.' }) {
		number, _ := strconv.Atoi(part) // the pattern has only digits
		version = append(version, number)
	}
	return version
}

func formatVersion(version []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(version), "[]"), " ", ".")
}

func findEngines(ctx context.Context) engines {
	e := engines{postgres: listPostgresVersions()}
	release, _ := os.ReadFile("/etc/os-release") // only the advice depends on it
	if match := debianPattern().FindSubmatch(release); match != nil {
		e.debian, _ = strconv.Atoi(string(match[1]))
	}
	// Patroni's package accepts other clients of etcd.
	e.hasEtcdLibrary = exec.CommandContext(ctx, "/usr/bin/python3", "-c", "import etcd").Run() == nil
	patroni, _ := exec.CommandContext(ctx, patroniProgram, "--version").Output() // a program that fails counts as missing
	e.patroni, e.etcd = parseVersion(string(patroni)), readEtcdVersion(ctx)
	return e
}

func readEtcdVersion(ctx context.Context) []int {
	cmd := exec.CommandContext(ctx, etcdProgram, "--version")
	cmd.Env = []string{"ETCD_UNSUPPORTED_ARCH=arm64"}
	out, _ := cmd.Output() // a program that fails counts as missing
	_, version, _ := bytes.Cut(out, []byte("etcd Version:"))
	return parseVersion(string(version))
}

// check returns an error unless the engines can be a server of a cluster with a major version of PostgreSQL. For
// a new cluster, that is the newest installed one, or 0.
func (e engines) check(version int) error {
	var missing []string
	own, isKnown := debianPostgres[e.debian]
	switch {
	case version == 0:
		missing = append(missing, "postgresql")
	case version < oldestPostgres:
		return fmt.Errorf("the cluster's database needs PostgreSQL %d or later, and this machine has %d: use Debian 12 or 13, or install a later version", oldestPostgres, version)
	case slices.Contains(e.postgres, version):
	case isKnown && own < version:
		return fmt.Errorf("the cluster runs PostgreSQL %d, and Debian %d has only %d: upgrade this machine to the Debian release of the other servers", version, e.debian, own)
	case isKnown && own > version:
		return fmt.Errorf("the cluster runs PostgreSQL %d, and Debian %d has only %d: use a machine with the earlier release, or upgrade the cluster first (%s)", version, e.debian, own, upgradeGuide)
	default:
		missing = append(missing, fmt.Sprint("postgresql-", version))
	}
	if e.patroni == nil {
		missing = append(missing, "patroni")
	}
	if e.etcd == nil {
		missing = append(missing, "etcd-server")
	}
	if !e.hasEtcdLibrary {
		missing = append(missing, "python3-etcd")
	}
	if len(missing) > 0 {
		return fmt.Errorf("the cluster's database needs packages that are missing: run `apt install %s`", strings.Join(missing, " "))
	}
	oldestPatroni := []int{3, 0, 2}
	if version >= 17 {
		oldestPatroni = []int{4, 0}
	}
	if slices.Compare(e.patroni, oldestPatroni) < 0 {
		return fmt.Errorf("PostgreSQL %d needs Patroni %s or later, and this machine has %s: use the packages of one release, Debian 12 or 13", version, formatVersion(oldestPatroni), formatVersion(e.patroni))
	}
	// Patroni uses version 2 of the API, which etcd 3.6 lacks. With version 3, Patroni 3.0.2 can lose
	// acknowledged writes (docs/operate/storage.md#database-failover).
	if slices.Compare(e.etcd, []int{3, 4}) < 0 || slices.Compare(e.etcd, []int{3, 6}) >= 0 {
		return fmt.Errorf("the cluster's database needs etcd 3.4 or 3.5, and this machine has %s: use Debian 12 or 13, or give setup the URL of a database of your own", formatVersion(e.etcd))
	}
	return nil
}

// checkEtcdVersion refuses an etcd that is older than all members, because it would not start.
func checkEtcdVersion(ctx context.Context, etcd *etcdClient) error {
	var versions struct{ EtcdCluster string }
	if err := etcd.call(ctx, etcd.hosts[0], http.MethodGet, "/version", struct{}{}, &versions); err != nil {
		return err
	}
	if own := readEtcdVersion(ctx); slices.Compare(own, parseVersion(versions.EtcdCluster)) < 0 {
		return fmt.Errorf("the cluster runs etcd %s, and this machine has %s: upgrade it to the Debian release of the other servers", versions.EtcdCluster, formatVersion(own))
	}
	return nil
}

// keepPackages keeps `apt autoremove` from removing the engines. Debian installs postgresql-15 only as a
// dependency, which the next release drops.
func keepPackages(ctx context.Context, version int) error {
	packages, _ := exec.CommandContext(ctx, "apt-mark", append([]string{"showauto"}, dbcluster.ListPackages(strconv.Itoa(version))...)...).Output()
	if len(packages) == 0 { // also on a system without apt
		return nil
	}
	if out, err := exec.CommandContext(ctx, "apt-mark", append([]string{"manual"}, strings.Fields(string(packages))...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("apt-mark manual: %w: %s", err, bytes.TrimSpace(out))
	}
	return nil
}

func locatePostgres(version int) string { return fmt.Sprintf("%s/%d/bin", postgresRoot, version) }

func listPostgresVersions() (versions []int) {
	programs, _ := filepath.Glob(postgresRoot + "/*/bin/postgres") // the pattern is valid
	for _, program := range programs {
		major, _, _ := strings.Cut(filepath.Base(filepath.Dir(filepath.Dir(program))), ".")
		if version, err := strconv.Atoi(major); err == nil {
			versions = append(versions, version)
		}
	}
	return versions
}

// findNewestPostgres returns 0 if no server is installed.
func findNewestPostgres() int { return slices.Max(append(listPostgresVersions(), 0)) }

// readDataVersion returns the major version of this machine's copy of the database, or 0.
func readDataVersion() int { return readMajorVersion(postgresDataDir) }

func readMajorVersion(dir string) int {
	text, _ := os.ReadFile(dir + "/PG_VERSION") // a machine may have no copy
	version, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return version
}

// findCurrentVersion returns the cluster's major version of PostgreSQL, which an upgrade on another machine
// may have changed since c.Version was stored.
func (c Cluster) findCurrentVersion(ctx context.Context) int {
	return cmp.Or(c.askPrimaryVersion(ctx), c.findInterruptedUpgrade(ctx), readDataVersion(), c.Version)
}

// askPrimaryVersion returns the major version of the primary, or 0 if none answers.
func (c Cluster) askPrimaryVersion(ctx context.Context) int {
	trust, err := c.NewClientConfig()
	if err != nil {
		return 0
	}
	transport := egress.NewDirectTransport(trust)
	transport.DisableKeepAlives = true
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	answers := make(chan int, len(c.Hosts))
	for _, host := range c.Hosts {
		go func() {
			var status struct {
				Version int `json:"server_version"`
			}
			_ = rpc.Client{Send: transport.RoundTrip, MaxResponseBytes: 1 << 20}.Call(ctx, http.MethodGet, dbcluster.FormatURL(host, dbcluster.PatroniPort)+"/primary", nil, &status) // a standby refuses
			if answers <- status.Version / 10000; status.Version > 0 {
				cancel()
			}
		}()
	}
	var version int
	for range c.Hosts {
		version = max(version, <-answers)
	}
	return version
}
