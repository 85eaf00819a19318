package service

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/pilotlink"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

// KMSData describes the state of a KMS: its wrapped keys and its identity, but never the seal key.
func KMSData(dir, database string) *supervisor.Data {
	return &supervisor.Data{
		Name: "kms", Dir: dir, Database: database, Domains: append(keyring.Domains(), sharedstate.Domain, servicesettings.Domain),
		Files:    []string{"static-seed", "certificate.pem", "certificate-key.pem", "issuers.pem"},
		Archives: &supervisor.Archives{Dir: auditarchive.LocateDirectory(""), Check: auditarchive.CheckRestored, CheckFile: auditarchive.CheckFile},
	}
}

// describeKMS describes the KMS. It trusts the appliance's identity service, if there is one.
func describeKMS(all config.Config, data string) supervisor.Descriptor {
	cfg, dir := all.KMS, datadir.KMS(data)
	d := supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "kms", FallbackUID: 60901, Console: true,
			Args: []string{"kms", "serve", "--data=" + dir, "--domain=" + cfg.Domain},
			Env:  []string{DatabaseVariable + "=" + cfg.Database},
			Dirs: []string{dir, filepath.Dir(datadir.KMSSealKey(dir))}, ReadySocket: datadir.KMSOpsSocket(dir),
			SharedSockets: []string{datadir.KMSSocket(dir), datadir.KMSAccountsSocket(dir)},
		},
		Configured: cfg.Domain != "" && cfg.Socket == "" && cfg.RelayTokenFile == "",
		Data:       KMSData(dir, cfg.Database),
	}
	if all.Identity.Domain != "" && all.Identity.RelayTokenFile == "" {
		d.Args = append(d.Args, "--identity="+filepath.Join(locateIdentitySockets(all.Identity, data), datadir.IdentitySocket))
	}
	if cfg.Sealed {
		d.Args, d.Remedy = append(d.Args, "--sealed"), "if the KMS is sealed, run `sotto kms unseal`"
	}
	for _, flag := range [][2]string{{"--peers=", cfg.PeerRootsFile}, {"--syslog=", cfg.Syslog}, {"--syslog-roots=", cfg.SyslogRootsFile}, {"--syslog-cert=", cfg.SyslogCertFile}} {
		if flag[1] != "" {
			d.Args = append(d.Args, flag[0]+flag[1])
		}
	}
	if cfg.KMSLimits != config.Default().KMS.KMSLimits {
		d.Args = append(d.Args, fmt.Sprint("--resources-per-day=", cfg.ResourcesPerDay), fmt.Sprint("--keys-per-day=", cfg.KeysPerDay),
			fmt.Sprint("--invitations-per-day=", cfg.InvitationsPerDay))
	}
	if cfg.RotationDays != config.Default().KMS.RotationDays {
		d.Args = append(d.Args, fmt.Sprint("--rotation-days=", cfg.RotationDays))
	}
	if cfg.AuditKeepDays > 0 {
		d.Args = append(d.Args, fmt.Sprint("--audit-keep-days=", cfg.AuditKeepDays))
	}
	for _, name := range slices.Sorted(maps.Keys(keySources)) {
		d.Args = append(d.Args, "--service-keys="+keySources[name]+"="+locatePublicKeys(data, name))
	}
	switch cfg.PilotStage {
	case pilotlink.StageGroup:
		d.Args, d.SharedSockets = append(d.Args, "--secondary-roots="+cfg.PilotRootsFile), append(d.SharedSockets, pilotlink.LocateSocket(dir))
		for _, user := range cfg.PilotUsers {
			d.Args = append(d.Args, "--pilot-user="+strings.TrimSuffix(user, "@"+cfg.Domain))
		}
	case pilotlink.StageEveryone:
		d.Args = append(d.Args, "--primary-roots="+cfg.PilotRootsFile)
	}
	for _, peer := range cfg.Peers {
		d.Args = append(d.Args, "--peer="+peer)
	}
	if runsIdentity(all.Identity) || all.Recording.Connector || all.Captions.Connector || len(all.Streaming.Destinations) > 0 || ServesMessaging(all) {
		d.Certificate = supervisor.FileCopy{From: known.CertificateFile(dir), To: datadir.KMSCertificate(data)}
	}
	return d
}

// keySources maps the services that have KMS accounts to their names in --service-keys.
var keySources = map[string]string{"captions": "captions", "content": "content", "inbound": "inbound", "recorder": "recorder", "sip": "telephone", "streaming": "streaming"}

// locatePublicKeys returns the copy of a service's public keys that the KMS can read.
func locatePublicKeys(data, name string) string {
	if datadir.IsSeparated(data) {
		return servicekey.Locate(datadir.Published(data, name))
	}
	return filepath.Join(data, name+"-public-keys.json")
}
