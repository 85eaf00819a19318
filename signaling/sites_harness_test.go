package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/fake"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// revocableTokens adds grants to Tokens. A test ends a lineage by storing a cause for its account or grant.
type revocableTokens struct {
	*Tokens
	ended sync.Map
}

func (g *revocableTokens) Check(_ context.Context, l grant.Lineage) error {
	if cause, ok := g.ended.Load(cmp.Or(l.Account, l.Grant)); ok {
		return cause.(grant.Cause)
	}
	return nil
}

func (*revocableTokens) Issue(_ context.Context, _ grant.Caller, g grant.Grant) (grant.Lineage, time.Time) {
	return grant.Lineage{}, g.ExpiresAt
}

func (*revocableTokens) LookUp(context.Context, string) (grant.Grant, error) {
	return grant.Grant{}, grant.Revoked
}
func (*revocableTokens) RevokeRoom(context.Context, string, string) error { return nil }
func (*revocableTokens) AdvanceRevision(context.Context) error            { return nil }
func (*revocableTokens) GetRevision() int64                               { return 0 }

// region is two nodes with a copy of the rooms. The meeting is on world.svc.
type region struct {
	*nodePair
	cfg     Config
	owner   atomic.Pointer[Service]
	cut     atomic.Bool
	conns   []*client
	gateway fakeGateway
}

func (r *region) getSync() roomSync { return roomSync{svc: r.owner.Load(), db: r.rooms.db.Monitor} }

func (r *region) ReadRooms(ctx context.Context, rooms []string) (roomcopy.Snapshot, error) {
	if r.cut.Load() {
		return roomcopy.Snapshot{}, store.ErrUnavailable
	}
	return r.getSync().ReadRooms(ctx, rooms)
}

func (r *region) MergeRoom(ctx context.Context, e roomcopy.Entry) error {
	if r.cut.Load() {
		return store.ErrUnavailable
	}
	return r.getSync().MergeRoom(ctx, e)
}

func (r *region) ApplyRooms(ctx context.Context, rooms map[string]roomcopy.Record) {
	r.getSync().ApplyRooms(ctx, rooms)
}
func (*region) EndRevokedSessions(context.Context) {}

func (r *region) start() {
	r.media = fake.New()
	joined := &participantList{}
	for _, svc := range []**Service{&r.other, &r.svc} {
		m := &movableMedia{media: media{Media: r.media}, joined: joined}
		cfg := r.cfg
		cfg.Media, cfg.Recorder, cfg.RecordingHolder = m, m, m
		*svc = labmust.Get(New(cfg, nil))(r.t)
		SetTelephony(*svc, &r.gateway)
		m.owner, r.media.Observer = *svc, *svc
	}
	r.owner.Store(r.svc)
}

func (r *region) dropConnections() {
	for _, c := range r.conns {
		c.disconnect()
	}
	r.conns = nil
}

func (r *region) stop() {
	r.dropConnections()
	labmust.Succeed(r.t, r.svc.Close(), r.other.Close())
}

func (r *region) restart() {
	r.stop()
	r.start()
}

// takeOver replaces the owner of the meeting, as after a crash.
func (r *region) takeOver() {
	r.failOver(r.replicate())
	r.owner.Store(r.svc)
	r.dropConnections()
	synctest.Wait()
}

func (r *region) dial() *client {
	c := r.connect()
	r.conns = append(r.conns, c)
	return c
}

// sites is a room of a cluster with two regions. The center has the database.
type sites struct {
	t              *testing.T
	center, branch *region
	tokens         *revocableTokens
	key            apptoken.Key // zero unless an application owns the room
	links          int64        // the generation of the room's links
}

func withSites(t *testing.T, ofApplication bool, test func(*testing.T, *sites)) {
	withLimitedSites(t, ofApplication, 100, test)
}

