package signaling

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Cluster decides which node runs a meeting, and replicates the meetings of this node. See
// Handovers.SetCluster.
type Cluster interface {
	// Claim is called before a room is created in memory, but not by Standby.Activate. An error
	// refuses the request; a *wire.Error is sent to the client unchanged.
	Claim(ctx context.Context, room string) error
	// Opened is called when a room was created or activated. The joins of a created room wait until
	// it returns.
	Opened(ctx context.Context, m *Meeting)
	// OpenRoomCopy returns the copy of the rooms that serves a site while it is cut off, or nil if the
	// cluster keeps none. listEntryNodes returns, for each connected participant of a room's meeting on
	// this node, the node that has proxied the connection, or "".
	OpenRoomCopy(db roomcopy.Database, listEntryNodes func(room string) []string) *roomcopy.Copy
	// HasMixedVersions reports whether a running node that serves meetings has another version than this one.
	HasMixedVersions() bool
}

// maxSessionID is the limit of wire.Resume.Session.
const maxSessionID = 64

// newSessionID returns an id of the form s_RANDOM_ROOM, by which any node can route a resume. A
// room id that does not fit is left out.
func newSessionID(room string) string {
	session := id.New("s_1") // the digit tells release 1.3.0 that the resume token has claims
	if len(session)+1+len(room) > maxSessionID {
		return session
	}
	return session + "_" + room
}

// RoomOfSession returns the room that a session id names. It does not check that either exists.
func RoomOfSession(sessionID string) (room string, ok bool) {
	rest, isSession := strings.CutPrefix(sessionID, "s_")
	_, room, _ = strings.Cut(rest, "_")
	if !isSession || room == "" || len(sessionID) > maxSessionID {
		return "", false
	}
	return room, true
}

// departureMemory is how long a node remembers that a meeting has left it. It covers requests
// that were routed here just before.
const departureMemory = 5 * time.Second

// transfers tracks the rooms that are arriving at this node or leaving it. The Service's lock
// guards it.
type transfers struct {
	organizations *Organizations // may be nil; constant

	cluster   Cluster                  // nil on a single node
	creating  map[string]chan struct{} // closed when the creation has succeeded or failed
	standbys  map[string]*Standby
	frozen    map[string]*room     // until Abandon
	abandoned map[string]time.Time // for departureMemory
	streams   []*Stream            // activated, and not yet taken by their frontend
	closed    bool                 // see Handovers.SetClosed
}

func newTransfers() transfers {
	return transfers{
		creating: map[string]chan struct{}{}, standbys: map[string]*Standby{},
		frozen: map[string]*room{}, abandoned: map[string]time.Time{},
	}
}

func (t *transfers) markAbandoned(room string) {
	maps.DeleteFunc(t.abandoned, func(_ string, at time.Time) bool { return time.Since(at) > departureMemory })
	t.abandoned[room] = time.Now()
}

// blocksCreation reports whether a new meeting in the room could duplicate one that another node
// runs. An abandonment counts if it is later than since.
func (t *transfers) blocksCreation(room string, since time.Time) bool {
	return t.closed || t.standbys[room] != nil || t.frozen[room] != nil || t.abandoned[room].After(since)
}

// isMoving reports whether an unknown session of the room may still exist on another node. At a
// site that is cut off, the meeting has then been given up for good.
func (t *transfers) isMoving(room string, cutOff bool) bool {
	standby := t.standbys[room]
	return t.closed || t.frozen[room] != nil || !cutOff && (standby != nil && standby.complete || time.Since(t.abandoned[room]) < departureMemory)
}

func currentCluster(s *Service) Cluster {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.transfers.cluster
}

func refuseMoved() *wire.Error {
	return &wire.Error{Code: wire.Unavailable, Message: "the meeting is moving to another server", Hint: "try again", RetryAfterMs: 100}
}

// createRoom claims a room and creates it with one reference. The caller has entered the room in
// transfers.creating.
func createRoom(ctx context.Context, s *Service, id string) (*room, *wire.Error) {
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		close(s.transfers.creating[id])
		delete(s.transfers.creating, id)
	}()
	cluster, since := currentCluster(s), time.Now()
	organization, err := s.transfers.organizations.admitMeeting(ctx, id)
	if err != nil {
		return nil, s.public(err, "check the room's region")
	}
	if cluster == nil { // only another process can have the meeting, and no Claim would tell
		since = since.Add(-departureMemory)
	} else if err := cluster.Claim(ctx, id); err != nil {
		return nil, s.public(err, "claim the room")
	}
	s.mu.Lock()
	if r := s.rooms[id]; r != nil { // activated during Claim
		r.users++
		s.mu.Unlock()
		return r, nil
	}
	if s.transfers.blocksCreation(id, since) {
		s.mu.Unlock()
		return nil, refuseMoved()
	}
	r := newRoom(s, id)
	r.admission.guard.organization.Store(organization)
	r.users, s.rooms[id] = 1, r
	delete(s.transfers.abandoned, id)
	s.mu.Unlock()
	s.log.Info("signaling: room opened", slog.String("room", id))
	if cluster != nil {
		cluster.Opened(ctx, r.meeting)
	}
	return r, nil
}

// retain takes another reference to the room, unless it has left this node. Service.exit releases
// it.
func (r *room) retain() bool {
	r.svc.mu.Lock()
	defer r.svc.mu.Unlock()
	if r.svc.rooms[r.id] != r {
		return false
	}
	r.users++
	return true
}

// refuseJoin returns the error for a client whose endpoint could not be created.
func (r *room) refuseJoin(err error, doing string) *wire.Error {
	if r.departed.Load() {
		return refuseMoved()
	}
	return r.svc.public(err, doing)
}

// refuseEntry returns the error for a client whose join was interrupted by the end of its session.
func (r *room) refuseEntry(sess *Session) *wire.Error {
	if r.departed.Load() {
		return refuseMoved()
	}
	if r.admission.ask(admissionRequest{way: wayStay, principal: new(sess.currentPrincipal())}).refusal != nil {
		return refuseRace()
	}
	return refuse(wire.RoomClosed, "the room was closed", "create a new meeting")
}
