package setup

import (
	"cmp"
	"fmt"
	"net/mail"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/hostsetup"
)

// mailProviders are common domains whose addresses do not belong to one organization.
var mailProviders = strings.Fields(`163.com aol.com docomo.ne.jp fastmail.com gmail.com gmx.com gmx.de gmx.net googlemail.com
	hotmail.co.jp hotmail.com icloud.com live.com mail.ru me.com outlook.com outlook.jp proton.me protonmail.com qq.com
	web.de yahoo.co.jp yahoo.com yandex.ru`)

func getMailDomain(email string) string { return email[strings.LastIndex(email, "@")+1:] }

// normalizeNames validates Email and Domain, and converts them to their stored form.
func (a *Answers) normalizeNames() error {
	if address, err := mail.ParseAddress(a.Email); err != nil || address.Address != a.Email {
		return fmt.Errorf("%q is neither an email address nor a subcommand; run `sotto setup you@example.org`", a.Email)
	}
	typed := getMailDomain(a.Email)
	domain, err := hostsetup.ParseDomain(typed)
	if a.Email = strings.TrimSuffix(a.Email, typed) + domain; err == nil && a.Domain != "" {
		a.Domain, err = hostsetup.ParseDomain(a.Domain)
	}
	return err
}

func (a *Answers) resolveDomain() string {
	return cmp.Or(a.Domain, strings.ToLower(getMailDomain(a.Email)))
}

// confirmDomain sets Domain. A mail provider's domain is taken only from the flag or the file.
func (p *plan) confirmDomain(ask *prompter, file *hostsetup.File) error {
	proposed := p.resolveDomain()
	if p.Domain != "" || strings.EqualFold(file.GetString("identity.domain"), proposed) {
		p.Domain = proposed
		return nil
	}
	accept := func(name string) (err error) {
		if p.Domain, err = hostsetup.ParseDomain(name); slices.Contains(mailProviders, p.Domain) {
			return fmt.Errorf("%s belongs to a mail provider, and the organization's domain cannot be changed later; name your own (--domain)", p.Domain)
		}
		return err
	}
	ask.explain("\nYour organization's domain is part of every account and key. It cannot be changed later.")
	answer := ask.askText("Domain of your organization", proposed, accept)
	return cmp.Or(ask.err, accept(answer))
}