func withLimitedSites(t *testing.T, ofApplication bool, participants int, test func(*testing.T, *sites)) {
	synctest.Test(t, func(t *testing.T) {
		s := &sites{t: t, tokens: &revocableTokens{Tokens: &Tokens{Signer: token.NewSigner(token.Seed{})}}}
		db, ids := storetest.SQLite.Open(t, Domain), id.NewRooms([32]byte{1})
		room := ids.New()
		start := func(name string) *region {
			r := &region{nodePair: &nodePair{world: &world{t: t, tokens: s.tokens.Tokens, rooms: NewRooms(ids, db), room: room}}}
			r.host = labmust.Get(s.tokens.IssueHost(credential.Credential{}, room, time.Now().Add(HostLife)))(t)
			r.cfg = Config{Tokens: s.tokens.Tokens, Grants: s.tokens, Rooms: r.rooms, Participants: participants}
			r.rooms.copy.Store(roomcopy.New(roomcopy.Config{
				Database: r, Region: name, Log: slog.Default(), IsCutOff: r.cut.Load,
				HasMeeting: func(string) bool { return true }, Share: func(roomcopy.Entry) {},
			}))
			r.start()
			r.rooms.getCopy().Watch(room)
			tasks := run.NewGroup(t.Context())
			tasks.Go("active", r.rooms.getCopy().FollowActive)
			t.Cleanup(func() {
				_ = tasks.Stop()
				r.stop()
				time.Sleep(time.Minute) // the timers of rooms
			})
			return r
		}
		s.center, s.branch = start("center"), start("branch")
		if ofApplication {
			s.key = apptoken.NewKey("app", apptoken.Settings{Telephones: true})
			labmust.Get(s.center.rooms.mergeOrigin(t.Context(), room, roomOrigin{application: "app", telephones: true}))(t)
		}
		advanceClock(time.Second)
		test(t, s)
	})
}

// cutLink waits until the branch's copy is current, and cuts the branch off.
func (s *sites) cutLink() {
	advanceClock(2500 * time.Millisecond)
	s.branch.cut.Store(true)
}

// restoreLink does what a cluster does before the branch's meeting yields to the center's.
func (s *sites) restoreLink() {
	s.branch.cut.Store(false)
	labmust.Succeed(s.t, s.branch.rooms.getCopy().MergeFirst(s.t.Context(), s.branch.room))
	for _, m := range NewHandovers(s.branch.svc).Meetings() {
		m.Abandon()
	}
	s.branch.dropConnections()
}

func (s *sites) getApplication(at *region) Application { return Application{at.svc, s.key} }

func (s *sites) removeSubject(at *region, subject string) {
	labmust.Get(s.getApplication(at).RemoveParticipant(s.t.Context(), at.room, wire.RemoveRequest{Subject: subject}))(s.t)
}

func (s *sites) resetLinks(at *region) {
	labmust.Get(ResetLinksAsOperator(s.t.Context(), at.svc, Caller{}, at.room))(s.t)
	s.links = labmust.Get(ReadLinksGeneration(s.t.Context(), at.svc, at.room))(s.t)
}

// visitor is a client that keeps its tokens from one connection to the next.
type visitor struct {
	sites   *sites
	name    string // also its subject, in an application's room
	account string
	isHost  bool
	// hostToken is exchanged for each join token.
	hostToken string
	// isReleased makes it a client that does not mark an automatic rejoin.
	isReleased bool
	publish    []wire.Publication

	*client
	pass      string
	presented string // with its last join
	lobbyPass string // from its last admission by a host

	isSingle bool // its tokens have singleSession
}

func (s *sites) newVisitor(name string) *visitor { return &visitor{sites: s, name: name} }
func (s *sites) newHost(name string) *visitor    { return &visitor{sites: s, name: name, isHost: true} }

func (v *visitor) fetchToken() string {
	if v.hostToken != "" {
		return labmust.Get(v.sites.requestToken(wire.TokenRequest{HostToken: v.hostToken}))(v.sites.t).Token
	}
	return v.signToken(time.Now())
}

func (v *visitor) signToken(issuedAt time.Time) string {
	s, role := v.sites, wire.RoleParticipant
	if v.isHost {
		role = wire.RoleHost
	}
	if s.key == (apptoken.Key{}) {
		text, _, err := s.tokens.IssueSeat(grant.Caller{}, Principal{Room: s.center.room, Role: role, Account: v.account, credential: credential.Credential{Links: s.links}})
		labmust.Succeed(s.t, err)
		return text
	}
	claims := apptoken.Claims{Room: s.center.room, Subject: v.name, Role: role, SingleSession: v.isSingle}
	return labmust.Get(apptoken.Keys{Signer: s.tokens.Signer}.Sign(s.key, claims, id.New(""), issuedAt, time.Now().Add(time.Hour)))(s.t)
}

