package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/streamkey"
	"github.com/sotto-edge/sotto/signaling/whiprelay"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// StreamRequest is the request of a client that sends an offer and receives only the answer
// (package whip).
type StreamRequest struct {
	Room   string
	Caller Caller
	Name   string // participant name; empty: the token's, or "Live"
	Client string // software
	Remote string // address
	Screen bool   // the video is a screen share, not a camera
	Rejoin string // a viewer's rejoin token, if any
	Offer  sfu.ClientOffer
}

// Stream is a WHIP publisher, which is a participant, or a WHEP viewer, which is not. It is safe
// for concurrent use.
type Stream struct {
	room     *room
	id       string
	ice      []wire.ICEServer
	endpoint Endpoint
	close    func()
	done     <-chan struct{}

	state []byte // of the frontend; guarded by the room's lock
}

func newIngestStream(sess *Session, e Endpoint, ice []wire.ICEServer) *Stream {
	return &Stream{
		room: sess.room, id: string(sess.participant), ice: ice, endpoint: e, done: sess.gone,
		close: func() { sess.end(ending{reason: wire.LeftLeave}) },
	}
}

// ID identifies the stream in logs. A publisher's is its participant id.
func (st *Stream) ID() string { return st.id }

// Done is closed when the stream has been ended by Close, a host, the client or a transport
// failure.
func (st *Stream) Done() <-chan struct{} { return st.done }

// ICEServers returns the STUN and TURN servers that the client should use.
func (st *Stream) ICEServers() []wire.ICEServer { return st.ice }

// Restart takes the client's new ICE credentials and returns the server's.
func (st *Stream) Restart(ctx context.Context, p sfu.ICEParams) (sfu.ICEParams, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	ctx, op, refusal := st.room.beginOperation(ctx)
	if refusal != nil {
		return sfu.ICEParams{}, refusal
	}
	defer op.End()
	out, err := st.endpoint.RestartOffered(ctx, p)
	if err != nil {
		return out, st.room.refuseJoin(err, "restart ICE")
	}
	return out, nil
}

// Commit stores the state that the frontend needs to serve the stream on another node, and returns
// when the standby has it and everything that happened before. The frontend responds to its client
// only after that. A stream without state ends when its meeting moves.
func (st *Stream) Commit(ctx context.Context, state []byte) error {
	r := st.room
	r.mu.Lock()
	st.state = state
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := r.output.awaitCommit(ctx); err != nil {
		return r.svc.public(err, "replicate the stream")
	}
	return nil
}

// State returns the state of the last Commit, on this or an earlier node.
func (st *Stream) State() []byte {
	st.room.mu.Lock()
	defer st.room.mu.Unlock()
	return st.state
}

func (st *Stream) hasEnded() bool {
	select {
	case <-st.done:
		return true
	default:
		return false
	}
}

// Close ends the stream. It may be called twice.
func (st *Stream) Close() { st.close() }

// admitStream finds the room, whom the caller is and the ICE servers for it.
func (s *Service) admitStream(ctx context.Context, r *StreamRequest, check func(context.Context, string, string) (Principal, error)) (p Principal, ice []wire.ICEServer, err error) {
	room, err := s.cfg.Rooms.Lookup(ctx, r.Room)
	if err != nil {
		return p, nil, s.public(err, "look up the room")
	}
	p = Principal{Room: room, Role: wire.RoleParticipant}
	if r.Caller.Bearer != "" {
		if p, err = check(ctx, r.Caller.Bearer, room); err != nil {
			return p, nil, s.public(err, "verify the token")
		}
		if refusal := p.checkLineages(ctx, s.cfg.Grants); refusal != nil {
			return p, nil, refusal
		}
	} else if s.cfg.Policy.Open(ctx, r.Caller, false) != nil { // who may open meetings here may also stream
		return p, nil, refuse(wire.Unauthorized, "a token is required", "create one with `sotto ctl whip token` and send it as a bearer token")
	} else {
		p.admitted, p.credential.Links = true, math.MaxInt64 // it uses no link
	}
	p.pass.Holder = id.New("h_") // what is known of somebody goes by it, and many may show one token
	if err := s.cfg.Policy.Join(ctx, p); err != nil {
		return p, nil, s.public(err, "check the permission to join")
	}
	if ice, err = s.cfg.ICE.For(ctx, p); err != nil {
		return p, nil, s.public(err, "find ICE servers")
	}
	return p, ice, nil
}

