package config

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// SIP configures the telephone gateway. Trunks, routes and the dial-out policy are in its database.
type SIP struct {
	Enabled       bool     `toml:"enabled" console:"true" doc:"Make sotto serve run a gateway as a child process. A gateway that is run separately (sotto sip) does not need this."`
	Name          string   `toml:"name" doc:"Name of this gateway in CDRs and the admin API. Empty selects the host name."`
	Listen        string   `toml:"listen" console:"true" doc:"Listen address for SIP over UDP and TCP. Empty disables it."`
	TLSListen     string   `toml:"tls_listen" console:"true" doc:"Listen address for SIP over TLS. Empty disables it."`
	CertFile      string   `toml:"cert_file" file:"read" doc:"Certificate chain (PEM) for SIP over TLS. If empty, a child gateway uses the HTTPS certificate and a separate one a self-signed certificate."`
	KeyFile       string   `toml:"key_file" file:"read" doc:"Private key (PEM) of cert_file."`
	PublicAddress string   `toml:"public_address" console:"true" doc:"IP address to advertise in SIP and SDP when the gateway is behind NAT. Empty follows media.public_addresses or, without those, advertises the local address that faces each peer."`
	FirstPort     int      `toml:"first_port" console:"true" doc:"Lowest UDP port for RTP. If this and last_port are 0, the range is 20000 to 29999."`
	LastPort      int      `toml:"last_port" console:"true" doc:"Highest UDP port for RTP. A call needs two ports."`
	Domain        string   `toml:"domain" console:"true" doc:"Host name in the SIP addresses that meeting pages show, and the digest realm. Empty selects the host name of the server."`
	ContactHost   string   `toml:"contact_host" doc:"Host name of this gateway alone, for Contact and Via over TLS. The certificate must cover it. Empty selects a name of the certificate; set it if that name also leads to other machines."`
	DirectDial    bool     `toml:"direct_dial" console:"true" doc:"Accept calls to sip:CODE@host with a valid meeting code from any address, by default only with TLS and SRTP. If false, only trunks and accounts can call."`
	Codecs        []string `toml:"codecs" doc:"Accepted codecs in order of preference: PCMU, PCMA, G722 and opus. Empty accepts all."`
	Language      string   `toml:"language" console:"true" doc:"Default language of the spoken prompts: en or ja."`
	PromptDir     string   `toml:"prompt_dir" doc:"Directory of WAV files that replace the built-in prompts, as LANGUAGE/NAME.wav. The gateway's user must be able to read it."`
	MaxCalls      int      `toml:"max_calls" console:"true" doc:"Maximum number of concurrent calls on this gateway."`
	MediaTimeout  int      `toml:"media_timeout_seconds" doc:"A call that is not on hold ends after this long without RTP."`
	Database      string   `toml:"database" secret:"true" doc:"PostgreSQL URL, in the form of store.database, of a database that several gateways share. It needs its own role and database, and the same secret_key or sip/secret-key on every gateway. Empty selects the SQLite file sip/sip.db in server.data_dir."`
	SecretKey     string   `toml:"secret_key" secret:"true" doc:"Random text of at least 32 characters, from which the key that encrypts passwords in the database is derived. Empty selects the file sip/secret-key in server.data_dir, which is generated at first start."`
	KeepDays      int      `toml:"cdr_keep_days" console:"true" doc:"Retention period of call detail records. 0 keeps them forever."`
	MetricsListen string   `toml:"metrics_listen" doc:"Listen address for the gateway's /livez, /readyz and /metrics, over plain HTTP. Empty disables it. The server's /metrics includes those of its child gateway."`
	ServerURL     string   `toml:"server_url" doc:"For a gateway that is run separately: URL of the server or of any node of its cluster, such as \"https://meet.example.org\"."`
	ServerToken   string   `toml:"server_token" secret:"true" doc:"For a gateway that is run separately: the token that sotto ctl sip token prints."`
	ServerCAFile  string   `toml:"server_ca_file" doc:"For a gateway that is run separately: certificates (PEM) trusted for server_url. Empty selects the system's."`
}

func defaultSIP() SIP {
	return SIP{
		Listen: ":5060", TLSListen: ":5061", FirstPort: 20000, LastPort: 21999, DirectDial: true,
		Codecs: []string{}, Language: "en", MaxCalls: 500, MediaTimeout: 30, KeepDays: 400,
	}
}

func (s SIP) validate(wrong func(key, format string, args ...any)) {
	for key, value := range map[string]string{"sip.listen": s.Listen, "sip.tls_listen": s.TLSListen, "sip.metrics_listen": s.MetricsListen} {
		if err := checkListen(value); value != "" && err != nil {
			wrong(key, "%q: %v", value, err)
		}
	}
	if s.Listen == "" && s.TLSListen == "" {
		wrong("sip.listen", "listen and tls_listen cannot both be empty")
	}
	if len(s.Name) > 64 || strings.ContainsFunc(s.Name, func(r rune) bool { return r <= ' ' || r > '~' }) {
		wrong("sip.name", "%q: want at most 64 ASCII characters without spaces", s.Name)
	}
	if (s.CertFile == "") != (s.KeyFile == "") {
		wrong("sip.cert_file", "cert_file and key_file must be set together")
	}
	if addr, err := netip.ParseAddr(s.PublicAddress); s.PublicAddress != "" && (err != nil || addr.IsUnspecified()) {
		wrong("sip.public_address", "%q: want an IP address", s.PublicAddress)
	}
	if (s.FirstPort != 0 || s.LastPort != 0) && (s.FirstPort < 1024 || s.LastPort <= s.FirstPort || s.LastPort > 65535) {
		wrong("sip.first_port", "%d to %d: want a range of two or more ports between 1024 and 65535, or 0 for both", s.FirstPort, s.LastPort)
	}
	if strings.Trim(s.Domain, "abcdefghijklmnopqrstuvwxyz0123456789.-") != "" {
		wrong("sip.domain", "%q: want a host name in lower case, without a port", s.Domain)
	}
	if strings.Trim(s.ContactHost, "abcdefghijklmnopqrstuvwxyz0123456789.-") != "" {
		wrong("sip.contact_host", "%q: want a host name in lower case, without a port", s.ContactHost)
	}
	for _, codec := range s.Codecs {
		if !slices.Contains([]string{"PCMU", "PCMA", "G722", "opus"}, codec) {
			wrong("sip.codecs", "%q: want PCMU, PCMA, G722 or opus", codec)
		}
	}
	if s.Language != "en" && s.Language != "ja" {
		wrong("sip.language", "%q: want en or ja", s.Language)
	}
	if s.MaxCalls < 1 {
		wrong("sip.max_calls", "%d: want 1 or more", s.MaxCalls)
	}
	if s.MediaTimeout < 1 || s.MediaTimeout > 86400 {
		wrong("sip.media_timeout_seconds", "%d: want 1 to 86400", s.MediaTimeout)
	}
	if s.KeepDays < 0 || s.KeepDays > 36500 {
		wrong("sip.cdr_keep_days", "%d: want 0 (forever) to 36500", s.KeepDays)
	}
	if s.SecretKey != "" && len(s.SecretKey) < 32 {
		wrong("sip.secret_key", "want at least 32 characters")
	}
	if u, err := url.Parse(s.ServerURL); s.ServerURL != "" && (err != nil || u.Host == "" || s.ServerURL != "https://"+u.Host) {
		wrong("sip.server_url", "%q: want https://host or https://host:port, without a path", s.ServerURL)
	}
}
