package groupsync

import (
	"context"
	"slices"
	"time"
)

// refusal is the last result of Config.ListRefused for a space.
type refusal struct {
	digest   string // of the group
	accounts []string
	slow     bool // only Run asks again, so that the members' requests do not wait
}

// screenJoiners returns the joiners that Config.ListRefused admits, which are none if it fails.
func (s *Syncer) screenJoiners(ctx context.Context, space, digest string, joiners []string) (admitted []string) {
	if s.cfg.ListRefused == nil || len(joiners) == 0 {
		return joiners
	}
	began := time.Now()
	refused, err := s.cfg.ListRefused(ctx, space, joiners)
	if failed := err != nil && ctx.Err() == nil; !s.screeningFails.Swap(failed) && failed {
		s.cfg.Log.Warn("joiners of directory groups wait because the contact rules cannot be checked", "err", err)
	}
	if err != nil {
		s.failures.Add(1)
	}
	slices.Sort(refused)
	result := refusal{digest: digest, slow: time.Since(began) > Lead}
	for _, account := range joiners {
		if _, found := slices.BinarySearch(refused, account); found || err != nil {
			result.accounts = append(result.accounts, account)
		} else {
			admitted = append(admitted, account)
		}
	}
	s.refusals.Store(space, result)
	return admitted
}

// hasAdmissibleJoiner reports whether a waiting joiner may have become admissible, and so may already
// be a member at the appliance.
func (s *Syncer) hasAdmissibleJoiner(ctx context.Context, link Link) bool {
	if s.cfg.ListRefused == nil || link.State != StateWaiting {
		return false
	}
	entry, _ := s.refusals.Load(link.Space)
	last, known := entry.(refusal)
	return !known || last.digest != link.digest || !last.slow && len(s.screenJoiners(ctx, link.Space, link.digest, last.accounts)) > 0
}