// Ingest joins a publisher to its room as a visible participant and returns the answer to its
// offer.
func (s *Service) Ingest(ctx context.Context, r StreamRequest) (*Stream, *sfu.Offer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if streamkey.IsKey(r.Caller.Bearer) {
		r.Room = s.cfg.resolveReference(r.Room)
	}
	p, ice, err := s.admitStream(ctx, &r, s.cfg.verifyPublisher)
	if err != nil {
		return nil, nil, err
	}
	name := strings.TrimSpace(p.Name)
	if name == "" {
		name = r.Name
	}
	if name == "" {
		name = "Live"
	}
	name, refusal := properName(name)
	if refusal == nil && len([]rune(name)) > wire.MaxNameChars {
		refusal = refuse(wire.BadRequest, "the name is too long", "")
	}
	if refusal != nil {
		return nil, nil, refusal
	}
	room, refusal := s.open(ctx, p.Room)
	if refusal != nil {
		return nil, nil, refusal
	}
	room.admission.rejoins.admitNewcomer(&p)
	if refusal := cmp.Or(room.admission.admitApplication(ctx, &p), permitSources(p.application, sources(r.Offer.Sections, r.Screen)...)); refusal != nil {
		s.exit(room)
		return nil, nil, refusal
	}
	if refusal := s.counters.overload.checkJoin(ctx, room, p, "", true); refusal != nil {
		s.exit(room)
		return nil, nil, refusal
	}
	sess := newDirectSession(room, p, name, &r)
	if refusal := sess.reserve(wire.FallbackWHIP, ""); refusal != nil {
		defer s.exit(room)
		if refusal.Code == wire.Forbidden && room.encryption.admitsConnectors() {
			return nil, nil, &whiprelay.PlaintextError{Refusal: refusal, Room: room.id, Name: name, Credential: p.credential}
		}
		return nil, nil, refusal
	}
	room.encryption.awaitPlaintext(ctx)
	ctx, op, refusal := room.beginOperation(ctx)
	if refusal != nil {
		sess.end(ending{})
		return nil, nil, refusal
	}
	defer op.End()
	endpoint, answer, err := s.joinMediaOffered(ctx, room.id, sfu.OfferedJoin{
		Participant: sess.participant, Label: name, Offer: r.Offer, Sources: sources(r.Offer.Sections, r.Screen),
		Standbys: room.meeting.currentStandbys(),
	})
	if err != nil {
		sess.end(ending{})
		return nil, nil, room.refuseJoin(err, "accept the offer")
	}
	s.register(sess)
	stream := newIngestStream(sess, endpoint, ice)
	if !sess.sitDirect(stream, answer) {
		sess.media.closeEndpoint(endpoint)
		sess.end(ending{})
		<-sess.gone
		s.unregister(sess)
		return nil, nil, room.refuseEntry(sess)
	}
	if refusal := sess.media.enforceRules(ctx, op, ""); refusal != nil { // without the answer, the client cannot have sent anything
		sess.end(ending{reason: wire.LeftError})
		return nil, nil, refusal
	}
	room.admission.merge.noteCut()
	replaceExcluded(sess)
	s.counters.ingests.Add(1)
	s.log.Info("signaling: stream started", slog.String("room", room.id), slog.String("participant", string(sess.participant)),
		slog.String("token", p.ID), slog.String("client", r.Client), slog.String("remote", r.Remote))
	return stream, answer, nil
}

// newDirectSession returns a session without a signaling connection.
func newDirectSession(room *room, p Principal, name string, r *StreamRequest) *Session {
	sess := newSession(room, p, name, r.Client, r.Remote)
	sess.direct = true
	return sess
}

// sources says what the sections of a publisher's offer carry: the first sound and the first picture, and what comes with them.
func sources(sections []sfu.ClientSection, screen bool) []sfu.Source {
	sound, pictures := []sfu.Source{sfu.Microphone, sfu.ScreenAudio}, []sfu.Source{sfu.Camera, sfu.Screen}
	if screen {
		sound, pictures = []sfu.Source{sfu.ScreenAudio, sfu.Microphone}, []sfu.Source{sfu.Screen, sfu.Camera}
	}
	out := make([]sfu.Source, len(sections))
	for i, s := range sections {
		list := &sound
		if s.Kind == sfu.Video {
			list = &pictures
		}
		if s.Rejected || s.Direction != sfu.SendOnly && s.Direction != sfu.SendRecv || len(*list) == 0 {
			continue
		}
		out[i], *list = (*list)[0], (*list)[1:]
	}
	return out
}

// sitDirect is sit for a session without a connection.
func (sess *Session) sitDirect(stream *Stream, answer *sfu.Offer) bool {
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if sess.ended || r.departed.Load() {
		return false
	}
	sess.media.endpoint, sess.media.stream = stream.endpoint, stream
	if answer != nil {
		for _, x := range answer.Sections {
			if x.Direction == sfu.RecvOnly && !x.Rejected {
				sess.media.addTrack(newTrack(x.Track, sfu.Publish{Source: x.Source, Codec: strings.ToLower(x.Codecs[0].Name), Simulcast: len(x.RIDs) > 1}))
			}
		}
	}
	sess.seated = true
	r.seated = append(r.seated, sess)
	sess.arrived()
	sess.announceJoin()
	return true
}
