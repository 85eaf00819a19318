package service

import (
	"cmp"
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/site"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/kms/pilotlink"
)

// The appliance passes these to its child services in the environment, because arguments are public
// and a URL may contain a password.
const (
	DatabaseVariable = "SOTTO_SERVICE_DATABASE"
	RoleVariable     = "SOTTO_SERVICE_ROLE"
)

// descriptors lists every service, in the order of starting and of restoring.
var descriptors = []func(cfg config.Config, data string) supervisor.Descriptor{
	describeKMS, describeIdentity, describeSIP, describeRecorder, describeStreaming, describeContent, describeInbound, describeCaptions,
}

// Describe returns the descriptors of all services for an appliance's configuration and data
// directory, including those that are turned off.
func Describe(cfg config.Config, data string) (all supervisor.Descriptors) {
	fence, _ := site.LoadFence(datadir.Cluster(data)) // the appliance reports an error
	applianceEnv := pgconfig.FormatApplianceEnv(cfg.Store.Database)
	for _, describe := range descriptors {
		d := describe(cfg, data)
		d.Capabilities = capability.SelectForListening(listListenAddresses(cfg)[d.Name]...)
		if keySources[d.Name] != "" {
			d.PublicKeys = supervisor.FileCopy{From: servicekey.Locate(d.Dirs[0]), To: locatePublicKeys(data, d.Name)}
		}
		d.Env = append(d.Env, daemon.LogFormatVariable+"="+cfg.Log.Format, daemon.LogLevelVariable+"="+cfg.Log.Level)
		d.Env = append(d.Env, applianceEnv...)
		d.Env = append(d.Env, fence.FormatEnv()...)
		d.Args, d.Env = slices.Clip(d.Args), slices.Clip(d.Env) // readers append to their copies
		all = append(all, d)
	}
	return all
}

// listListenAddresses returns the configured addresses of the services that have ports of their own.
func listListenAddresses(cfg config.Config) map[string][]string {
	m := cfg.Messaging
	return map[string][]string{
		"content":   {m.GatewayListen},
		"identity":  {cfg.Identity.Listen},
		"inbound":   {m.InboundListen, m.InboundSMTPListen, m.InboundLMTPListen},
		"sip":       {cfg.SIP.Listen, cfg.SIP.TLSListen, cfg.SIP.MetricsListen},
		"streaming": {cfg.Streaming.IngestListen},
	}
}

// LocateKMSRoots returns the file with which other processes authenticate the KMS.
func LocateKMSRoots(cfg config.Config, data string) string {
	if cfg.KMS.PilotStage == pilotlink.StageEveryone {
		return cmp.Or(cfg.KMS.RootsFile, cfg.KMS.PilotRootsFile)
	}
	return cmp.Or(cfg.KMS.RootsFile, datadir.KMSCertificate(data))
}
