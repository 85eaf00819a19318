package service

import (
	"encoding/json"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// DestinationsVariable passes streaming.destinations, which may have keys, to the child as JSON.
const DestinationsVariable = "SOTTO_SERVICE_DESTINATIONS"

// DescribeConnectorData describes the state of a streaming or captions connector: its KMS account's key.
func DescribeConnectorData(name, dir string) *supervisor.Data {
	return &supervisor.Data{Name: name, Dir: dir, Optional: true, Files: []string{datadir.StreamingKey}}
}

func describeConnector(cfg config.Config, data, name, dir string) supervisor.Descriptor {
	ops := filepath.Join(dir, name+".sock")
	d := supervisor.Descriptor{
		Service: supervisor.Service{
			Name: name, Args: []string{name, "child", "--data=" + dir},
			Dirs: []string{dir}, ReadySocket: ops, SharedSockets: []string{ops, filepath.Join(dir, datadir.StreamingAttachSocket)},
		},
		Data: DescribeConnectorData(name, dir), JoinFiles: []string{datadir.StreamingKey}, MetricsPrefix: "sotto_" + name + "_", ReportsApproval: true,
	}
	if cfg.KMS.Domain != "" {
		d.Args = append(d.Args, "--domain="+cfg.KMS.Domain, "--kms-roots="+LocateKMSRoots(cfg, data))
	}
	return d
}

func describeCaptions(cfg config.Config, data string) supervisor.Descriptor {
	d := describeConnector(cfg, data, "captions", datadir.Captions(data))
	d.FallbackUID, d.Configured = 60908, cfg.Captions.Connector
	return d
}

func describeStreaming(cfg config.Config, data string) supervisor.Descriptor {
	d := describeConnector(cfg, data, "streaming", datadir.Streaming(data))
	d.FallbackUID, d.Configured = 60906, len(cfg.Streaming.Destinations) > 0 || cfg.Streaming.IngestListen != ""
	destinations, _ := json.Marshal(cfg.Streaming.Destinations) // cannot fail
	d.Env, d.Args = []string{DestinationsVariable + "=" + string(destinations)}, append(d.Args, "--max-streams="+strconv.Itoa(cfg.Streaming.MaxStreams))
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
