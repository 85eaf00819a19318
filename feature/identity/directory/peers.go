package directory

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Peers is the connection to the identity services of other installations; see identity.Peers.
type Peers interface {
	FindPeer(mailDomain string) string
	Ask(context.Context, wire.PeerQuery) (wire.Directory, error)
	Verify(wire.SignedPeerQuery) (wire.PeerQuery, error)
}

func (d *Service) registerPeerQuery(api huma.API) {
	huma.Register(api, route.Describe("answer-peer", http.MethodPost, "/v1/directory/peer", "Answer the identity service of a federated installation", route.Needs{}, 200, 403, 429),
		func(ctx context.Context, in *route.Body[wire.SignedPeerQuery]) (*route.Body[wire.Directory], error) {
			return route.Respond(d.answerPeer(ctx, core.CallerOf(ctx), in.Body))
		})
}

func (d *Service) answerPeer(ctx context.Context, c *core.Caller, signed wire.SignedPeerQuery) (out wire.Directory, err error) {
	if d.peers == nil {
		return out, problem.New(http.StatusForbidden, "this identity service has no peers", "")
	}
	query, err := d.peers.Verify(signed)
	if err != nil {
		return out, d.core.ReportError(ctx, err)
	}
	if email, _, invalid := input.ParseEmail(query.Email); invalid == nil && input.IsStorable(email) {
		out, err = d.read(ctx, func(tx *store.Tx) ([]core.Account, error) {
			return store.All(tx, findByAddress, []any{d.core.Name, email}, core.ScanAccount)
		})
	} else {
		out, err = d.lookUp(ctx, c, d.core.Name, query.IDs[:min(len(query.IDs), wire.MaxDirectoryLookup)])
	}
	if err != nil {
		return out, err
	}
	return out, d.core.ReportError(ctx, d.core.View(ctx, func(tx *store.Tx) error {
		o, err := core.FindOrganisation(tx, d.core.Name)
		for i := range out.Entries {
			out.Entries[i].Organization = o.Name
		}
		return err
	}))
}

func (d *Service) findPeer(organisation, mailDomain string) string {
	if d.peers != nil && organisation == d.core.Name {
		return d.peers.FindPeer(mailDomain)
	}
	return ""
}

// searchEverywhere adds the account of a peer to the local results if the text is its whole address.
func (d *Service) searchEverywhere(ctx context.Context, organisation, text string, limit, offset int) (wire.Directory, error) {
	out, err := d.search(ctx, organisation, text, limit, offset)
	email, mailDomain, invalid := input.ParseEmail(text)
	peer := d.findPeer(organisation, mailDomain)
	if err != nil || invalid != nil || peer == "" || offset > 0 {
		return out, err
	}
	found, err := d.resolveGuests(ctx, wire.PeerQuery{To: peer, Email: email})
	if len(out.Entries) > 0 {
		err = nil // an unreachable peer must not hide local accounts
	}
	at := 0 // an exact address comes before partial matches
	if len(out.Entries) > 0 && out.Entries[0].Email == email {
		at = 1
	}
	out.Entries = slices.Insert(out.Entries, at, found...)
	out.Entries = out.Entries[:min(len(out.Entries), limit)]
	return out, err
}

// lookUpEverywhere also resolves the accounts of present and former peers, which have the form USER@DOMAIN.
func (d *Service) lookUpEverywhere(ctx context.Context, c *core.Caller, organisation string, ids []string) (wire.Directory, error) {
	out, err := d.lookUp(ctx, c, organisation, ids)
	for domain, ids := range groupByDomain(ids) {
		if err != nil || organisation != d.core.Name {
			break
		}
		var found []wire.DirectoryEntry
		found, err = d.lookUpGuests(ctx, c, domain, ids)
		out.Entries = append(out.Entries, found...)
	}
	return out, err
}

// askPeer returns the entries of a peer that match the query and are well-formed, marked with its domain.
func (d *Service) askPeer(ctx context.Context, query wire.PeerQuery) (entries []wire.DirectoryEntry, err error) {
	answer, err := d.peers.Ask(ctx, query)
	if err != nil {
		d.core.Log.Warn("federated directory unavailable", "peer", query.To, "err", err)
		return nil, problem.New(http.StatusServiceUnavailable, "the directory of "+query.To+" is unavailable", "try again later")
	}
	for _, e := range answer.Entries {
		email, _, badEmail := input.ParseEmail(e.Email)
		name, badName := input.ParseName(e.Name)
		organization, badOrganization := input.ParseName(e.Organization)
		if badOrganization != nil {
			organization = query.To
		}
		requested := query.Email != "" && email == query.Email && len(entries) == 0 || slices.Contains(query.IDs, e.ID)
		if requested && errors.Join(badEmail, badName) == nil && issuer.IsAccountID(e.ID) {
			entries = append(entries, wire.DirectoryEntry{ID: e.ID, Name: name, Email: email, Domain: query.To, Organization: organization})
		}
	}
	return entries, nil
}
