package config

import "net/url"

// Captions configures the captions connector. Its recognizer is a setting of the KMS.
type Captions struct {
	Connector bool `toml:"connector" console:"true" doc:"Run a captions connector on this machine. It works once officers have approved it and its recognizer."`

	ServerURL    string `toml:"server_url" doc:"For a connector that is run separately: URL of the server or of its cluster, such as \"https://meet.example.org\"."`
	ServerToken  string `toml:"server_token" secret:"true" doc:"For a connector that is run separately: the token that sotto ctl captions token prints."`
	ServerCAFile string `toml:"server_ca_file" doc:"For a connector that is run separately: certificates (PEM) trusted for server_url. Empty selects the system's."`
}

func (c Captions) validate(kms KMS, wrong func(key, format string, args ...any)) {
	if problem := checkConnector(Static{KMS: kms}); c.Connector && problem != "" {
		wrong("captions.connector", "%s", problem)
	}
	switch u, err := url.Parse(c.ServerURL); {
	case c.ServerURL == "":
	case err != nil || u.Scheme != "https" || u.Host == "":
		wrong("captions.server_url", "want an https URL")
	case kms.Domain == "" || kms.RootsFile == "":
		wrong("captions.server_url", "needs kms.domain and kms.roots_file")
	}
}
