package identity

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

// Peers connects the directory to the identity services of other installations. An error that is a
// *problem.Problem reaches the client.
type Peers interface {
	// FindPeer returns the domain of the peer that serves an email domain, or "".
	FindPeer(mailDomain string) string
	// Ask sends a query to the peer that its To names.
	Ask(context.Context, wire.PeerQuery) (wire.Directory, error)
	// Verify returns a query if a peer has signed it for this service.
	Verify(wire.SignedPeerQuery) (wire.PeerQuery, error)
}

// peerDirectory asks and answers the directories of other installations, for the first organisation.
type peerDirectory struct{ directory }

func (d peerDirectory) register(api huma.API) {
	huma.Register(api, operation("answer-peer", http.MethodPost, "/v1/directory/peer", "Answer the identity service of a federated installation", needs{}, 200, 403, 429),
		func(ctx context.Context, in *body[wire.SignedPeerQuery]) (*body[wire.Directory], error) {
			return give(d.answer(ctx, in.Body))
		})
}

func (d peerDirectory) answer(ctx context.Context, signed wire.SignedPeerQuery) (out wire.Directory, err error) {
	cfg := d.service.cfg
	if cfg.Peers == nil {
		return out, problem.New(http.StatusForbidden, "this identity service has no peers", "")
	}
	query, err := cfg.Peers.Verify(signed)
	if err != nil {
		return out, d.service.answer(ctx, err)
	}
	if email, _, invalid := address(query.Email); invalid == nil && isStorable(email) {
		out, err = d.read(ctx, func(tx *store.Tx) ([]accountRow, error) {
			return store.All(tx, searchDirectory, []any{cfg.Name, escapeLike.Replace(email), "", 1}, scanAccount)
		})
	} else {
		out, err = d.lookUp(ctx, cfg.Name, query.IDs[:min(len(query.IDs), wire.MaxDirectoryLookup)])
	}
	if err != nil {
		return out, err
	}
	return out, d.service.answer(ctx, cfg.Store.View(ctx, func(tx *store.Tx) error {
		o, err := organisationOf(tx, cfg.Name)
		for i := range out.Entries {
			out.Entries[i].Organization = o.name
		}
		return err
	}))
}

func (d peerDirectory) findPeer(organisation, mailDomain string) string {
	if cfg := d.service.cfg; cfg.Peers != nil && organisation == cfg.Name {
		return cfg.Peers.FindPeer(mailDomain)
	}
	return ""
}

// searchEverywhere adds the account of a peer to the local results if the text is its whole address.
func (d peerDirectory) searchEverywhere(ctx context.Context, organisation, text string, limit int) (wire.Directory, error) {
	out, err := d.search(ctx, organisation, text, limit)
	email, mailDomain, invalid := address(text)
	peer := d.findPeer(organisation, mailDomain)
	if err != nil || invalid != nil || peer == "" || len(out.Entries) == limit {
		return out, err
	}
	found, err := d.ask(ctx, wire.PeerQuery{To: peer, Email: email})
	if len(out.Entries) > 0 {
		err = nil // an unreachable peer must not hide local accounts
	}
	out.Entries = append(out.Entries, found[:min(len(found), 1)]...)
	return out, err
}

// lookUpEverywhere also resolves IDs of the form USER@DOMAIN at the peers.
func (d peerDirectory) lookUpEverywhere(ctx context.Context, organisation string, ids []string) (wire.Directory, error) {
	out, err := d.lookUp(ctx, organisation, ids)
	byPeer := map[string][]string{}
	for _, account := range ids {
		if id, domain, foreign := strings.Cut(account, "@"); foreign && domain != "" && d.findPeer(organisation, domain) == domain {
			byPeer[domain] = append(byPeer[domain], id)
		}
	}
	for peer, ids := range byPeer {
		if err != nil {
			break
		}
		var found []wire.DirectoryEntry
		found, err = d.ask(ctx, wire.PeerQuery{To: peer, IDs: ids})
		out.Entries = append(out.Entries, found...)
	}
	return out, err
}

// ask returns the entries of a peer that match the query and are well-formed, marked with its domain.
func (d peerDirectory) ask(ctx context.Context, query wire.PeerQuery) (entries []wire.DirectoryEntry, err error) {
	answer, err := d.service.cfg.Peers.Ask(ctx, query)
	if err != nil {
		d.service.cfg.Log.Warn("federated directory unavailable", "peer", query.To, "err", err)
		return nil, problem.New(http.StatusServiceUnavailable, "the directory of "+query.To+" is unavailable", "try again later")
	}
	for _, e := range answer.Entries {
		email, _, badEmail := address(e.Email)
		name, badName := label(e.Name)
		organization, badOrganization := label(e.Organization)
		if badOrganization != nil {
			organization = query.To
		}
		requested := query.Email != "" && email == query.Email || slices.Contains(query.IDs, e.ID)
		if requested && errors.Join(badEmail, badName) == nil && e.ID != "" && !strings.Contains(e.ID, "@") {
			entries = append(entries, wire.DirectoryEntry{ID: e.ID, Name: name, Email: email, Domain: query.To, Organization: organization})
		}
	}
	return entries, nil
}
