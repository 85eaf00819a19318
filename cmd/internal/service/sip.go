package service

import (
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	sipstore "github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// SIPData describes the state of a SIP gateway: its settings, its CDRs, the generated key of its
// passwords and the key of its KMS account.
func SIPData(dir, database string) *supervisor.Data {
	return &supervisor.Data{
		Name: "sip", Dir: dir, Database: database, Domains: sipstore.Domains(), Optional: true,
		Files: []string{datadir.SIPSecretKey, datadir.SIPNextSecretKey, "tls"}, NodeFiles: []string{datadir.SIPServiceKey},
	}
}

// describeSIP describes the SIP gateway. It gets its settings from an attach.Parent.
func describeSIP(cfg config.Config, data string) supervisor.Descriptor {
	dir := datadir.SIP(data)
	ops := filepath.Join(dir, datadir.SIPOpsSocket)
	joinFiles := []string{datadir.SIPServiceKey}
	if cfg.SIP.Database != "" && cfg.SIP.SecretKey == "" {
		joinFiles = append(joinFiles, datadir.SIPSecretKey)
	}
	return supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "sip", FallbackUID: 60904, Args: []string{"sip", "child", "--data=" + dir},
			Dirs: []string{dir}, ReadySocket: ops, SharedSockets: []string{ops, filepath.Join(dir, datadir.SIPAttachSocket)},
		},
		JoinFiles:     joinFiles,
		Configured:    cfg.SIP.Enabled,
		Data:          SIPData(dir, cfg.SIP.Database),
		MetricsPrefix: "sotto_sip_", ReportsApproval: true,
	}
}
