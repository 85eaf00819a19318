package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Encryption administers the end-to-end encryption policies of rooms: off, preferred, required or
// zero-trust. An error that wraps ErrNotFound reports that the room does not exist.
type Encryption interface {
	RoomEncryption(ctx context.Context, room string) (RoomEncryption, error)
	// SetRoomEncryption returns an error that wraps ErrRefused if the room cannot take the policy.
	SetRoomEncryption(ctx context.Context, room, policy string) (RoomEncryption, error)
	// OpenMeetingWithPolicy is Tokens.OpenMeeting for a room with a policy of its own.
	OpenMeetingWithPolicy(ctx context.Context, caller grant.Caller, policy string) (Meeting, error)
}

// RoomEncryption is the encryption policy of a room.
type RoomEncryption struct {
	Policy  string `json:"policy" enum:"off,preferred,required,zero-trust"`
	URL     string `json:"url" doc:"Meeting link. Under required and zero-trust its fragment makes clients insist on the policy."`
	Guarded bool   `json:"guarded,omitempty" doc:"Whether only a host can make the meeting fall back to hop-by-hop encryption."`
}

// MeetingEncryption is the state of end-to-end encryption in an active meeting.
type MeetingEncryption struct {
	Policy   string          `json:"policy" enum:"off,preferred,required,zero-trust"`
	EndToEnd bool            `json:"endToEnd" doc:"Whether the participants are to encrypt media and chat end to end."`
	Causes   []FallbackCause `json:"causes" nullable:"false" doc:"Reasons why they are not; at most 16."`
	Guarded  bool            `json:"guarded,omitempty" doc:"Whether only a host can make the meeting fall back to hop-by-hop encryption."`
}

// FallbackCause is one reason why a meeting is encrypted hop by hop only.
type FallbackCause struct {
	Kind string `json:"kind" enum:"policy,client,whip,whep,recording,telephone" doc:"The policy off, a client without support, a WHIP publisher, WHEP viewers, a recording without the connector, or a caller that no host admitted."`
	Name string `json:"name,omitempty" doc:"Display name of the participant, if the cause is one."`
}

// RoomEncryption finds no room.
func (None) RoomEncryption(context.Context, string) (RoomEncryption, error) {
	return RoomEncryption{}, ErrNotFound
}

// SetRoomEncryption finds no room.
func (None) SetRoomEncryption(context.Context, string, string) (RoomEncryption, error) {
	return RoomEncryption{}, ErrNotFound
}

// OpenMeetingWithPolicy refuses.
func (None) OpenMeetingWithPolicy(context.Context, grant.Caller, string) (Meeting, error) {
	return Meeting{}, errNoMeetings
}

type (
	encryptionChange struct {
		Room string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Body struct {
			Policy string `json:"policy" enum:"off,preferred,required,zero-trust" doc:"A room that is required or zero-trust cannot return to a weaker policy."`
		}
	}
	oneRoomEncryption struct {
		Body RoomEncryption
	}
)

func (o operations) registerEncryption(api huma.API) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "get-encryption", Method: http.MethodGet, Path: "/admin/v1/conferences/{room}/encryption",
		Summary: "Get the encryption policy and the link of a room", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.getEncryption)
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{
		OperationID: "set-encryption", Method: http.MethodPut, Path: "/admin/v1/conferences/{room}/encryption",
		Summary: "Set the encryption policy of a room and of its active meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
	}), o.setEncryption)
}

func (o operations) getEncryption(ctx context.Context, in *inRoom) (*oneRoomEncryption, error) {
	e, err := o.cfg.Encryption.RoomEncryption(ctx, in.Room)
	if err != nil {
		return nil, o.refusal("get encryption policy of "+in.Room, err)
	}
	return &oneRoomEncryption{e}, nil
}

func (o operations) setEncryption(ctx context.Context, in *encryptionChange) (*oneRoomEncryption, error) {
	doing := "set encryption policy of " + in.Room
	e, err := o.cfg.Encryption.SetRoomEncryption(ctx, in.Room, in.Body.Policy)
	if errors.Is(err, ErrRefused) {
		return nil, problem.New(http.StatusConflict, doing+": "+err.Error(), "POST /admin/v1/conferences?encryption="+in.Body.Policy+" creates a room with this policy, unless the organization requires more")
	}
	if err != nil {
		return nil, o.refusal(doing, err)
	}
	o.log.Info("admin set an encryption policy", "room", in.Room, "policy", e.Policy)
	return &oneRoomEncryption{e}, nil
}
