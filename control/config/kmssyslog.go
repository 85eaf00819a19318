package config

import "net"

// KMSSyslog sends the audit log of the child KMS to a syslog server.
type KMSSyslog struct {
	Syslog          string `toml:"syslog" doc:"Syslog server (TLS, RFC 5425) that receives every audit record of the child KMS, such as \"logs.example.org:6514\". Empty disables it."`
	SyslogRootsFile string `toml:"syslog_roots_file" file:"read" doc:"CA certificates (PEM) trusted for the syslog server, readable by the KMS's user. Empty selects the system's."`
	SyslogCertFile  string `toml:"syslog_cert_file" doc:"Client certificate and private key (PEM) for the syslog server, readable by the KMS's user."`
}

func (k KMS) validateSyslog(wrong func(key, format string, args ...any)) {
	switch host, port, err := net.SplitHostPort(k.Syslog); {
	case k.Syslog == "":
		if k.SyslogRootsFile != "" || k.SyslogCertFile != "" {
			wrong("kms.syslog", "required with syslog_roots_file or syslog_cert_file")
		}
	case err != nil || host == "" || port == "":
		wrong("kms.syslog", "%q: want HOST:PORT, such as logs.example.org:6514", k.Syslog)
	case k.Domain == "" || k.Socket != "" || k.RelayTokenFile != "":
		wrong("kms.syslog", "applies only to a KMS that this server runs; give a separate one the -syslog flag")
	}
}
