package dbsetup

import (
	"embed"
	"net/netip"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// The templates repeat these names.
const (
	etcdUser, etcdUnit        = "sotto-etcd", "sotto-etcd.service"
	postgresUser, patroniUnit = "sotto-postgres", "sotto-patroni.service"

	etcdDataDir        = "/var/lib/sotto-etcd"
	postgresDataDir    = dbcluster.DataDir + "/data"
	patroniClientsFile = dbcluster.ConfigDir + "/patroni-clients.crt"
	bootstrapFile      = dbcluster.ConfigDir + "/patroni/bootstrap.yml"
)

const (
	header          = "# Written by Sotto's setup, which replaces any change.\n"
	applianceDropIn = header + `[Unit]
# At shutdown, the node moves its meetings while its database still runs.
After=sotto-patroni.service

[Service]
ReadWritePaths=-/var/lib/sotto-database
`
)

//go:embed templates
var templates embed.FS

// fillTemplate replaces the @NAME@ of each pair. The values are addresses, numbers and fixed paths, so
// none needs quoting.
func fillTemplate(path, name string, pairs ...string) systemd.File {
	text, _ := templates.ReadFile("templates/" + name) // a test reads each
	sandbox, _ := templates.ReadFile("templates/sandbox.conf")
	pairs = append(pairs, "@SANDBOX@\n", string(sandbox))
	return systemd.File{Path: path, Content: header + strings.NewReplacer(pairs...).Replace(string(text))}
}

// formatName returns the name of a server in etcd and Patroni. It is not the node's name, which a
// replacement may take while the former server still runs.
func formatName(addr netip.Addr) string {
	return "db-" + strings.NewReplacer(".", "-", ":", "-").Replace(addr.StringExpanded())
}

func formatEtcdUnit(addr netip.Addr) systemd.File {
	key, credential := etcdKey.describeDelivery()
	return fillTemplate(systemd.UnitDir+"/"+etcdUnit, etcdUnit, "@NAME@", formatName(addr), "@KEY@", key, "@CREDENTIAL@", credential,
		"@CLIENT_URL@", dbcluster.FormatURL(addr, dbcluster.EtcdClientPort), "@PEER_URL@", dbcluster.FormatURL(addr, dbcluster.EtcdPeerPort))
}

// formatEtcdPeers returns the settings that etcd reads only while it has no data.
func formatEtcdPeers(members []etcdMember, state string) systemd.File {
	var peers []string
	for _, m := range members {
		peers = append(peers, formatName(m.addr)+"="+dbcluster.FormatURL(m.addr, dbcluster.EtcdPeerPort))
	}
	return systemd.File{
		Path:    dbcluster.ConfigDir + "/etcd-peers.env",
		Content: header + "ETCD_INITIAL_CLUSTER=" + strings.Join(peers, ",") + "\nETCD_INITIAL_CLUSTER_STATE=" + state + "\n",
	}
}

func formatPatroniUnit() systemd.File {
	_, credential := postgresKey.describeDelivery()
	return fillTemplate(systemd.UnitDir+"/"+patroniUnit, patroniUnit, "@CREDENTIAL@", credential)
}

func formatPatroniConfig(addr netip.Addr, version int) systemd.File {
	key, _ := postgresKey.describeDelivery()
	withPort := func(port uint16) string { return strconv.Quote(netip.AddrPortFrom(addr, port).String()) }
	return fillTemplate(dbcluster.ConfigDir+"/patroni/sotto.yml", "patroni.yml", "@NAME@", formatName(addr), "@KEY@", key, "@BIN_DIR@", locatePostgres(version),
		"@POSTGRES@", withPort(dbcluster.PostgresPort), "@PATRONI@", withPort(dbcluster.PatroniPort), "@ETCD@", withPort(dbcluster.EtcdClientPort))
}

// formatPatroniFiles returns the settings of Patroni, and the scripts that its unit runs.
func formatPatroniFiles(addr netip.Addr, version int) []systemd.File {
	return []systemd.File{
		fillTemplate(dbcluster.ConfigDir+"/run-patroni", "run-patroni"), formatStateCheck(addr, version), formatStrictModeScript(version),
		formatStandbyWatch(addr, version), formatDiskWatch(), formatPatroniConfig(addr, version),
	}
}

func formatStateCheck(addr netip.Addr, version int) systemd.File {
	key, _ := postgresKey.describeDelivery()
	return fillTemplate(dbcluster.ConfigDir+"/check-state", "check-state", "@ADDRESS@", addr.String(), "@KEY@", key, "@BIN_DIR@", locatePostgres(version))
}

func formatStandbyWatch(addr netip.Addr, version int) systemd.File {
	key, _ := postgresKey.describeDelivery()
	return fillTemplate(dbcluster.ConfigDir+"/watch-standby", "watch-standby", "@NAME@", formatName(addr), "@BIN_DIR@", locatePostgres(version),
		"@KEY@", key, "@MIN_FREE@", strconv.Itoa(dbcluster.MinFreeMiB))
}

func formatDiskWatch() systemd.File {
	return fillTemplate(dbcluster.ConfigDir+"/watch-disk", "watch-disk", "@MIN_FREE@", strconv.Itoa(dbcluster.MinFreeMiB))
}

func formatBootstrap() systemd.File { return fillTemplate(bootstrapFile, "bootstrap.yml") }
