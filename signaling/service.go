package signaling

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/fanout"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Service is the signaling of one node: all its rooms, sessions and connections.
type Service struct {
	cfg      Config
	log      *slog.Logger
	counters counters
	lives    lives
	viewers  atomic.Int64 // of all rooms, now
	stopped  atomic.Bool  // stopping, for those who hold a room's lock

	access    accessStore
	joinQueue joinQueue
	starter   fanout.Starter // of the goroutines that an event starts for each session

	telephony  Telephony  // nil: no dial-out and no dial-in numbers
	captioners Captioners // nil: no captions connectors

	recordingSpaceLow atomic.Bool

	// mu guards the maps. It is never held together with a room's lock.
	mu           sync.Mutex
	rooms        map[string]*room
	sessions     map[string]*Session
	links        map[*Link]struct{}
	transfers    transfers
	pending      pendingLinks
	stopping     bool
	retryAfterMs int
	idle         chan struct{} // closed when stopping and the last link is gone

	work        sync.WaitGroup // timers of breakout rooms, until they are through or stopped
	activations sync.WaitGroup // calls of Standby.Activate
	closeOnce   sync.Once
}

type counters struct {
	guardRefusals, credentialsEnded, whiteboardBytes, applicationRefusals         atomic.Int64
	joins, resumes, expired, slow, violations, ingests, views, whiteboardRefusals atomic.Int64
	ruleRefusals                                                                  atomic.Int64

	ownerRefusals, evicted atomic.Int64

	questions, questionsDisplaced, viewerRefusals atomic.Int64
	applicationCalls, callCodes, callRefusals     atomic.Int64
	stageInvitations, stageRefusals               atomic.Int64

	overload overloadRefusals
	e2ee     [group.Occurrences]atomic.Int64
	alarms   alarmCounters
}

// Stats holds the metrics of a Service.
type Stats struct {
	Rooms      int   `metric:"rooms" help:"Rooms held in memory."`
	Sessions   int   `metric:"sessions" help:"Participant sessions."`
	Links      int   `metric:"links" help:"Open signaling connections."`
	Joins      int64 `metric:"joins_total" help:"Participant sessions started."`
	Resumes    int64 `metric:"resumes_total" help:"Participant sessions resumed on a new connection."`
	Expired    int64 `metric:"expired_total" help:"Participant sessions that expired because the client did not reconnect."`
	Evicted    int64 `metric:"evicted_total" help:"Participant sessions ended to make room on a full node, because their media had never connected."`
	Slow       int64 `metric:"slow_total" help:"Signaling connections closed because the client read too slowly."`
	Violations int64 `metric:"violations_total" help:"Signaling connections closed after too many refused requests."`
	Viewers    int   `metric:"viewers" help:"Connected broadcast (WHEP) viewers."`
	Ingests    int64 `metric:"ingests_total" help:"WHIP streams that joined a meeting."`
	Views      int64 `metric:"views_total" help:"Broadcast (WHEP) viewer sessions started."`
	Missed     int64 `metric:"missed_total" help:"Meeting lifecycle events dropped because the event listener was too slow."`

	Questions          int64 `metric:"questions_total" help:"Questions of viewers that were stored for the hosts."`
	QuestionsDisplaced int64 `metric:"questions_displaced_total" help:"Unpublished questions that were deleted to make room for those of other viewers."`
	ViewerRefusals     int64 `metric:"viewer_refusals_total" help:"Questions and other requests of connected viewers that were refused."`

	QuotaRefusals int64 `metric:"quota_refusals_total" help:"Rooms, scheduled meetings and meeting codes refused because an account had reached its limit."`

	ApplicationRefusals int64 `metric:"application_refusals_total" help:"Calls of applications that were refused for their API key, room or participant."`

	ApplicationCalls int64 `metric:"application_calls_total" help:"Telephone calls placed in the rooms of applications, by a back end or a host."`
	CallCodes        int64 `metric:"call_codes_total" help:"Single-use codes that applications have created for callers."`
	CallRefusals     int64 `metric:"call_refusals_total" help:"Telephones that an application's meeting refused because their call had ended or their code was used."`

	OwnerRefusals int64 `metric:"owner_refusals_total" help:"HTTP requests refused because the caller does not own the room or is not in its space, or because the room is suspended."`

	StageInvitations int64 `metric:"stage_invitations_total" help:"Viewers invited to the stage."`
	StageRefusals    int64 `metric:"stage_refusals_total" help:"Answers to an invitation to the stage that were refused."`

	CredentialsEnded int64 `metric:"credentials_ended_total" help:"Participants, viewers and waiting clients disconnected because their credential ended."`

	Commits        int64 `metric:"e2ee_commits_total" help:"MLS commits accepted, each of which starts an epoch."`
	CommitTimeouts int64 `metric:"e2ee_commit_timeouts_total" help:"Members passed over because they did not commit in time."`
	StepTimeouts   int64 `metric:"e2ee_step_timeouts_total" help:"Members passed over because they did not acknowledge a key change in time."`
	Resets         int64 `metric:"e2ee_resets_total" help:"Reports of members that could not process an MLS commit or Welcome."`
	GroupRestarts  int64 `metric:"e2ee_restarts_total" help:"MLS groups restarted."`
	Fallbacks      int64 `metric:"e2ee_fallbacks_total" help:"Meetings that fell back to hop-by-hop encryption."`
	GuardRefusals  int64 `metric:"e2ee_guard_refusals_total" help:"WHIP offers, WHEP offers and operator requests refused because they would end the encryption of a guarded room."`

	RefusedMeetings int64 `metric:"overload_refused_meetings_total" help:"Attempts to start a meeting that were refused because the node was overloaded."`
	RefusedJoins    int64 `metric:"overload_refused_joins_total" help:"Attempts to join or watch a running meeting that were refused because the node was overloaded."`

	RuleRefusals  int64 `metric:"rule_refusals_total" help:"Requests that were refused because of a host's rules."`
	WaitingJoins  int   `metric:"waiting_joins" help:"Joins that wait for their turn."`
	QueuedJoins   int64 `metric:"queued_joins_total" help:"Joins that had to wait for their turn."`
	QueueRefusals int64 `metric:"queue_refusals_total" help:"Joins that did not get their turn, because the queue was full, the wait was too long, or the client left."`

	WhiteboardRefusals int64 `metric:"whiteboard_refusals_total" help:"Whiteboard requests in meetings that were refused."`
	WhiteboardBytes    int   `metric:"whiteboard_bytes" help:"Size of the whiteboards of all meetings. The limit is 256 MiB."`
}

