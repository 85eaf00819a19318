package service

import (
	"encoding/json"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/datadir"
)

// DestinationsVariable passes streaming.destinations, which may have keys, to the child as JSON.
const DestinationsVariable = "SOTTO_SERVICE_DESTINATIONS"

// StreamingData describes the state of a streaming connector: the key of its KMS account.
func StreamingData(dir string) *supervisor.Data {
	return &supervisor.Data{Name: "streaming", Dir: dir, Optional: true, Files: []string{datadir.StreamingKey}}
}

// describeStreaming describes the streaming connector.
func describeStreaming(cfg config.Config, data string) supervisor.Descriptor {
	dir := datadir.Streaming(data)
	ops := filepath.Join(dir, datadir.StreamingOpsSocket)
	destinations, _ := json.Marshal(cfg.Streaming.Destinations) // cannot fail
	d := supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "streaming", FallbackUID: 60906, Env: []string{DestinationsVariable + "=" + string(destinations)},
			Args: []string{"streaming", "child", "--data=" + dir, "--max-streams=" + strconv.Itoa(cfg.Streaming.MaxStreams)},
			Dirs: []string{dir}, ReadySocket: ops, SharedSockets: []string{ops, filepath.Join(dir, datadir.StreamingAttachSocket)},
		},
		Data:          StreamingData(dir),
		JoinFiles:     []string{datadir.StreamingKey},
		Configured:    len(cfg.Streaming.Destinations) > 0 || cfg.Streaming.IngestListen != "",
		MetricsPrefix: "sotto_streaming_", ReportsApproval: true,
	}
	if cfg.KMS.Domain != "" {
		d.Args = append(d.Args, "--domain="+cfg.KMS.Domain, "--kms-roots="+LocateKMSRoots(cfg, data))
	}
	if s := cfg.Streaming; s.IngestListen != "" {
		d.Args = append(d.Args, "--ingest-listen="+s.IngestListen, "--ingest-cert="+s.IngestCertFile, "--ingest-key="+s.IngestKeyFile,
			"--max-encoders="+strconv.Itoa(s.MaxEncoders), "--public="+strings.Join(cfg.Media.PublicAddresses, ","))
	}
	for _, entry := range cfg.Streaming.Destinations {
		if _, target, _ := strings.Cut(entry, "="); filepath.IsAbs(target) {
			d.Outputs = append(d.Outputs, filepath.Clean(target))
		}
	}
	return d
}
