package admin

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

type operations struct {
	cfg Config
	log *slog.Logger
}

// Inputs and outputs have the shape that huma reads: parameters by tag, and a
// Body.
type (
	nothing struct{}

	inRoom struct {
		Room string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
	}
	inParticipant struct {
		Room        string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Participant string `path:"participant" maxLength:"64" doc:"Participant ID."`
	}

	conferenceList struct {
		Body struct {
			Conferences []Conference `json:"conferences" nullable:"false"`
			Unreachable []string     `json:"unreachable,omitempty" nullable:"false" doc:"Nodes of the cluster that did not answer, and whose meetings are missing."`
		}
	}
	oneConference struct {
		Body Conference
	}
	participantList struct {
		Body struct {
			Participants []Participant `json:"participants" nullable:"false"`
		}
	}

	askMeeting struct {
		Encryption string `query:"encryption" enum:"off,preferred,required,zero-trust" doc:"End-to-end encryption policy of the room. The default is encryption.default of the configuration."`
		Guarded    bool   `query:"guarded" default:"true" doc:"False declines the guard, so that an encoder or any other client without end-to-end encryption can make the meeting fall back without a host."`
	}
	newMeeting struct {
		Body Meeting
	}
	askJoinToken struct {
		Room string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Body struct {
			Name string `json:"name,omitempty" maxLength:"64" doc:"Display name stored in the token. It overrides the name that the client sends."`
			Role string `json:"role,omitempty" enum:"host,participant" default:"participant"`

			Metadata string `json:"metadata,omitempty" maxLength:"768" doc:"Application-defined data about the participant, such as your own user ID. Every client in the meeting receives it."`
		}
	}
	askOpenerToken struct {
		Body struct {
			Name            string `json:"name,omitempty" maxLength:"64" doc:"Name of the token in the list of grants, such as that of its holder."`
			LifetimeSeconds int    `json:"lifetimeSeconds,omitempty" minimum:"1" maximum:"31536000" default:"86400"`
		}
	}
	newToken struct {
		Body Issued
	}
	askStreamToken struct {
		Room string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Body struct {
			Use             string `json:"use,omitempty" enum:"publish,watch" default:"publish" doc:"Publish over WHIP or watch over WHEP."`
			Name            string `json:"name,omitempty" maxLength:"64" doc:"Display name of the publisher. It overrides the name that the client sends."`
			LifetimeSeconds int    `json:"lifetimeSeconds,omitempty" minimum:"1" maximum:"31536000" default:"86400"`
		}
	}
	newStreamToken struct {
		Body IssuedStream
	}
)

func (o operations) register(api huma.API) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "list-conferences", Method: http.MethodGet, Path: "/admin/v1/conferences",
		Summary: "List active meetings", Errors: []int{http.StatusUnauthorized},
	}), o.listConferences)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsCreate, huma.Operation{
		OperationID: "open-meeting", Method: http.MethodPost, Path: "/admin/v1/conferences", DefaultStatus: http.StatusCreated,
		Summary: "Create a room and its meeting link", Errors: []int{http.StatusUnauthorized, http.StatusConflict},
	}), o.openMeeting)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "get-conference", Method: http.MethodGet, Path: "/admin/v1/conferences/{room}",
		Summary: "Get an active meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.getConference)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{
		OperationID: "close-conference", Method: http.MethodDelete, Path: "/admin/v1/conferences/{room}",
		Summary: "Close a room for good: end its meeting, link and code, and cancel its schedule", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.closeConference)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "list-participants", Method: http.MethodGet, Path: "/admin/v1/conferences/{room}/participants",
		Summary: "List the participants of a meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.listParticipants)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{
		OperationID: "remove-participant", Method: http.MethodDelete, Path: "/admin/v1/conferences/{room}/participants/{participant}",
		Summary: "Remove a participant from a meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.removeParticipant)
	o.registerEncryption(api)
	registerRooms(api, o)
	registerResetLinks(api, o)
	registerEndMeeting(api, o)
	o.registerRecordings(api)
	o.registerRelay(api)
	o.registerLocalRelay(api)
	o.registerRelayCluster(api)
	o.registerActivity(api)
	o.registerDrains(api)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsCreate, huma.Operation{
		OperationID: "make-join-token", Method: http.MethodPost, Path: "/admin/v1/conferences/{room}/tokens", DefaultStatus: http.StatusCreated,
		Summary: "Create a join token for a room", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.makeJoinToken)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsCreate, huma.Operation{
		OperationID: "make-stream-token", Method: http.MethodPost, Path: "/admin/v1/conferences/{room}/stream-tokens", DefaultStatus: http.StatusCreated,
		Summary: "Create a token to publish to a room over WHIP or watch it over WHEP", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.makeStreamToken)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsCreate, huma.Operation{
		OperationID: "make-opener-token", Method: http.MethodPost, Path: "/admin/v1/opener-tokens", DefaultStatus: http.StatusCreated,
		Summary: "Create a token that allows creating meetings", Errors: []int{http.StatusUnauthorized, http.StatusServiceUnavailable},
	}), o.makeOpenerToken)
}

func (o operations) listConferences(ctx context.Context, _ *nothing) (*conferenceList, error) {
	list, err := o.cfg.Conferences.Conferences(ctx)
	unreachable, err := splitPartial(err)
	if err != nil {
		return nil, o.refusal("list conferences", err)
	}
	out := &conferenceList{}
	out.Body.Unreachable = unreachable
	out.Body.Conferences = make([]Conference, len(list)) // [] rather than null
	for i, c := range list {
		out.Body.Conferences[i] = whole(c)
	}
	return out, nil
}