// New returns a Service. The caller closes it.
func New(cfg Config, log *slog.Logger) (*Service, error) {
	if err := cfg.defaults(); err != nil {
		return nil, err
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	s := &Service{
		cfg: cfg, log: log, rooms: map[string]*room{}, sessions: map[string]*Session{}, links: map[*Link]struct{}{},
		idle: make(chan struct{}), transfers: newTransfers(),
	}
	s.access = accessStore{svc: s, unsaved: map[string]meetingRecord{}, links: map[string]int64{}}
	s.joinQueue.svc = s
	s.lives.to, s.lives.rooms = cfg.Witness, cfg.Rooms
	return s, nil
}

// Heartbeat returns the interval at which a frontend checks its connections.
func (s *Service) Heartbeat() time.Duration { return s.cfg.Heartbeat }

// Stop notifies every client of the shutdown and of when to reconnect, closes their connections,
// and refuses new ones.
func (s *Service) Stop(reason string, retryAfter time.Duration) {
	s.mu.Lock()
	if s.stopping {
		s.mu.Unlock()
		return
	}
	s.stopping = true
	s.stopped.Store(true)
	s.retryAfterMs = int(retryAfter / time.Millisecond)
	if len(s.links) == 0 {
		close(s.idle)
	}
	links := make([]*Link, 0, len(s.links))
	for l := range s.links {
		links = append(links, l)
	}
	sessions := make([]*Session, 0, len(s.sessions))
	for _, sess := range s.sessions {
		sessions = append(sessions, sess)
	}
	s.mu.Unlock()
	stopReplication(s)
	s.log.Info("signaling: stopping", slog.String("reason", reason), slog.Int("sessions", len(sessions)))
	for _, sess := range sessions {
		sess.emit(&wire.Closing{Reason: reason, RetryAfterMs: s.retryAfterMs})
	}
	for _, l := range links {
		l.shut(wire.CloseGoingAway, "the server is shutting down")
	}
}

// Close calls Stop, waits until the frontends have released every connection, ends all sessions,
// and returns when the Service's goroutines have exited. Call it again after closing the media node
// to wait until the Witness has received the end of any recording.
func (s *Service) Close() error {
	s.closeOnce.Do(func() {
		s.Stop("the server is shutting down", 0)
		<-s.idle
		s.activations.Wait()
		stopReplication(s)
		s.mu.Lock()
		sessions := make([]*Session, 0, len(s.sessions))
		for _, sess := range s.sessions {
			sessions = append(sessions, sess)
		}
		s.mu.Unlock()
		for _, sess := range sessions {
			sess.end(ending{reason: wire.LeftError})
			<-sess.gone // somebody else may be at it
		}
		for _, m := range NewHandovers(s).Meetings() {
			m.room.vacancy.apply()
		}
		s.work.Wait()
	})
	s.lives.finish()
	return nil
}

// disconnected forgets a link.
func (s *Service) disconnected(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.links[l]; !ok {
		return
	}
	delete(s.links, l)
	s.pending.removeLink(l)
	if s.stopping && len(s.links) == 0 {
		close(s.idle)
	}
}

// joined takes a link off those of whom nothing is known, once.
func (s *Service) joined(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending.removeLink(l)
}

// enter returns a room with one more reference, and creates it if need be.
func (s *Service) enter(ctx context.Context, id string) (*room, *wire.Error) {
	for {
		s.mu.Lock()
		r, creating := s.rooms[id], s.transfers.creating[id]
		switch {
		case s.stopping:
			defer s.mu.Unlock()
			return nil, &wire.Error{Code: wire.TooMany, Message: "the server is shutting down", Hint: "try again later", RetryAfterMs: s.retryAfterMs}
		case creating != nil:
		case r != nil:
			r.users++
			s.mu.Unlock()
			return r, nil
		default:
			s.transfers.creating[id] = make(chan struct{})
			s.mu.Unlock()
			return createRoom(ctx, s, id)
		}
		s.mu.Unlock()
		select {
		case <-creating:
		case <-ctx.Done():
			return nil, s.public(ctx.Err(), "claim the room")
		}
	}
}

// exit releases a reference to a room.
func (s *Service) exit(r *room) {
	s.mu.Lock()
	r.users--
	empty, live := r.users == 0, s.rooms[r.id] == r
	if empty && live {
		delete(s.rooms, r.id)
	}
	s.mu.Unlock()
	if !empty {
		return
	}
	r.mu.Lock()
	r.breakouts.setTimer(0)
	r.lobby.stopTimer()
	r.applicationCalls.endMeeting()
	r.chat.whiteboards.deleteLogs()
	r.mu.Unlock()
	if live {
		r.meeting.finish()
		s.log.Info("signaling: room empty", slog.String("room", r.id))
	}
}

func (s *Service) register(sess *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sessions[sess.id] = sess
}

func (s *Service) unregister(sess *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sessions[sess.id] == sess { // or the meeting has come back meanwhile
		delete(s.sessions, sess.id)
	}
}

// room returns a live room, nil if there is none.
func (s *Service) room(id string) *room {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rooms[id]
}

// Stats returns the current metrics.
func (s *Service) Stats() Stats {
	s.mu.Lock()
	st := Stats{Rooms: len(s.rooms), Sessions: len(s.sessions), Links: len(s.links)}
	s.mu.Unlock()
	st.RefusedMeetings, st.RefusedJoins = s.counters.overload.meetings.Load(), s.counters.overload.joins.Load()
	st.WaitingJoins, st.QueuedJoins, st.QueueRefusals = s.joinQueue.readStats()
	st.Joins, st.Resumes, st.Expired = s.counters.joins.Load(), s.counters.resumes.Load(), s.counters.expired.Load()
	st.Slow, st.Violations = s.counters.slow.Load(), s.counters.violations.Load()
	st.RuleRefusals = s.counters.ruleRefusals.Load()
	st.WhiteboardRefusals = s.counters.whiteboardRefusals.Load()
	st.Questions, st.QuestionsDisplaced = s.counters.questions.Load(), s.counters.questionsDisplaced.Load()
	st.ViewerRefusals = s.counters.viewerRefusals.Load()
	st.WhiteboardBytes = int(s.counters.whiteboardBytes.Load())
	st.Viewers, st.Ingests, st.Views = int(s.viewers.Load()), s.counters.ingests.Load(), s.counters.views.Load()
	st.ApplicationRefusals = s.counters.applicationRefusals.Load()
	st.ApplicationCalls, st.CallCodes, st.CallRefusals = s.counters.applicationCalls.Load(), s.counters.callCodes.Load(), s.counters.callRefusals.Load()
	st.StageInvitations, st.StageRefusals = s.counters.stageInvitations.Load(), s.counters.stageRefusals.Load()
	st.Evicted = s.counters.evicted.Load()
	st.Missed = s.lives.missed.Load()
	st.CredentialsEnded = s.counters.credentialsEnded.Load()
	st.OwnerRefusals = s.counters.ownerRefusals.Load()
	st.GuardRefusals = s.counters.guardRefusals.Load()
	st.QuotaRefusals = s.cfg.Rooms.quota.refusals.Load()
	e2ee := &s.counters.e2ee
	st.Commits, st.CommitTimeouts = e2ee[group.CommitAccepted].Load(), e2ee[group.CommitTimedOut].Load()
	st.StepTimeouts, st.Resets = e2ee[group.StepTimedOut].Load(), e2ee[group.ResetReported].Load()
	st.GroupRestarts, st.Fallbacks = e2ee[group.Restarted].Load(), e2ee[group.FellBack].Load()
	return st
}

// RoomInfo describes a live room to operators.
type RoomInfo struct {
	ID           string
	Participants []ParticipantInfo
	Encryption   wire.EncryptionState
	Guarded      bool // only a host can cause a fallback to plaintext
	IsRecorded   bool
}

// ParticipantInfo describes a participant to operators.
type ParticipantInfo struct {
	wire.Participant
	Client string // software name, as reported by the client
	Remote string // address of its latest connection
	Joined time.Time
	// Account is the opaque ID of the account; empty for a guest.
	Account string
	// IsGuest reports whether it is a person without an account or an application's token.
	IsGuest bool
}

// Rooms describes every live room, in the order of their ids.
func (s *Service) Rooms() []RoomInfo {
	s.mu.Lock()
	rooms := make([]*room, 0, len(s.rooms))
	for _, r := range s.rooms {
		rooms = append(rooms, r)
	}
	s.mu.Unlock()
	infos := make([]RoomInfo, 0, len(rooms))
	for _, r := range rooms {
		infos = append(infos, r.info())
	}
	slices.SortFunc(infos, func(a, b RoomInfo) int { return cmp.Compare(a.ID, b.ID) })
	return infos
}

// Room describes one live room.
func (s *Service) Room(id string) (RoomInfo, bool) {
	r := s.room(id)
	if r == nil {
		return RoomInfo{}, false
	}
	return r.info(), true
}

// Remove removes a participant on behalf of the administrator.
func (s *Service) Remove(room, participant string) error {
	r := s.room(room)
	if r == nil {
		return refuse(wire.NotFound, "the room has no active meeting", "")
	}
	sess := r.member(participant)
	if sess == nil {
		return refuse(wire.NotFound, "participant not found", "")
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if refusal := r.admission.removals.removeParticipant(ctx, roomgate.NoOperation, sess, nil, ""); refusal != nil {
		return refusal
	}
	return r.output.awaitCommit(ctx)
}

// CloseRoom closes a room permanently and ends its sessions.
func (s *Service) CloseRoom(ctx context.Context, room string) error {
	proper, err := s.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return err
	}
	if err := s.cfg.Rooms.Close(ctx, proper); err != nil {
		return err
	}
	s.log.Info("signaling: room closed", slog.String("room", proper))
	if r := s.room(proper); r != nil {
		r.close(ctx)
	}
	if grants := s.cfg.Grants; grants != nil { // stream keys would stay listed forever
		if err := grants.RevokeRoom(ctx, proper, ""); err != nil {
			_ = s.public(err, "update the list of grants")
		}
	}
	if rooms := s.cfg.Rooms; rooms.db != nil {
		schedule := &Schedule{s, scheduleStore{rooms}}
		schedule.notifyInvitees(ctx, Caller{}, proper)
		if e, err := schedule.store.findRoom(ctx, proper); err == nil {
			schedule.mailCancellation(ctx, Caller{}, e)
		}
	}
	return nil
}

// OpenMeeting creates a room for a caller. The frontend fills in the URL.
func (s *Service) OpenMeeting(ctx context.Context, c Caller, q wire.MeetingRequest) (wire.Meeting, error) {
	authorised := false
	var key apptoken.Key
	if apptoken.IsKey(c.Bearer) {
		var refusal *wire.Error
		if key, refusal = s.cfg.authenticateKey(ctx, c.Bearer); refusal != nil {
			return wire.Meeting{}, refusal
		}
		c.Issuer, authorised = newKeyIssuer(key), true
	} else if c.Bearer != "" {
		if err := s.cfg.Tokens.Opener(ctx, c.Bearer); err != nil {
			return wire.Meeting{}, s.public(err, "verify the token")
		}
		if opener := credential.ReadClaims(s.cfg.Tokens.Signer, c.Bearer, token.Open); opener.Lineage != (grant.Lineage{}) {
			if refusal := credential.Refuse(credential.FromClaims(opener).FindEnd(ctx, s.cfg.Grants)); refusal != nil {
				return wire.Meeting{}, refusal
			}
			c.Issuer = grant.Caller{Lineage: opener.Lineage}
		} else if s.cfg.Tokens.Owner.Matches(c.Bearer) {
			c.Issuer = grant.Caller{Name: "owner-token"}
		}
		authorised = true
	}
	if err := s.cfg.Policy.Open(ctx, c, authorised); err != nil {
		return wire.Meeting{}, s.public(err, "check the permission to create a meeting")
	}
	if err := (ownerStore{s}).checkCreation(ctx, c, q); err != nil {
		return wire.Meeting{}, s.public(err, "read the members of the space")
	}
	if q.RoomName != "" { // the key's settings restrict only the creation of a room
		return namedRoom{s, key.Application, q}.open(ctx, c)
	}
	if key.RequiresEncryption() && q.Encryption != "" && q.Encryption != wire.EncryptionRequired {
		return wire.Meeting{}, refuse(wire.Forbidden, "the API key requires end-to-end encryption", "omit the field encryption, or use a key without that setting").WithCause(causes.E2EERequired)
	}
	if refusal := checkTelephoneRequest(key, q); refusal != nil {
		return wire.Meeting{}, refusal
	}
	until, refusal := scheduled(q.Until)
	if refusal != nil {
		return wire.Meeting{}, refusal
	}
	encryption := EncryptionPolicy{Level: q.Encryption, ZeroTrust: q.ZeroTrust}
	if key.RequiresEncryption() {
		encryption.Level = wire.EncryptionRequired
	}
	if refusal := group.CheckChange(group.Policy{}, group.Policy(encryption)); refusal != nil {
		return wire.Meeting{}, refusal
	}
	origin := roomOrigin{s.cfg.chooseGuard(q), c.GetOrganization(), key.Application, q.Telephones}
	minimum, err := s.cfg.findRoomMinimum(ctx, roomgate.NoOperation, origin.organization)
	if err != nil {
		return wire.Meeting{}, s.public(err, "read the organization's minimum")
	}
	if c.Remote == "" && q.Encryption != "" && encryption.rank() < minimum.rank() { // the admin API; others get the minimum
		return wire.Meeting{}, refuseBelow(minimum)
	}
	var room string
	if q.Personal {
		if room, err = s.personal(ctx, c, origin.guarded); err == nil {
			origin.guarded, err = choosePersonalGuard(ctx, s, room, q)
		}
	} else {
		room, err = s.cfg.Rooms.createWithOrigin(ctx, origin, q.Lobby || encryption.Level == wire.EncryptionRequired)
	}
	if err == nil && !q.Personal {
		err = s.cfg.Rooms.chargeRoom(ctx, c.GetAccountID(), room)
	}
	if err != nil {
		return wire.Meeting{}, s.public(err, "create a room")
	}
	if (q.Lobby || q.Space != "" || q.HideHistory || q.Rules != nil) && !q.Personal { // a personal room keeps its admission policy
		if err := s.cfg.Rooms.SetDoor(ctx, room, newDoor(q)); err != nil {
			return wire.Meeting{}, s.public(err, "create a room")
		}
	}
	if origin, err = storeOrigin(ctx, s, room, origin); err != nil {
		return wire.Meeting{}, s.public(err, "create a room")
	}
	if err := (Encryption{s}).initPolicy(ctx, c, room, encryption, minimum, q.Personal); err != nil {
		return wire.Meeting{}, s.public(err, "set the encryption policy")
	}
	if account := c.GetAccountID(); account != "" && !q.Personal {
		if err := (ownerStore{s}).insertOwner(ctx, room, account, q); err != nil {
			return wire.Meeting{}, s.public(err, "create a room")
		}
	}
	prefix := credential.SharedHostPrefix
	if q.PrivateHostToken {
		prefix = credential.PrivateHostPrefix
	}
	host, err := roomTokens{s, room}.issueHostAs(ctx, c, until, prefix)
	if err != nil {
		return wire.Meeting{}, s.public(err, "issue a token")
	}
	s.opened(c, room, authorised)
	return wire.Meeting{Room: room, HostToken: host, Guarded: origin.guarded}, nil
}

// JoinToken issues a token that lets its bearer join the room.
func (s *Service) JoinToken(ctx context.Context, caller Caller, room string, r wire.TokenRequest) (wire.TokenReply, error) {
	proper, err := s.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return wire.TokenReply{}, s.public(err, "look up the room")
	}
	if refusal := s.cfg.checkApplication(ctx, proper, ""); refusal != nil {
		return wire.TokenReply{}, refusal
	}
	if r.Subject != "" || r.Permissions != nil || r.LifetimeSeconds != 0 || r.SingleSession {
		return wire.TokenReply{}, refuse(wire.Unauthorized, "only an application may set a subject, permissions or a lifetime", "create the room and the token with an API key")
	}
	p := Principal{Room: proper, Role: wire.RoleParticipant}
	tokens, ownerToken := roomTokens{s, proper}, ""
	if r.HostToken == "" && tokens.isOwner(ctx, caller, false) {
		if ownerToken, err = tokens.issueHost(ctx, caller, time.Time{}); err != nil && !errors.Is(err, ErrDatabaseUnavailable) {
			return wire.TokenReply{}, s.public(err, "issue a token")
		}
		r.HostToken = ownerToken
	}
	derived, isSuspended, err := tokens.deriveJoin(ctx, caller, r.HostToken)
	if err == nil {
		err = ownerStore{s}.checkActive(ctx, proper)
	}
	if err != nil {
		return wire.TokenReply{}, s.public(err, "verify the host token")
	}
	if isSuspended {
		if r.Metadata != "" || r.HostLink {
			return wire.TokenReply{}, errHostTokenSuspended
		}
	} else if r.HostToken != "" {
		p.Role = wire.RoleHost
		if r.Role != "" {
			p.Role = r.Role
		}
	} else if r.Role != "" && r.Role != wire.RoleParticipant || r.Metadata != "" || r.HostLink {
		return wire.TokenReply{}, refuse(wire.Unauthorized, "only a host may set a role or metadata, or get a host link", "send the meeting's host token")
	}
	if refusal := properMetadata(r.Metadata); refusal != nil {
		return wire.TokenReply{}, refusal
	}
	p.Metadata = r.Metadata
	if r.Name != "" {
		name, refusal := properName(r.Name)
		if refusal != nil {
			return wire.TokenReply{}, refusal
		}
		p.Name = name
	}
	p.credential = derived
	if accounts := s.cfg.Accounts; accounts != nil {
		if p, err = accounts.IdentifyCaller(caller, p); err != nil {
			return wire.TokenReply{}, s.public(err, "issue a token")
		}
	}
	text, expires, err := s.cfg.Tokens.IssueSeat(caller.Issuer, p)
	if err != nil {
		return wire.TokenReply{}, s.public(err, "issue a token")
	}
	reply := wire.TokenReply{Token: text, Role: p.Role, ExpiresAt: expires.UnixMilli(), HostToken: ownerToken}
	if r.HostLink {
		if reply.HostLink, err = tokens.deriveHostLink(ctx, r.HostToken); err != nil {
			return wire.TokenReply{}, s.public(err, "issue a token")
		}
	}
	return reply, nil
}

// WatchToken issues a token that lets its bearers watch the room's current meeting, or else its
// next one. Only a host may request one.
func (s *Service) WatchToken(ctx context.Context, caller Caller, room string, r wire.WatchRequest) (wire.WatchReply, error) {
	proper, err := s.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return wire.WatchReply{}, s.public(err, "look up the room")
	}
	if refusal := s.cfg.checkApplication(ctx, proper, ""); refusal != nil {
		return wire.WatchReply{}, refusal
	}
	derived, err := roomTokens{s, proper}.deriveViewer(ctx, caller, r.HostToken)
	if err != nil {
		return wire.WatchReply{}, s.public(err, "verify the host token")
	}
	if err := s.cfg.authorizeViewerToken(ctx, caller); err != nil {
		return wire.WatchReply{}, s.public(err, "check the policy on viewers")
	}
	text, expires, err := s.cfg.Tokens.signStream(derived, formatViewerClaim(proper), true, "", s.cfg.Tokens.now().Add(ViewLife))
	if err != nil {
		return wire.WatchReply{}, s.public(err, "issue a token")
	}
	return wire.WatchReply{Token: text, ExpiresAt: expires.UnixMilli(), Reference: id.FormatReference(proper)}, nil
}
