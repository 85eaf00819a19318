package messaging

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// directorySearch returns the people whose name or address contains a text.
type directorySearch func(ctx context.Context, text string) ([]Person, error)

// resolveAccounts replaces each email address with all accounts that have it. Accounts pass
// unchanged: the servers check that they exist.
func resolveAccounts(ctx context.Context, search directorySearch, names []string) (accounts []string, err error) {
	for _, name := range names {
		if address, isXMPP := strings.CutPrefix(name, "xmpp:"); isXMPP {
			contact, _ := xmppaddr.Parse(address) // FormatAccount refuses the zero value
			if name, err = xmppaddr.FormatAccount(contact); err != nil {
				return nil, &Error{Status: http.StatusBadRequest, Code: wire.CodeBadRequest, Detail: fmt.Sprintf("%q: %v", address, err)}
			}
		}
		if leaver.HasGeneratedID(name) || xmppaddr.IsContact(name) || kmswire.IsSource(name) && wire.IsAccount(name) {
			accounts = append(accounts, name)
			continue
		}
		if !strings.Contains(name, "@") {
			return nil, &Error{Status: http.StatusBadRequest, Code: wire.CodeBadRequest, Detail: fmt.Sprintf("%q is neither USER@DOMAIN nor an email address", name)}
		}
		people, err := search(ctx, name)
		if err != nil {
			return nil, err
		}
		if people = slices.DeleteFunc(people, func(p Person) bool { return !strings.EqualFold(p.Email, name) }); len(people) == 0 {
			return nil, &Error{Status: http.StatusBadRequest, Code: wire.CodeUnknownAccount, Detail: fmt.Sprintf("no account has the address %q", name)}
		}
		for _, p := range people {
			accounts = append(accounts, p.Account)
		}
	}
	return accounts, nil
}

// resolveAccount refuses an address that accounts of several organizations have.
func resolveAccount(ctx context.Context, search directorySearch, name string) (string, error) {
	accounts, err := resolveAccounts(ctx, search, []string{name})
	if err != nil {
		return "", err
	}
	if len(accounts) > 1 {
		return "", &Error{Status: http.StatusBadRequest, Code: wire.CodeBadRequest, Detail: fmt.Sprintf("several accounts have the address %q: name one of %s", name, strings.Join(accounts, ", "))}
	}
	return accounts[0], nil
}

// resolveMembers is resolveAccount for a list.
func resolveMembers(ctx context.Context, search directorySearch, names []string) (accounts []string, err error) {
	accounts = slices.Clone(names)
	for i, name := range names {
		if accounts[i], err = resolveAccount(ctx, search, name); err != nil {
			return nil, err
		}
	}
	return accounts, nil
}

// convertAccountRefusal gives the KMS's refusal of an account the form of the appliance's.
func convertAccountRefusal(err error) error {
	if refusal, ok := errors.AsType[*kmswire.Error](err); ok {
		if code, detail, _ := strings.Cut(refusal.Reason, ": "); code == wire.CodeUnknownAccount || code == wire.CodeAccountGone {
			return &Error{Status: refusal.Status, Code: code, Detail: detail}
		}
	}
	return err
}

// custodianResolver resolves the addresses that a compliance officer gives. It also finds disabled
// and removed accounts, by their last address.
type custodianResolver struct {
	readDirectory func(ctx context.Context, method, path string, in any) ([]Person, error)
}

func (r custodianResolver) findPeople(ctx context.Context, address string) ([]Person, error) {
	query := "?limit=100&search=" + url.QueryEscape(address)
	people, err := r.readDirectory(ctx, http.MethodGet, "/v1/custodians"+query, nil)
	if refusal, ok := errors.AsType[*identity.Error](err); ok && refusal.Status == http.StatusForbidden {
		return nil, &Error{Status: refusal.Status, Code: wire.CodeForbidden, Detail: "only a compliance officer can do this"}
	}
	if err != nil || slices.ContainsFunc(people, func(p Person) bool { return strings.EqualFold(p.Email, address) }) {
		return people, err
	}
	return r.readDirectory(ctx, http.MethodGet, "/v1/directory"+query, nil) // a federated account
}

// resolveLists replaces lists of accounts and addresses with lists of accounts.
func (r custodianResolver) resolveLists(ctx context.Context, lists ...*[]string) (err error) {
	for _, list := range lists {
		if *list, err = resolveAccounts(ctx, r.findPeople, *list); err != nil {
			if refusal, ok := errors.AsType[*Error](err); ok && refusal.Code == wire.CodeUnknownAccount {
				refusal.Detail += "; name an XMPP contact as xmpp:ADDRESS, and the sender of a mail as a keyword"
			}
			return err
		}
	}
	return nil
}
