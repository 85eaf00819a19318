package messaging

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/membership"
)

// rosterLifetime limits the use of a cached roster whose version is unchanged, because a peer's notice
// can be lost, and a database that has lost transactions repeats epochs.
const rosterLifetime = 30 * time.Second

// roomSpaces implements signaling.Spaces.
type roomSpaces struct {
	calendar.Announcements
	database  spaces.Database
	epochs    *spaces.EpochPoll
	peers     *federation.Service // nil without federation
	isForeign func(domain string) bool

	mu      sync.Mutex
	rosters map[string]cachedRoster // by space
}

type cachedRoster struct {
	members membership.Members
	version int64
	readAt  time.Time
}

func newRoomSpaces(m *Messaging, peers *federation.Service) *roomSpaces {
	epochs := spaces.NewEpochPoll(m.cfg.Database)
	return &roomSpaces{database: m.cfg.Database, epochs: epochs, peers: peers, rosters: map[string]cachedRoster{}, isForeign: func(domain string) bool {
		_, hosted := m.cfg.Accounts.Policy(domain)
		return !hosted && domain != m.cfg.Settings.Identity.Domain
	}}
}

func (s *roomSpaces) HasMembers(ctx context.Context, space string, members membership.Members) bool {
	s.mu.Lock()
	cached := s.rosters[space]
	s.mu.Unlock()
	return time.Since(cached.readAt) < rosterLifetime && maps.Equal(members, cached.members) && s.epochs.HasEpoch(ctx, space, cached.version)
}

func (s *roomSpaces) ListMembers(ctx context.Context, space string) (membership.Members, error) {
	if !wire.IsSpaceID(space) {
		return membership.Members{}, nil
	}
	s.mu.Lock()
	cached := s.rosters[space]
	s.mu.Unlock()
	var (
		version            int64
		isLocal, isCurrent bool
		roster             []wire.Member
	)
	// A roster that is newer than its version is only read again.
	err := s.database.Poll(ctx, func(tx *store.Tx) (err error) {
		if version, isLocal, err = spaces.ReadEpoch(tx, space); err == nil && !isLocal && s.peers != nil {
			version, err = federation.ReadLastNotice(tx, space)
		}
		if isCurrent = version == cached.version && time.Since(cached.readAt) < rosterLifetime; err == nil && !isCurrent && isLocal {
			roster, err = spaces.ReadRoster(tx, space)
		}
		return err
	})
	if err != nil {
		return nil, err
	} else if isCurrent {
		return cached.members, nil
	}
	if !isLocal && s.peers != nil {
		if roster, err = s.peers.FetchMembers(ctx, space); err != nil && cached.members != nil {
			return cached.members, nil // a call outlasts an outage of the space's home
		} else if err != nil {
			return nil, err
		}
	}
	members := s.assignRoles(roster)
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.rosters, func(id string, r cachedRoster) bool { return id == space || time.Since(r.readAt) > 20*rosterLifetime })
	if len(members) > 0 {
		s.rosters[space] = cachedRoster{members, version, time.Now()}
	}
	return members, nil
}

// assignRoles lets every person manage the rooms of a space that has no moderator.
func (s *roomSpaces) assignRoles(roster []wire.Member) membership.Members {
	hasModerator := slices.ContainsFunc(roster, func(m wire.Member) bool { return m.Role == wire.Moderator })
	members := make(membership.Members, len(roster))
	for _, m := range roster {
		switch user, domain := leaver.SplitAccount(m.Account); {
		case user == "": // from a peer; it would match every guest
		case s.isForeign(domain):
			members[membership.ForeignPrefix+user] = membership.Member
		case m.Role == wire.Moderator || !hasModerator && !wire.IsBot(m.Account):
			members[user] = membership.Moderator
		default:
			members[user] = membership.Member
		}
	}
	return members
}
