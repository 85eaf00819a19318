package service

import (
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// InboundData describes the state of an inbound service. The webhooks themselves are the KMS's.
func InboundData(dir string) *supervisor.Data {
	return &supervisor.Data{Name: "inbound", Dir: dir, Optional: true, Files: []string{datadir.InboundKey, datadir.InboundTLS}}
}

// describeInbound describes the service that receives incoming webhooks and mail.
func describeInbound(cfg config.Config, data string) supervisor.Descriptor {
	dir, m := datadir.Inbound(data), cfg.Messaging
	ops := filepath.Join(dir, datadir.InboundOpsSocket)
	d := supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "inbound", FallbackUID: 60907,
			Args: []string{
				"inbound", "serve", "--dir=" + dir, "--domain=" + cfg.KMS.Domain, "--kms-roots=" + LocateKMSRoots(cfg, data),
				"--listen=" + m.InboundListen, "--cert=" + m.InboundCertFile, "--key=" + m.InboundKeyFile,
			},
			Dirs: []string{dir}, ReadySocket: ops, SharedSockets: []string{ops, filepath.Join(dir, datadir.InboundLinkSocket)},
		},
		Data:          InboundData(dir),
		JoinFiles:     []string{datadir.InboundKey},
		Configured:    ServesMessaging(cfg) && m.InboundListen+m.InboundSMTPListen+m.InboundLMTPListen != "",
		MetricsPrefix: "sotto_inbound_",
	}
	if m.InboundSMTPListen+m.InboundLMTPListen != "" {
		d.Args = append(d.Args, "--smtp-listen="+m.InboundSMTPListen, "--lmtp-listen="+m.InboundLMTPListen)
	}
	if strings.HasSuffix(m.InboundSMTPListen, ":25") { // no other, so that the service cannot take the appliance's
		d.PrivilegedPort = 25
	}
	return d
}