func (o operations) openMeeting(ctx context.Context, in *askMeeting) (*newMeeting, error) {
	var m Meeting
	var err error
	switch caller := adminaccess.GetCaller(ctx); {
	case !in.Guarded:
		m, err = o.cfg.OpenUnguardedMeeting(ctx, caller, in.Encryption)
	case in.Encryption == "":
		m, err = o.cfg.Tokens.OpenMeeting(ctx, caller)
	default:
		m, err = o.cfg.Encryption.OpenMeetingWithPolicy(ctx, caller, in.Encryption)
	}
	if errors.Is(err, ErrRefused) {
		return nil, problem.New(http.StatusConflict, "create meeting: "+err.Error(), "omit the parameter encryption, or choose a stronger policy")
	}
	if err != nil {
		return nil, o.refusal("create meeting", err)
	}
	o.log.Info("admin created a meeting", "room", m.Room)
	return &newMeeting{m}, nil
}

func (o operations) getConference(ctx context.Context, in *inRoom) (*oneConference, error) {
	c, err := o.cfg.Conferences.Conference(ctx, in.Room)
	if err != nil {
		return nil, o.refusal("get conference "+in.Room, err)
	}
	return &oneConference{whole(c)}, nil
}

func (o operations) closeConference(ctx context.Context, in *inRoom) (*nothing, error) {
	if err := o.cfg.Conferences.CloseConference(ctx, in.Room); err != nil {
		return nil, o.refusal("close conference "+in.Room, err)
	}
	o.log.Info("admin closed a conference", "room", in.Room)
	return nil, nil
}

func (o operations) listParticipants(ctx context.Context, in *inRoom) (*participantList, error) {
	c, err := o.cfg.Conferences.Conference(ctx, in.Room)
	if err != nil {
		return nil, o.refusal("list participants of "+in.Room, err)
	}
	out := &participantList{}
	out.Body.Participants = whole(c).Participants
	return out, nil
}

func (o operations) removeParticipant(ctx context.Context, in *inParticipant) (*nothing, error) {
	if err := o.cfg.Conferences.RemoveParticipant(ctx, in.Room, in.Participant); err != nil {
		return nil, o.refusal("remove participant "+in.Participant+" of "+in.Room, err)
	}
	o.log.Info("admin removed a participant", "room", in.Room, "participant", in.Participant)
	return nil, nil
}

func (o operations) makeJoinToken(ctx context.Context, in *askJoinToken) (*newToken, error) {
	t, err := o.cfg.Tokens.JoinToken(ctx, adminaccess.GetCaller(ctx), in.Room, Grant{Name: in.Body.Name, Role: in.Body.Role, Metadata: in.Body.Metadata})
	if err != nil {
		return nil, o.refusal("create join token for "+in.Room, err)
	}
	o.log.Info("admin created a join token", "room", in.Room, "role", in.Body.Role, "expires", t.ExpiresAt)
	return &newToken{t}, nil
}

func (o operations) makeStreamToken(ctx context.Context, in *askStreamToken) (*newStreamToken, error) {
	t, err := o.cfg.Tokens.StreamToken(ctx, adminaccess.GetCaller(ctx), in.Room, StreamGrant{
		Watch: in.Body.Use == "watch", Name: in.Body.Name, Lifetime: time.Duration(in.Body.LifetimeSeconds) * time.Second,
	})
	if err != nil {
		return nil, o.refusal("create stream token for "+in.Room, err)
	}
	o.log.Info("admin created a stream token", "room", in.Room, "use", in.Body.Use, "expires", t.ExpiresAt)
	return &newStreamToken{t}, nil
}

func (o operations) makeOpenerToken(ctx context.Context, in *askOpenerToken) (*newToken, error) {
	t, err := o.cfg.Tokens.OpenerToken(ctx, adminaccess.GetCaller(ctx), OpenerGrant{
		Name: in.Body.Name, Lifetime: time.Duration(in.Body.LifetimeSeconds) * time.Second,
	})
	if err != nil {
		return nil, o.refusal("create opener token", err)
	}
	o.log.Info("admin created an opener token", "expires", t.ExpiresAt)
	return &newToken{t}, nil
}

// refusal turns an error of an implementation into what the caller sees. What
// failed inside is for the log only.
func (o operations) refusal(doing string, err error) error {
	if described, ok := errors.AsType[*problem.Problem](err); ok {
		return described
	}
	if errors.Is(err, ErrNotFound) {
		return problem.New(http.StatusNotFound, doing+": not found", "`ctl conferences list` and GET /admin/v1/conferences list active meetings; `ctl rooms` and GET /admin/v1/rooms also list the rooms without one")
	}
	if errors.Is(err, ErrRefused) {
		return problem.New(http.StatusConflict, doing+": "+err.Error(), "in a guarded room, ask a host, or create the room with `sotto ctl conferences open --unguarded`; otherwise check the [recording] section of the configuration, which enables recording and sets its directory and limits")
	}
	if unavailable := (*UnavailableError)(nil); errors.As(err, &unavailable) {
		return unavailable.toResponse(doing)
	}
	o.log.Error("admin request failed", "doing", doing, "err", err)
	return problem.New(http.StatusInternalServerError, doing+": failed", "see the node's log for the cause")
}

// whole replaces the lists that are not there by empty ones: a client should
// not have to tell null from none.
func whole(c Conference) Conference {
	participants := make([]Participant, len(c.Participants))
	for i, p := range c.Participants {
		if p.Tracks == nil {
			p.Tracks = []Track{}
		}
		participants[i] = p
	}
	c.Participants, c.Reference = participants, id.FormatReference(c.Room)
	if c.Encryption.Policy != "" && c.Encryption.Causes == nil {
		c.Encryption.Causes = []FallbackCause{}
	}
	return c
}
