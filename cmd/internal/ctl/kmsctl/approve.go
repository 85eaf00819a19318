package kmsctl

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
)

type kmsApprove struct {
	Flags
	Type string `arg:"" enum:"recorder,telephone,streaming,captions,inbound" help:"Connector type: recorder, telephone, streaming or captions; or inbound, for the service of incoming webhooks."`
	Key  string `arg:"" help:"Public key of the connector, from its log or from 'sotto doctor'."`
	Name string `help:"Name of its service account (default: the type and the start of the key)." placeholder:"NAME"`
}

// Run adds one officer's approval to both the account and the consent to its type.
func (c kmsApprove) Run(env Environment) error {
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return fmt.Errorf("kms: invalid public key %q; copy the command from the connector's log or from `sotto doctor`", c.Key)
	}
	account := keyring.Account{Name: cmp.Or(c.Name, connectorauth.DefaultName(c.Type, key)), Type: keyring.Service(c.Type), Key: key}
	approved, err := c.ApproveService(env, account)
	if approved && account.Type == keyring.Inbound {
		fmt.Fprintf(env.Stdout, "%s is approved for incoming webhooks\n", account.Name)
	} else if approved {
		fmt.Fprintf(env.Stdout, "%s is approved as a %s connector\n", account.Name, c.Type)
	} else if err == nil {
		fmt.Fprintf(env.Stdout, "requested; %s is approved when another officer runs the same command\n", account.Name)
	}
	return err
}

// findAccount returns the zero Account if there is none of that name.
func (f Flags) findAccount(env Environment, name string) (keyring.Account, error) {
	var accounts []keyring.Account
	err := f.Call(env, "services", nil, &accounts)
	if i := slices.IndexFunc(accounts, func(a keyring.Account) bool { return a.Name == name }); i >= 0 {
		return accounts[i], err
	}
	return keyring.Account{}, err
}

// ApproveService adds one officer's approval to an account and to the consent to its type, and reports
// whether both are complete.
func (f Flags) ApproveService(env Environment, account keyring.Account) (bool, error) {
	stored, err := f.findAccount(env, account.Name)
	switch {
	case err != nil:
	case stored.Name == "":
		err = f.Call(env, "services", account, &empty{})
	case stored.Type != account.Type || !stored.Key.Equal(account.Key):
		err = fmt.Errorf("kms: the account %[1]s has another type or key; remove it first with `sotto kms services remove %[1]s`", account.Name)
	default:
		err = f.Call(env, "services/agree", account, &empty{})
	}
	if err != nil {
		return false, err
	}
	consent := ops.Consent{Type: account.Type, Allowed: true}
	if account.Type != keyring.Inbound { // which needs none
		if err := f.Call(env, "consents", consent, &consent); err != nil {
			return false, err
		}
	}
	stored, err = f.findAccount(env, account.Name)
	return stored.Agreed != "" && consent.Allowed, err
}
