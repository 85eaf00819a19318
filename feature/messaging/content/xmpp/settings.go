package xmpp

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

// Schema describes the settings that officers approve.
var Schema = servicesettings.Schema{
	Service: wire.XMPPService, Type: keyring.XMPP,
	Fields: []servicesettings.Field{
		{Name: "server", Kind: servicesettings.Address, Required: true},
		{Name: "domain", Kind: servicesettings.Text, Required: true},
		{Name: "secret", Kind: servicesettings.Secret, Required: true},
		{Name: "contact-domains", Kind: servicesettings.Text, Required: true},
		{Name: "mail-domain", Kind: servicesettings.Text},
		{Name: "replies-only", Kind: servicesettings.Flag},
		{Name: "tls", Kind: servicesettings.Flag},
		{Name: "roots", Kind: servicesettings.Roots},
		{Name: "allow-plaintext", Kind: servicesettings.Flag},
	},
	Validate: func(values servicesettings.Values) error {
		_, err := parseSettings(values, "")
		return err
	},
}

type settings struct {
	xmppaddr.Gateway
	connection  component.Config
	repliesOnly bool
}

func parseDomain(field, text string) (string, error) {
	j, err := xmppaddr.Parse(text)
	if err != nil || strings.ContainsAny(text, "@/") {
		return "", fmt.Errorf("%s: %q is not a domain", field, text)
	}
	return j.Domain, nil
}

func parseSettings(values servicesettings.Values, organization string) (s settings, err error) {
	if s.Domain, err = parseDomain("domain", values["domain"]); err != nil {
		return s, err
	}
	if s.MailDomain = strings.ToLower(cmp.Or(values["mail-domain"], organization)); values["mail-domain"] != "" {
		if _, err := parseDomain("mail-domain", s.MailDomain); err != nil {
			return s, err
		}
	}
	for domain := range strings.FieldsSeq(strings.ReplaceAll(values["contact-domains"], ",", " ")) {
		if domain != xmppaddr.AnyDomain {
			if domain, err = parseDomain("contact-domains", domain); err != nil {
				return s, err
			}
		}
		if domain == s.Domain {
			return s, errors.New("domain must be the component's own, and not one of contact-domains")
		}
		s.Allowed = append(s.Allowed, domain)
	}
	s.repliesOnly = values.Bool("replies-only")
	s.connection = component.Config{Server: values["server"], Domain: s.Domain, Secret: values["secret"]}
	switch host, _, _ := net.SplitHostPort(values["server"]); {
	case len(s.Allowed) == 0:
		err = errors.New("contact-domains must list domains, or be *")
	case values.Bool("tls"):
		s.connection.TLS, err = values.TLSConfig("roots")
	case host != "localhost" && !net.ParseIP(host).IsLoopback() && !values.Bool("allow-plaintext"):
		err = errors.New("a server that is not on a loopback address needs tls or allow-plaintext")
	}
	return s, err
}
