package service

import (
	"cmp"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// IdentityData describes the state of an identity service: accounts, token signing keys and its
// identity.
func IdentityData(dir, database string) *supervisor.Data {
	return &supervisor.Data{
		Name: "identity", Dir: dir, Database: database, Domains: []*store.Domain{identity.Domain, sharedstate.Domain},
		Files: []string{"seed", "static-seed", "certificate.pem", "certificate-key.pem", "https"},
	}
}

func runsIdentity(cfg config.Identity) bool {
	return cfg.Domain != "" && cfg.Folder == "" && cfg.RelayTokenFile == ""
}

func locateIdentitySockets(cfg config.Identity, data string) string {
	return cmp.Or(cfg.Folder, datadir.IdentitySockets(datadir.Identity(data)))
}

func describeIdentity(cfg config.Config, data string) supervisor.Descriptor {
	dir := datadir.Identity(data)
	args := []string{"identity", "serve", "--data=" + dir, "--domain=" + cfg.Identity.Domain}
	if cfg.Console.Public {
		args = append(args, "--public-console")
	}
	if cfg.KMS.Domain != "" {
		args = append(args, "--kms-roots="+LocateKMSRoots(cfg, data))
	}
	if file := cfg.Identity.VerifierTokenFile; file != "" {
		args = append(args, "--verifier-token-file="+file)
	}
	if days := cfg.Identity.AuditKeepDays; days > 0 {
		args = append(args, "--audit-keep-days="+strconv.Itoa(days))
	}
	args = append(args, listDirectoryPeerFlags(cfg)...)
	args = append(args, listMailFlags(cfg)...)
	return supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "identity", FallbackUID: 60902, Args: append(args, listIdentityListenerFlags(cfg)...),
			Env:  []string{DatabaseVariable + "=" + cfg.Identity.Database},
			Dirs: []string{dir, datadir.IdentitySockets(dir)}, SocketDir: datadir.IdentitySockets(dir),
			ReadySocket: filepath.Join(dir, datadir.IdentityAdminSocket), Console: true,
		},
		Configured: runsIdentity(cfg.Identity),
		Data:       IdentityData(dir, cfg.Identity.Database),
	}
}

// listIdentityListenerFlags returns the flags that give the service its own HTTPS listener.
func listIdentityListenerFlags(cfg config.Config) []string {
	i := cfg.Identity
	if i.Listen == "" {
		return nil
	}
	flags := []string{"--listen=" + i.Listen, "--listen-self-signed"}
	if i.CertFile != "" {
		flags = []string{"--listen=" + i.Listen, "--listen-cert=" + i.CertFile, "--listen-key=" + i.KeyFile}
	}
	if i.URL != "" {
		flags = append(flags, "--url="+i.URL, "--appliance-url="+cfg.Server.URL)
	}
	return flags
}

// listDirectoryPeerFlags returns the flags with which the service reaches those of the installations
// that share spaces with this one.
func listDirectoryPeerFlags(cfg config.Config) (flags []string) {
	if !cfg.Messaging.Federation || !ServesMessaging(cfg) {
		return nil
	}
	for _, entry := range cfg.KMS.Peers {
		if domain, _, _ := strings.Cut(entry, "="); domain != cfg.KMS.Domain {
			flags = append(flags, "--peer="+entry)
		}
	}
	if len(flags) > 0 {
		flags = append(flags, "--peers="+cfg.KMS.PeerRootsFile)
	}
	return flags
}
