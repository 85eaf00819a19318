package config

import (
	"net"
	"net/url"
	"path/filepath"
)

// MessagingInbound configures the inbound service, which receives incoming webhooks and mail.
type MessagingInbound struct {
	InboundListen    string `toml:"inbound_listen" console:"true" doc:"HTTPS address at which this machine's inbound service accepts incoming webhooks, such as :8448. Empty: it accepts none."`
	InboundURL       string `toml:"inbound_url" doc:"Start of the webhook URLs that members are given, such as https://hooks.example.org. Empty: the appliance's host with the port of inbound_listen."`
	InboundCertFile  string `toml:"inbound_cert_file" doc:"Certificate chain (PEM) of the inbound service, which reads the file itself. Empty: the appliance's certificate."`
	InboundKeyFile   string `toml:"inbound_key_file" doc:"Private key (PEM) of that certificate. Only the inbound service should be able to read it."`
	InboundTokenFile string `toml:"inbound_token_file" file:"read" doc:"File with the token that an inbound service on another machine connects with (sotto inbound serve --server). It lets its holder add ciphertext to spaces, but read nothing. Empty: none may connect."`

	InboundSMTPListen string `toml:"inbound_smtp_listen" console:"true" doc:"Address at which this machine's inbound service accepts mail for spaces over SMTP, such as :25. Mail also needs the officers' consent. Empty: none."`
	InboundLMTPListen string `toml:"inbound_lmtp_listen" console:"true" doc:"Address at which it accepts that mail over LMTP from your own mail server, such as 127.0.0.1:2424. Empty: none."`
}

func (m MessagingInbound) validate(wrong func(key, format string, args ...any)) {
	checkListener := func(key, address string) {
		if _, port, err := net.SplitHostPort(address); address != "" && (err != nil || port == "0" || port == "") {
			wrong(key, "%q: want HOST:PORT or :PORT", address)
		}
	}
	checkListener("messaging.inbound_listen", m.InboundListen)
	checkListener("messaging.inbound_smtp_listen", m.InboundSMTPListen)
	checkListener("messaging.inbound_lmtp_listen", m.InboundLMTPListen)
	if m.InboundURL != "" {
		if u, err := url.Parse(m.InboundURL); err != nil || u.Host == "" || m.InboundURL != "https://"+u.Host {
			wrong("messaging.inbound_url", "%q: want https://HOST or https://HOST:PORT, without a path", m.InboundURL)
		}
	} else if m.InboundTokenFile != "" {
		wrong("messaging.inbound_url", "set it together with messaging.inbound_token_file")
	}
	if m.InboundCertFile+m.InboundKeyFile != "" && !(filepath.IsAbs(m.InboundCertFile) && filepath.IsAbs(m.InboundKeyFile)) {
		wrong("messaging.inbound_cert_file", "set it together with messaging.inbound_key_file, both as absolute paths")
	}
}
