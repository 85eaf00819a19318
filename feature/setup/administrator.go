package setup

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/known"
)

func locateIdentitySocket(dataDir string) string {
	return filepath.Join(datadir.Identity(dataDir), datadir.IdentityAdminSocket)
}

// createAdministrator creates the first account. Without a password, it returns a link that does.
func createAdministrator(ctx context.Context, p *plan) (link string, err error) {
	socket, domain := locateIdentitySocket(p.dataDir), p.appliance.Identity.Domain
	var organization wire.Organisation
	if err := callSocket(ctx, socket, http.MethodGet, "/v1/organisations/"+domain, nil, &organization); err != nil {
		return "", err
	}
	if organization.Claim == "" {
		p.report("Administrator", "exists, with the address and password of the earlier run")
		return "", nil
	}
	if own := getMailDomain(p.Email); !slices.Contains(organization.MailDomains, own) {
		change := map[string]any{"name": organization.Name, "mailDomains": append(organization.MailDomains, own)}
		if err := callSocket(ctx, socket, http.MethodPut, "/v1/organisations/"+domain, change, nil); err != nil {
			return "", err
		}
		p.report("Addresses", "you can invite users with addresses in %s and %s", domain, own)
	}
	if p.password == "" {
		p.report("Administrator", "%s, once you have opened the link below", p.Email)
		return formatSignUpLink(p, organization.Claim)
	}
	transport := unixsock.Transport(socket)
	defer transport.CloseIdleConnections()
	_, key, keyErr := ed25519.GenerateKey(nil)
	device, err := identity.New(identity.Config{Domain: domain, Key: key, HTTP: transport})
	if err := errors.Join(keyErr, err); err != nil {
		return "", err
	}
	account := wire.SignUp{Email: p.Email, Name: p.Name, Password: p.password, Code: organization.Claim, DeviceName: "sotto setup"}
	_, err = device.SignUp(ctx, account)
	if refusal, ok := errors.AsType[*identity.Error](err); ok && refusal.Code == wire.CodeSecondFactorRequired {
		p.report("Administrator", "%s, who adds a second factor at the first sign-in", p.Email)
		return "", nil
	} else if err != nil {
		return "", err
	}
	p.report("Administrator", "%s", p.Email)
	return "", device.SignOut(ctx)
}

// formatSignUpLink returns an invitation link, which pins the identity service's certificate.
func formatSignUpLink(p *plan, code string) (string, error) {
	roots, err := certfile.Load(known.CertificateFile(datadir.Identity(p.dataDir)))
	if err != nil {
		return "", err
	}
	var fingerprints []string
	for _, der := range roots {
		sum := sha256.Sum256(der)
		fingerprints = append(fingerprints, base64.RawURLEncoding.EncodeToString(sum[:]))
	}
	values := url.Values{"email": {p.Email}, "code": {code}, "domain": {p.appliance.Identity.Domain}, "root": {strings.Join(fingerprints, ".")}}
	return p.appliance.Server.URL + "/sign-up#" + values.Encode(), nil
}
