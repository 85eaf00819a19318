package identity

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
)

// notify announces to token verifiers that a device was signed out; without a device, that an
// account's roles or state have changed; without either, that a policy or a key has changed.
func (s *Service) notify(tx *store.Tx, account, device string) error {
	number, err := next(tx, "notice")
	if err != nil {
		return err
	}
	s.told = true
	_, err = tx.Exec(addNotice, number, account, device, store.Micros(s.cfg.Now().Add(TokenLife+time.Second)))
	return err
}

// about returns whose signature counts, and what organisations allow.
func (s *Service) about(ctx context.Context) (string, error) {
	out := issuer.About{At: s.cfg.Now().UTC()}
	var keys signers
	err := s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		if keys, err = s.signers(tx); err != nil {
			return err
		}
		out.Keys, out.Policies = keys.count, map[string]issuer.Policy{}
		all, err := store.All(tx, allOrganisations, nil, scanOrganisation)
		if err != nil {
			return err
		}
		restricted, err := readRestrictedFeatures(tx)
		if err != nil {
			return err
		}
		for _, o := range all {
			p, err := policyOf(o.policy)
			if err != nil {
				return err
			}
			out.Policies[o.domain] = issuer.Policy{Guests: p.Guests, Meetings: p.Meetings, MinimumEncryption: p.MinimumEncryption, RestrictedFeatures: restricted[o.domain]}
		}
		return nil
	})
	if err != nil {
		return "", s.answer(ctx, err)
	}
	return out.Sign(keys.now)
}

// poll is how often news of other nodes on the same database is looked for.
const poll = time.Second

// listen wakes those who wait for news when another node has some: they are strangers, however many, and do not look by themselves.
func (s *Service) listen(ctx context.Context) error {
	tick := time.NewTicker(poll)
	defer tick.Stop()
	var heard int64
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		var last int64
		err := s.cfg.Store.View(ctx, func(tx *store.Tx) error { return tx.One(counted, []any{"notice"}, &last) })
		if err == nil && last != heard { // a database that is away has none, and is somebody else's to report
			heard = last
			s.news.Ring()
		}
	}
}

// revocations returns what was signed out after a number, waiting for some.
func (s *Service) revocations(ctx context.Context, after int64, wait time.Duration) (string, error) {
	limit := time.NewTimer(wait)
	defer limit.Stop()
	for last := wait <= 0; ; {
		bell := s.news.Wait()
		out := issuer.News{Entries: []issuer.Entry{}}
		var keys signers
		err := s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
			if keys, err = s.signers(tx); err != nil {
				return err
			}
			if err := tx.One(counted, []any{"notice"}, &out.Last); err != nil {
				return err
			}
			if after > out.Last { // a database that was put back counts anew
				after = 0
			}
			out.Entries, err = store.All(tx, noticesAfter, []any{after}, func(r store.Row) (e issuer.Entry, err error) {
				var until int64
				err = r.Scan(&e.Number, &e.User, &e.Device, &until)
				e.Until = store.Time(until)
				return e, err
			})
			for i := range out.Entries {
				if e := &out.Entries[i]; err == nil && e.Device == "" && e.User != "" {
					e.Role, e.Disabled, err = readStanding(tx, e.User)
				}
			}
			return err
		})
		if err != nil {
			return "", s.answer(ctx, err)
		}
		if n := len(out.Entries); n > 0 {
			out.Last = out.Entries[n-1].Number // there may be more than one answer holds
		}
		if last || len(out.Entries) > 0 {
			out.At = s.cfg.Now().UTC()
			return out.Sign(keys.now)
		}
		select {
		case <-bell:
		case <-limit.C:
			last = true
		case <-ctx.Done():
			return "", busy()
		case <-s.group.Context().Done():
			return "", busy()
		}
	}
}

// readStanding returns the role that an account's tokens would have now, and whether the account is
// disabled or deleted.
func readStanding(tx *store.Tx, account string) (role string, isDisabled bool, err error) {
	a, err := accountOf(tx, account)
	if errors.Is(err, store.ErrNone) {
		return "", true, nil
	}
	return elsewhere(a.roles), a.state != active, err
}