// The outcomes of a visitor's attempt, beside the error codes.
const (
	entered wire.Code = "entered"
	resumed wire.Code = "resumed"
)

func (v *visitor) newJoin(automatic bool) *wire.Join {
	return &wire.Join{
		Version: 1, Token: v.fetchToken(), Name: v.name, Pass: v.pass, Rejoin: automatic && !v.isReleased, E2EE: wire.E2EEVersion, Publish: v.publish,
		Features: []string{wire.FeatureViewers},
	}
}

func (v *visitor) attemptJoin(at *region, automatic bool) wire.Code {
	c := at.dial()
	reply := c.ask(v.newJoin(automatic))
	if failure, ok := reply.(*wire.Failure); ok {
		c.disconnect()
		return failure.Error.Code
	}
	c.join = reply.(*wire.JoinOK)
	v.client, v.presented, v.pass = c, v.pass, c.join.Pass
	return entered
}

// enter joins because the user asks to.
func (v *visitor) enter(at *region) wire.Code { return v.attemptJoin(at, false) }

// recover does what a client does after losing its connection.
func (v *visitor) recover(at *region) wire.Code {
	v.disconnect()
	c := at.dial()
	c.id, c.seq, c.join = v.id, v.seq, v.join
	reply := c.ask(c.resumption(c.seq))
	v.id = c.id
	if failure, ok := reply.(*wire.Failure); ok && failure.Error.Code != wire.SessionGone {
		return failure.Error.Code
	} else if ok {
		c.disconnect()
		return v.attemptJoin(at, true)
	}
	if v.client = c; c.closing != nil {
		return v.describeEnd()
	}
	return resumed
}

// describeEnd returns the code that stands for the final event of the visitor's connection.
func (v *visitor) describeEnd() wire.Code {
	if see[*wire.Removed](v.client).Reason == wire.RemovedEnded {
		return wire.MeetingEnded
	}
	return wire.ParticipantRemoved
}

// knockAndEnter joins by a host's decision.
func (v *visitor) knockAndEnter(at *region, host *visitor) wire.Code {
	c := at.dial()
	knock := must[*wire.KnockOK](c, &wire.Knock{Version: 1, Token: v.fetchToken(), Name: v.name, E2EE: wire.E2EEVersion}).Knock
	must[*wire.AdmitOK](host.client, &wire.Admit{Knocks: []string{knock}})
	see[*wire.Lobby](c)
	v.pass = see[*wire.Lobby](c).Pass
	v.lobbyPass = v.pass
	c.disconnect()
	return v.enter(at)
}

func (v *visitor) leave() { must[*wire.LeaveOK](v.client, &wire.Leave{}) }

func (v *visitor) remove(other *visitor) {
	must[*wire.ModerateOK](v.client, &wire.Moderate{Action: wire.ActionRemove, Participant: other.join.Participant})
}

func (s *sites) want(got, want wire.Code) {
	s.t.Helper()
	if got != want {
		s.t.Fatalf("the outcome is %q, want %q", got, want)
	}
}

// gather makes visitors enter.
func (s *sites) gather(at *region, visitors ...*visitor) {
	s.t.Helper()
	for _, v := range visitors {
		advanceClock(time.Millisecond)
		s.want(v.enter(at), entered)
	}
}

// listKeyHolders returns the participants whom the meeting's MLS group has, or is about to add.
func (r *region) listKeyHolders() []string {
	room := r.svc.room(r.room)
	if room == nil {
		return nil
	}
	room.mu.Lock()
	defer room.mu.Unlock()
	return room.encryption.group.Members()
}

// wantDismissal checks that a resume gets a final event, and the close code that every client takes as final.
func (c *client) wantDismissal(q *wire.Resume, want wire.Removed) {
	c.w.t.Helper()
	c.seq = q.LastSeq
	must[*wire.ResumeOK](c, q)
	if got := see[*wire.Removed](c); *got != want || c.closing == nil || c.closing.Code != wire.CloseRemoved {
		c.w.t.Fatalf("the resume got %+v and %+v, want %+v", got, c.closing, want)
	}
}
