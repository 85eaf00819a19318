package commands

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/wire"
)

type enableInput struct {
	Type keyring.Service `json:"type"`
	Keys [][]byte        `json:"keys"` // of the candidates that the officer was shown
}

type idInput struct {
	ID string `json:"id"`
}

// enableService adds one officer's approval to the accounts of candidates and to the consent to their
// type. Steps that await another officer are skipped; it fails if there are no others.
func enableService(ctx context.Context, c call, in enableInput) (out ops.Consent, err error) {
	candidates, err := c.Candidates.List(ctx)
	if err != nil {
		return out, err
	}
	candidates = slices.DeleteFunc(candidates, func(k servicekey.Key) bool {
		return k.Type != string(in.Type) || !slices.ContainsFunc(in.Keys, func(key []byte) bool { return slices.Equal(key, k.Key) })
	})
	if len(candidates) != len(in.Keys) || len(candidates) == 0 {
		return out, refuse(wire.StatusConflict, "unknown_key", "no service beside the KMS has published this key")
	}
	before, err := countMissingApprovals(ctx, c, candidates)
	if err != nil {
		return out, err
	}
	for _, k := range candidates {
		if err := approveCandidate(ctx, c, k); err != nil && !errors.Is(err, keyring.ErrSame) {
			return out, err
		}
	}
	if _, err := c.Keyring.GiveConsent(ctx, c.actor, in.Type); err != nil && !errors.Is(err, keyring.ErrSame) {
		return out, err
	}
	after, err := countMissingApprovals(ctx, c, candidates)
	if err == nil && after > 0 && after == before {
		err = keyring.ErrSame
	}
	if err == nil {
		err = c.SetupCode.RemoveChosen(in.Type)
	}
	return ops.Consent{Type: in.Type, Allowed: after == 0}, err
}

// findAccount matches by key, because the command line can give an account any name.
func findAccount(accounts []keyring.Account, k servicekey.Key) (keyring.Account, bool) {
	for _, a := range accounts {
		if a.Key.Equal(k.Key) && string(a.Type) == k.Type {
			return a, true
		}
	}
	return keyring.Account{}, false
}

func approveCandidate(ctx context.Context, c call, k servicekey.Key) error {
	accounts, err := c.Keyring.Accounts(ctx)
	if err != nil {
		return err
	}
	if account, requested := findAccount(accounts, k); requested {
		return c.Keyring.AgreeAccount(ctx, c.actor, account.Name, k.Key)
	}
	return c.Keyring.AddAccount(ctx, keyring.Account{Name: k.Name, Type: keyring.Service(k.Type), Key: k.Key, Officer: c.actor})
}

// countMissingApprovals takes candidates of one type.
func countMissingApprovals(ctx context.Context, c call, candidates []servicekey.Key) (missing int, err error) {
	count := func(requested, approved bool) {
		switch {
		case approved:
		case requested:
			missing++
		default:
			missing += 2
		}
	}
	given, asked, err := c.Keyring.Consents(ctx)
	if err != nil {
		return 0, err
	}
	kind := keyring.Service(candidates[0].Type)
	count(asked[kind] != "", slices.Contains(given, kind))
	accounts, err := c.Keyring.Accounts(ctx)
	for _, k := range candidates {
		account, requested := findAccount(accounts, k)
		count(requested, account.Agreed != "")
	}
	return missing, err
}

func listProviders(ctx context.Context, c call, _ none) ([]dlpregistry.Entry, error) {
	entries, err := c.Providers.List(ctx)
	for i := range entries {
		entries[i].Secret = ""
	}
	return append([]dlpregistry.Entry{}, entries...), err
}

func addProvider(ctx context.Context, c call, in dlpregistry.Provider) (dlpregistry.Entry, error) {
	return c.Providers.Request(ctx, c.actor, in)
}

func approveProvider(ctx context.Context, c call, in idInput) (none, error) {
	return none{}, c.Providers.Approve(ctx, c.actor, in.ID)
}

func removeProvider(ctx context.Context, c call, in idInput) (none, error) {
	return none{}, c.Providers.Remove(ctx, c.actor, in.ID)
}

// RunServiceCommand answers the commands of a service with consent: it reads its settings or providers.
func (r *Runner) RunServiceCommand(ctx context.Context, caller wire.Caller, command wire.Command) (string, error) {
	isXMPP := caller.Service == string(keyring.XMPP)
	if !isXMPP && command.Name != servicesettings.FetchCommand && (command.Name != dlpregistry.FetchCommand || caller.Service != string(keyring.DLP)) {
		return "", refuse(wire.StatusForbidden, "forbidden", "this session cannot run commands")
	}
	if consented, err := (keyring.ConsentReader{Keyring: r.Keyring}).HasConsent(ctx, caller.Service); err != nil {
		return "", err
	} else if !consented {
		return "", refuse(wire.StatusConflict, "conflict", "the organization does not consent to this service")
	}
	if command.Name == servicesettings.FetchCommand {
		values, err := r.Settings.ReadApproved(ctx, keyring.Service(caller.Service))
		if err != nil {
			return "", describeError(err)
		}
		text, err := json.Marshal(values)
		return string(text), err
	}
	if isXMPP {
		output, err := r.RunXMPPCommand(ctx, caller, command)
		if err != nil {
			return "", err
		}
		text, err := json.Marshal(output)
		return string(text), err
	}
	entries, err := r.Providers.List(ctx)
	if err != nil {
		return "", describeError(err)
	}
	text, err := json.Marshal(slices.DeleteFunc(entries, func(e dlpregistry.Entry) bool { return e.Agreed == "" }))
	return string(text), err
}
