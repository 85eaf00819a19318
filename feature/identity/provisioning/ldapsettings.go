package provisioning

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/feature/identity/optional"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
)

const (
	bindPasswordPurpose = "ldap bind password"
	clientKeyPurpose    = "ldap client key"
)

// hasSameServers reports whether two settings connect to the same servers and verify them alike.
func hasSameServers(a, b wire.LDAPSettings) bool {
	return a.URL == b.URL && optional.Get(a.FallbackURLs) == optional.Get(b.FallbackURLs) && a.Plaintext == b.Plaintext &&
		a.CACertificates == b.CACertificates && optional.Get(a.PinnedCertificates) == optional.Get(b.PinnedCertificates)
}

// unwrapLDAP returns the settings with their secrets.
func (d directoryRow) unwrapLDAP(wrapper secrets.Wrapper) (wire.LDAPSettings, error) {
	var key []byte
	settings := *d.LDAP
	password, err := wrapper.Unwrap(bindPasswordPurpose, d.id, d.secret)
	if err == nil && optional.Get(settings.ClientCertificate) != "" {
		key, err = wrapper.Unwrap(clientKeyPurpose, d.id, d.clientKey)
	}
	settings.BindPassword, settings.ClientKey = string(password), string(key)
	return settings, err
}

// prepareLDAP moves the secrets to d and returns the settings to store. A stored password is kept only
// for the same servers, so that it cannot be sent to another one.
func (dc *connections) prepareLDAP(d *directoryRow, to wire.LDAPSettings) (*wire.LDAPSettings, error) {
	keepsPassword, keepsKey := to.BindDN != "" && to.BindPassword == "", optional.Get(to.ClientCertificate) != "" && to.ClientKey == ""
	if d.LDAP != nil && (keepsPassword || keepsKey) {
		was, err := d.unwrapLDAP(dc.secrets)
		switch {
		case keepsPassword && (!hasSameServers(was, to) || to.BindDN != was.BindDN):
			return nil, core.BadRequest(errors.New("ldap: bindPassword: required when the servers, their certificates, plaintext or bindDn change"))
		case err != nil:
			return nil, core.BadRequest(errors.New("ldap: the stored bindPassword or clientKey cannot be decrypted; enter it again"))
		case keepsPassword:
			to.BindPassword = was.BindPassword
		}
		if keepsKey {
			to.ClientKey = was.ClientKey
		}
	}
	if err := ldapdir.Validate(to); err != nil {
		return nil, core.BadRequest(fmt.Errorf("ldap: %w", err))
	}
	d.secret, to.BindPassword = dc.secrets.Wrap(bindPasswordPurpose, d.id, []byte(to.BindPassword)), ""
	d.clientKey, to.ClientKey = dc.secrets.Wrap(clientKeyPurpose, d.id, []byte(to.ClientKey)), ""
	to.IntervalSeconds, to.MaxRemovalPercent = cmp.Or(to.IntervalSeconds, 60), cmp.Or(to.MaxRemovalPercent, defaultRemovalPercent)
	return &to, nil
}

// keepOmittedSettings completes an update with the stored settings that its client may not know.
func keepOmittedSettings(to wire.LDAPSettings, was *wire.LDAPSettings) wire.LDAPSettings {
	if was != nil {
		to.FallbackURLs = cmp.Or(to.FallbackURLs, was.FallbackURLs)
		to.PinnedCertificates = cmp.Or(to.PinnedCertificates, was.PinnedCertificates)
		to.ClientCertificate = cmp.Or(to.ClientCertificate, was.ClientCertificate)
		to.PasswordSignIn = cmp.Or(to.PasswordSignIn, was.PasswordSignIn)
	}
	return to
}
