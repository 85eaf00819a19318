package signaling

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
)

// RemoveAccounts removes the participants who joined with one of the accounts from all meetings on
// this node, as Service.Remove does.
func RemoveAccounts(s *Service, accounts map[string]bool) {
	s.mu.Lock()
	rooms := slices.Collect(maps.Values(s.rooms))
	s.mu.Unlock()
	var removals sync.WaitGroup // each waits for the database
	for _, r := range rooms {
		r.mu.Lock()
		for _, sess := range r.seated {
			if participant := string(sess.participant); accounts[sess.principal.Account] {
				removals.Go(func() {
					s.log.Info("signaling: removing a participant whose account is disabled", slog.String("room", r.id), slog.String("participant", participant))
					_ = s.Remove(r.id, participant) // the session has ended even if its rejoin tokens could not be revoked
				})
			}
		}
		r.mu.Unlock()
	}
	removals.Wait()
}
