package service

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// RecorderData describes the state of a recording connector: the key of its KMS account.
func RecorderData(dir string) *supervisor.Data {
	return &supervisor.Data{Name: "recorder", Dir: dir, Optional: true, Files: []string{datadir.RecorderKey("")}}
}

// describeRecorder describes the recording connector.
func describeRecorder(cfg config.Config, data string) supervisor.Descriptor {
	dir := datadir.Recorder(data)
	socket := datadir.RecorderSocket(dir)
	return supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "recorder", FallbackUID: 60903,
			Args: []string{"recording", "serve", "--data=" + dir, "--domain=" + cfg.KMS.Domain, "--kms-roots=" + LocateKMSRoots(cfg, data)},
			Dirs: []string{dir}, ReadySocket: socket, SharedSockets: []string{socket},
		},
		Data:       RecorderData(dir),
		JoinFiles:  []string{datadir.RecorderKey("")},
		Configured: cfg.Recording.Enabled && cfg.Recording.Connector && cfg.Recording.ConnectorSocket == "" && cfg.Recording.ConnectorTokenFile == "",
	}
}
