package setup

import (
	"cmp"
	"fmt"
	"net/mail"
	"slices"
	"strings"

	"golang.org/x/net/idna"
)

// mailProviders are common domains whose addresses do not belong to one organization.
var mailProviders = strings.Fields(`163.com aol.com docomo.ne.jp fastmail.com gmail.com gmx.com gmx.de gmx.net googlemail.com
	hotmail.co.jp hotmail.com icloud.com live.com mail.ru me.com outlook.com outlook.jp proton.me protonmail.com qq.com
	web.de yahoo.co.jp yahoo.com yandex.ru`)

// parseDomain returns a domain name in lower case, with A-labels (RFC 5890 §2.3.2.1).
func parseDomain(name string) (string, error) {
	ascii, err := idna.New(idna.MapForLookup(), idna.BidiRule(), idna.CheckHyphens(false), idna.VerifyDNSLength(true)).ToASCII(name)
	if err != nil || strings.HasSuffix(ascii, ".") {
		return "", fmt.Errorf("%q is not a domain name such as example.org", name)
	}
	return ascii, nil
}

func getMailDomain(email string) string { return email[strings.LastIndex(email, "@")+1:] }

// normalizeNames validates Email and Domain, and converts them to their stored form.
func (a *Answers) normalizeNames() error {
	if address, err := mail.ParseAddress(a.Email); err != nil || address.Address != a.Email {
		return fmt.Errorf("%q is neither an email address nor a subcommand; run `sotto setup you@example.org`", a.Email)
	}
	typed := getMailDomain(a.Email)
	domain, err := parseDomain(typed)
	if a.Email = strings.TrimSuffix(a.Email, typed) + domain; err == nil && a.Domain != "" {
		a.Domain, err = parseDomain(a.Domain)
	}
	return err
}

func (a *Answers) resolveDomain() string {
	return cmp.Or(a.Domain, strings.ToLower(getMailDomain(a.Email)))
}

// confirmDomain sets Domain. A mail provider's domain is taken only from the flag or the file.
func (p *plan) confirmDomain(ask *prompter, file *configFile) error {
	proposed := p.resolveDomain()
	if p.Domain != "" || strings.EqualFold(file.getString("identity.domain"), proposed) {
		p.Domain = proposed
		return nil
	}
	accept := func(name string) (err error) {
		if p.Domain, err = parseDomain(name); slices.Contains(mailProviders, p.Domain) {
			return fmt.Errorf("%s belongs to a mail provider, and the organization's domain cannot be changed later; name your own (--domain)", p.Domain)
		}
		return err
	}
	ask.explain("\nYour organization's domain is part of every account and key. It cannot be changed later.")
	answer := ask.askText("Domain of your organization", proposed, accept)
	return cmp.Or(ask.err, accept(answer))
}
