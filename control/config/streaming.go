package config

import (
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"unicode"
)

// Streaming configures live streams to RTMP and HLS.
type Streaming struct {
	Destinations []string `toml:"destinations" console:"true" secret:"true" doc:"Where this machine's streaming connector may stream a meeting, each as NAME=TARGET. A target is an rtmp:// or rtmps:// URL, or the absolute path of a directory for HLS. If it ends in a slash, the host adds a stream key, which for HLS names a subdirectory. Setting one starts the connector."`
	MaxStreams   int      `toml:"max_streams" console:"true" doc:"Maximum number of concurrent streams of this machine's connector. Each encodes 720p video."`

	IngestListen   string `toml:"ingest_listen" console:"true" doc:"Address at which this machine's streaming connector accepts encoders, such as \":1935\": RTMP on the TCP port, and the media of WHIP on the UDP port. Setting it starts the connector. Empty accepts none."`
	IngestCertFile string `toml:"ingest_cert_file" doc:"Certificate chain (PEM) with which that TCP port also accepts RTMPS. The connector's user must be able to read it."`
	IngestKeyFile  string `toml:"ingest_key_file" doc:"Private key (PEM) of ingest_cert_file."`
	MaxEncoders    int    `toml:"max_encoders" console:"true" doc:"Maximum number of concurrent encoders at this machine's connector. Each RTMP encoder is transcoded."`

	ServerURL    string `toml:"server_url" doc:"For a connector that is run separately: URL of the server or of its cluster, such as \"https://meet.example.org\"."`
	ServerToken  string `toml:"server_token" secret:"true" doc:"For a connector that is run separately: the token that sotto ctl stream token prints."`
	ServerCAFile string `toml:"server_ca_file" doc:"For a connector that is run separately: certificates (PEM) trusted for server_url. Empty selects the system's."`
}

// validate names an entry by its position, because a target may contain a stream key.
func (s Streaming) validate(wrong func(key, format string, args ...any)) {
	const key = "streaming.destinations"
	names := map[string]bool{}
	for i, entry := range s.Destinations {
		name, target, _ := strings.Cut(entry, "=")
		u, err := url.Parse(target)
		isRTMP := err == nil && (strings.HasPrefix(target, "rtmp://") || strings.HasPrefix(target, "rtmps://")) && u.Hostname() != "" && u.Path != ""
		switch {
		case name == "" || len(name) > 64 || strings.Contains(name, "://") || target == "":
			wrong(key, "entry %d: want NAME=TARGET, with a name of at most 64 bytes", i+1)
		case names[name]:
			wrong(key, "entry %d: the name %q is repeated", i+1, name)
		case isRTMP && strings.ContainsFunc(target, unicode.IsSpace), !isRTMP && (!strings.HasPrefix(target, "/") || strings.Contains(target, "%")):
			wrong(key, "entry %d: want rtmp://HOST/PATH, rtmps://HOST/PATH or the absolute path of a directory, without %% in a path or spaces in a URL", i+1)
		}
		names[name] = true
	}
	if u, err := url.Parse(s.ServerURL); s.ServerURL != "" && (err != nil || u.Scheme != "https" || u.Host == "") {
		wrong("streaming.server_url", "want an https URL")
	}
	if _, port, err := net.SplitHostPort(s.IngestListen); s.IngestListen != "" && (err != nil || port == "0" || port == "") {
		wrong("streaming.ingest_listen", "%q: want HOST:PORT or :PORT", s.IngestListen)
	}
	if (s.IngestCertFile == "") != (s.IngestKeyFile == "") || s.IngestCertFile != "" && !(filepath.IsAbs(s.IngestCertFile) && filepath.IsAbs(s.IngestKeyFile)) {
		wrong("streaming.ingest_cert_file", "want absolute paths here and in streaming.ingest_key_file, or neither")
	}
	if s.MaxEncoders < 0 {
		wrong("streaming.max_encoders", "%d: want 0 or more", s.MaxEncoders)
	}
	if s.MaxStreams < 0 {
		wrong("streaming.max_streams", "%d: want 0 or more", s.MaxStreams)
	}
}
