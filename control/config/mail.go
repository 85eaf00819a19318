package config

import (
	"net"
	"net/mail"
	"path/filepath"
	"slices"
	"strconv"
)

// Mail configures the SMTP server of the child identity service. None of these keys may be stored
// by the appliance, because the server carries password reset links.
type Mail struct {
	Server           string   `toml:"server" doc:"SMTP server as HOST:PORT, such as \"smtp.example.org:587\". Requires from and server.url. If it is empty, mail can be configured in the console."`
	Security         string   `toml:"security" doc:"\"starttls\": require STARTTLS, usually on port 587 or 25. \"tls\": implicit TLS, usually on port 465. \"none\": no encryption, only for a server on loopback, or for one at a private IP address, which then gets only alerts."`
	Username         string   `toml:"username" doc:"User name for SMTP authentication. Empty disables authentication."`
	PasswordFile     string   `toml:"password_file" doc:"File with the password of username. Only the identity service should be able to read it."`
	RootsFile        string   `toml:"roots_file" doc:"CA certificates (PEM) of the SMTP server. Empty selects the system's."`
	From             string   `toml:"from" doc:"Sender address, such as \"sotto@example.org\". The display name is the organization's name."`
	Language         string   `toml:"language" doc:"Default language of mail: \"en\" or \"ja\"."`
	SelfServiceReset bool     `toml:"self_service_reset" doc:"Let members request a password reset link at sign-in. Anyone who reads their mail can then set their password; second factors still apply."`
	AlertsTo         []string `toml:"alerts_to" doc:"Up to 10 addresses that are told when a health finding is raised or cleared."`
	AlertUsername    string   `toml:"alert_username" doc:"A second SMTP account, with which the appliance sends alerts while the identity service is down. If it is empty, the appliance tries without authentication."`
	AlertPassword    string   `toml:"alert_password" secret:"true" doc:"Password of alert_username."`
}

func defaultMail() Mail { return Mail{Security: "starttls", Language: "en", AlertsTo: []string{}} }

func (m Mail) validate(c Config, wrong func(key, format string, args ...any)) {
	if !slices.Contains([]string{"starttls", "tls", "none"}, m.Security) {
		wrong("mail.security", "%q: want starttls, tls or none", m.Security)
	}
	if m.Language != "en" && m.Language != "ja" {
		wrong("mail.language", "%q: want en or ja", m.Language)
	}
	if m.Server == "" {
		if m.From+m.Username+m.PasswordFile+m.RootsFile+m.AlertUsername != "" || len(m.AlertsTo) > 0 || m.SelfServiceReset {
			wrong("mail.server", "required by the other keys of [mail]")
		}
		return
	}
	host, port, _ := net.SplitHostPort(m.Server)
	switch number, err := strconv.ParseUint(port, 10, 16); {
	case host == "" || err != nil || number == 0:
		wrong("mail.server", "%q: want HOST:PORT, such as smtp.example.org:587", m.Server)
	case c.Identity.Domain == "" || c.Identity.Folder != "" || c.Identity.RelayTokenFile != "":
		wrong("mail.server", "it applies to the child identity service; give a separate one --mail-server")
	case c.Server.URL == "":
		wrong("mail.server", "requires server.url, for the links in mail")
	case m.Security == "none" && m.SelfServiceReset:
		wrong("mail.self_service_reset", "requires mail.security starttls or tls, which authenticates the SMTP server")
	case m.Security == "none" && (m.Username+m.AlertUsername != "" || host != "localhost" && !net.ParseIP(host).IsLoopback() && !net.ParseIP(host).IsPrivate()):
		wrong("mail.security", "none is only for a server on loopback or, for alerts alone, at a private IP address, and without authentication")
	}
	if !isMailAddress(m.From) {
		wrong("mail.from", "%q: want an address such as sotto@example.org, without a name", m.From)
	}
	if len(m.AlertsTo) > 10 || slices.ContainsFunc(m.AlertsTo, func(to string) bool { return !isMailAddress(to) }) {
		wrong("mail.alerts_to", "want up to 10 addresses, without names")
	}
	if (m.Username == "") != (m.PasswordFile == "") || m.PasswordFile != "" && !filepath.IsAbs(m.PasswordFile) {
		wrong("mail.password_file", "want an absolute path together with mail.username, or neither")
	}
	if m.RootsFile != "" && !filepath.IsAbs(m.RootsFile) {
		wrong("mail.roots_file", "want an absolute path")
	}
	if m.AlertUsername != "" && m.AlertUsername == m.Username {
		wrong("mail.alert_username", "must differ from mail.username, whose sent mail may hold password reset links")
	}
}

func isMailAddress(text string) bool {
	parsed, err := mail.ParseAddress(text)
	return err == nil && parsed.Address == text && len(text) <= 254
}
