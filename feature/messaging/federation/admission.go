package federation

import (
	"context"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// admission is the body of POST /admission: the members that a space of the sender is to have.
type admission struct {
	Members []string `json:"members"`
}

// CheckAdmission implements api.Federation. It asks each peer that would have a member in the space.
// An unreachable peer prevents the addition of foreign accounts, but not that of local ones.
func (s *Service) CheckAdmission(ctx context.Context, actor, space string, change wire.MemberChange) error {
	if len(change.Add) == 0 || wire.DomainOf(actor) != s.cfg.Domain {
		return nil
	}
	members := []string{actor}
	if space != "" {
		if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
			if _, err = spaces.ReadSpace(tx, actor, space); err == nil {
				members, err = readMembers(tx, space)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return s.requestAdmission(ctx, members, change)
}

// CheckJoin is CheckAdmission for accounts of one organization that join an open space, or through a group.
func (s *Service) CheckJoin(ctx context.Context, space string, accounts ...string) error {
	if len(accounts) == 0 || wire.DomainOf(accounts[0]) != s.cfg.Domain {
		return nil
	}
	var members []string
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		members, err = readMembers(tx, space)
		return err
	}); err != nil {
		return err
	}
	var change wire.MemberChange
	for _, account := range accounts {
		change.Add = append(change.Add, wire.Member{Account: account})
	}
	return s.requestAdmission(ctx, members, change)
}

func readMembers(tx *store.Tx, space string) ([]string, error) {
	return store.All(tx, listMembers, []any{space}, scanAccount)
}

// requestAdmission sends the members after a change to each peer that has one of them.
func (s *Service) requestAdmission(ctx context.Context, members []string, change wire.MemberChange) error {
	members = slices.DeleteFunc(members, func(account string) bool { return slices.Contains(change.Remove, account) })
	addsGuest := false
	for _, m := range change.Add {
		if wire.IsAccount(m.Account) && !slices.Contains(members, m.Account) {
			members, addsGuest = append(members, m.Account), addsGuest || wire.DomainOf(m.Account) != s.cfg.Domain
		}
	}
	for _, p := range s.peers {
		if !slices.ContainsFunc(members, func(account string) bool { return wire.DomainOf(account) == p.domain }) {
			continue
		}
		err := s.checkPolicy(ctx, p) // a blocked peer does not learn the members
		if err == nil {
			err = p.call(ctx, http.MethodPost, "/admission", "", admission{members}, nil)
		}
		if err != nil && (addsGuest || hasCode(err, wire.CodeForbidden)) {
			return err
		}
	}
	return nil
}

// decideAdmission applies the local policy to the local accounts among the members of a peer's space.
func (s *Service) decideAdmission(ctx context.Context, p *peer, in admission) error {
	if len(in.Members) > wire.MaxMembers || slices.ContainsFunc(in.Members, func(account string) bool { return !wire.IsAccount(account) }) {
		return wire.Errorf(wire.CodeBadRequest, "members must be at most %d accounts", wire.MaxMembers)
	}
	return s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		err := s.cfg.Policy.CheckOrganizations(tx, s.cfg.Domain, p.domain)
		for _, account := range in.Members {
			switch {
			case err != nil || wire.DomainOf(account) != s.cfg.Domain:
			case wire.IsBot(account):
				err = wire.Errorf(wire.CodeForbidden, "a bot of %s cannot join a space of another installation", s.cfg.Domain)
			default:
				err = s.cfg.Policy.CheckGuest(tx, account, in.Members)
			}
		}
		return err
	})
}
