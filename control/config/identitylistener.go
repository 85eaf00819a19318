package config

import (
	"net"
	"net/url"
)

// validateIdentityListener checks the HTTPS listener of the child identity service.
func (c Config) validateIdentityListener(wrong func(key, format string, args ...any)) {
	i := c.Identity
	if (i.CertFile == "") != (i.KeyFile == "") {
		wrong("identity.cert_file", "set it together with identity.key_file")
	}
	if i.VerifierTokenFile != "" && (i.Folder != "" || i.RelayTokenFile != "") {
		wrong("identity.verifier_token_file", "it applies to the child identity service; give a separate one --verifier-token-file")
	}
	if i.Listen == "" {
		if i.URL != "" || i.CertFile != "" {
			wrong("identity.listen", "required by identity.url and identity.cert_file")
		}
		return
	}
	if _, _, err := net.SplitHostPort(i.Listen); err != nil {
		wrong("identity.listen", "%q: want HOST:PORT or :PORT", i.Listen)
	}
	if i.Domain == "" || i.Folder != "" || i.RelayTokenFile != "" {
		wrong("identity.listen", "applies only to an identity service that this server runs; give a separate one the flag --listen")
	}
	if i.URL == "" {
		return
	}
	if u, err := url.Parse(i.URL); err != nil || u.Host == "" || i.URL != "https://"+u.Host {
		wrong("identity.url", "%q: want https://host or https://host:port, without a path or query", i.URL)
	}
	if c.Server.URL == "" {
		wrong("identity.url", "requires server.url, to which users are sent to authorize an application")
	}
}
