package config

import (
	"net/netip"
	"net/url"
	"strings"
)

// AdminHostName returns the host name in server.admin_url. It is empty if that names no host, an
// address or localhost, all of which are served with the admin interface's own certificate.
func (s ServerNetwork) AdminHostName() string {
	u, err := url.Parse(s.AdminURL)
	if err != nil || u.Hostname() == "localhost" {
		return ""
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return ""
	}
	return u.Hostname()
}

func (s ServerNetwork) validateAdminName(wrong func(key, format string, args ...any)) {
	switch {
	case s.AdminURL != "" && (!isOrigin(s.AdminURL) || !strings.HasPrefix(s.AdminURL, "https://")):
		wrong("server.admin_url", "%q: want an origin such as https://admin.example.org:8444, in lower case and without a path or default port", s.AdminURL)
	case s.AdminCertFile != "" && s.AdminKeyFile == "":
		wrong("server.admin_cert_file", "set without admin_key_file")
	case s.AdminCertFile == "" && s.AdminKeyFile != "":
		wrong("server.admin_key_file", "set without admin_cert_file")
	case s.AdminCertFile != "" && s.AdminHostName() == "":
		wrong("server.admin_cert_file", "needs a host name other than localhost in server.admin_url")
	}
}
