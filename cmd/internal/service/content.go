package service

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// ServesMessaging reports whether the appliance serves messaging, which needs accounts and a KMS.
func ServesMessaging(cfg config.Config) bool {
	return cfg.Messaging.Enabled && cfg.Identity.Domain != "" && cfg.KMS.Domain != ""
}

// ContentData describes the state of a content process: the keys of its services, the DLP providers
// and the gateway's self-signed certificate.
func ContentData(dir string) *supervisor.Data {
	return &supervisor.Data{Name: "content", Dir: dir, Optional: true, Files: []string{"*.key", "dlp.json", "gateway", datadir.ContentEnabled}}
}

// describeContent describes the process of the content services, which `sotto content enable`
// turns on.
func describeContent(cfg config.Config, data string) supervisor.Descriptor {
	dir := datadir.Content(data)
	args := []string{"content", "serve", "--dir=" + dir, "--domain=" + cfg.KMS.Domain, "--kms-roots=" + LocateKMSRoots(cfg, data)}
	if m := cfg.Messaging; m.GatewayListen != "" {
		args = append(args, "--gateway-listen="+m.GatewayListen, "--identity-roots="+cmp.Or(cfg.Identity.RootsFile, datadir.IdentityCertificate(data)))
		if m.GatewayCertFile != "" {
			args = append(args, "--gateway-cert="+m.GatewayCertFile, "--gateway-key="+m.GatewayKeyFile)
		}
	}
	enableFile := filepath.Join(dir, datadir.ContentEnabled)
	if cfg.Messaging.ContentServices {
		enableFile = ""
	}
	return supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "content", FallbackUID: 60905, Args: args, Dirs: []string{dir},
			ReadySocket: filepath.Join(dir, datadir.ContentOpsSocket), SharedSockets: slices.Sorted(maps.Values(contentlink.ListSockets(dir))),
		},
		Data:       ContentData(dir),
		JoinFiles:  []string{"*.key", "dlp.json", datadir.ContentEnabled},
		Configured: ServesMessaging(cfg),
		EnableFile: enableFile,
	}
}
