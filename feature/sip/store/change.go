package store

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// Limits on the number of settings, which every gateway holds in memory.
const (
	maxTrunks  = 100
	maxEntries = 5000 // routes, accounts, extensions and blocks, each
)

// Check can refuse a change. It gets the settings before the change, in the same transaction.
type Check func(*Snapshot) error

// PutTrunk creates or replaces a trunk. An empty password keeps the stored one.
func (s *Store) PutTrunk(ctx context.Context, trunk Trunk, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		t := trunk
		if i := slices.IndexFunc(current.Trunks, func(o Trunk) bool { return o.Name == t.Name }); i >= 0 {
			t.fillFrom(current.Trunks[i].TrunkBehavior)
			t.Headers = unmaskHeaders(t.Headers, current.Trunks[i].Headers)
			if t.Username != "" {
				t.Password = cmp.Or(t.Password, current.Trunks[i].Password)
			}
			if t.InboundUsername != "" {
				t.InboundPassword = cmp.Or(t.InboundPassword, current.Trunks[i].InboundPassword)
			}
		} else if len(current.Trunks) >= maxTrunks {
			return conflictf("there are already %d trunks", maxTrunks)
		}
		if err := prepareTrunk(&t, current); err != nil {
			return err
		}
		secret := passwords{Password: t.Password, Inbound: t.InboundPassword, Headers: t.Headers}
		t.Password, t.InboundPassword, t.Headers = "", "", nil
		return s.writeSetting(tx, kindTrunk, t.Name, t, secret)
	}, checks...)
}

// DeleteTrunk deletes a trunk that no route names.
func (s *Store) DeleteTrunk(ctx context.Context, name string) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		for _, r := range current.Routes {
			if slices.Contains(r.Trunks, name) {
				return conflictf("route %q uses trunk %q", r.Name, name)
			}
		}
		if slices.Contains(current.Calling.EmergencyTrunks, name) {
			return conflictf("emergency calls use trunk %q", name)
		}
		return removeSetting(tx, kindTrunk, name)
	})
}

// PutRoute creates or replaces a route.
func (s *Store) PutRoute(ctx context.Context, route Route, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		r := route
		if len(current.Routes) >= maxEntries && !slices.ContainsFunc(current.Routes, func(o Route) bool { return o.Name == r.Name }) {
			return conflictf("there are already %d routes", maxEntries)
		}
		if err := prepareRoute(&r, current); err != nil {
			return err
		}
		return s.writeSetting(tx, kindRoute, r.Name, r, passwords{})
	}, checks...)
}

// DeleteRoute deletes a route.
func (s *Store) DeleteRoute(ctx context.Context, name string) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error { return removeSetting(tx, kindRoute, name) })
}

// DeleteAccount deletes a registrar account.
func (s *Store) DeleteAccount(ctx context.Context, username string) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error { return removeSetting(tx, kindAccount, username) })
}

// PutPolicy replaces the dial-out policy.
func (s *Store) PutPolicy(ctx context.Context, p Policy, checks ...Check) error {
	if err := preparePolicy(&p); err != nil {
		return err
	}
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		next := *current
		next.Policy = p
		if err := next.checkEmergencyNumbers(); err != nil {
			return err
		}
		return s.writeSetting(tx, kindPolicy, kindPolicy, p, passwords{})
	}, checks...)
}

// PutBlock creates or replaces the block with the same kind and value.
func (s *Store) PutBlock(ctx context.Context, b Block) error {
	if err := validateBlock(b); err != nil {
		return err
	}
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		if len(current.Blocks) >= maxEntries && b.Rule == "" {
			return conflictf("there are already %d blocks", maxEntries)
		}
		return s.writeSetting(tx, kindBlock, b.Kind+" "+b.Value, b, passwords{})
	})
}

// DeleteBlock deletes a block. The fraud rules then disregard the earlier attempts that it covered,
// so that the next call does not restore it; those attempts still count towards the daily caps.
func (s *Store) DeleteBlock(ctx context.Context, kind, value string) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error {
		if err := removeSetting(tx, kindBlock, kind+" "+value); err != nil {
			return err
		}
		return pardonAttempts(tx.Tx, kind, value)
	})
}

func (s *Store) deleteExpiredBlocks(ctx context.Context, now time.Time) error {
	expired := func(b Block) bool { return !b.ActiveAt(now) }
	if !slices.ContainsFunc(s.Snapshot().Blocks, expired) {
		return nil
	}
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		for _, b := range current.Blocks {
			if expired(b) {
				if err := removeSetting(tx, kindBlock, b.Kind+" "+b.Value); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
