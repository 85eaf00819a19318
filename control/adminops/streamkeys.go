package adminops

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// StreamKeyRequest is the body of create-stream-key.
type StreamKeyRequest struct {
	Name string `json:"name" minLength:"1" maxLength:"64" doc:"Display name of the encoder."`
	Room string `json:"room,omitempty" maxLength:"64" doc:"ID or reference of an existing room. Without it, a room without end-to-end encryption is created."`
}

// CreatedStreamKey is the response of create-stream-key.
type CreatedStreamKey struct {
	ID        string    `json:"id" doc:"ID of the key's grant, by which it is revoked or transferred."`
	Key       string    `json:"key" doc:"The RTMP stream key, and the bearer token of WHIP. It cannot be read again."`
	ExpiresAt time.Time `json:"expiresAt,omitzero" required:"false" doc:"Present if the key was created with a named token that expires."`
	Room      string    `json:"room" doc:"Reference of the room, with which no one can join."`
	Encrypted bool      `json:"encrypted" doc:"The room's encryption policy is not off, so the encoder may have to wait for a host."`
	WHIPURL   string    `json:"whipUrl"`
	RTMPURL   string    `json:"rtmpUrl,omitempty" doc:"Absent unless this node has streaming.ingest_listen."`

	Viewer *ViewerAccess `json:"viewer,omitempty" doc:"Present for a new room. It outlasts the key."`
}

// ViewerAccess lets its holders watch a room.
type ViewerAccess struct {
	Link      string    `json:"link" doc:"Opens the broadcast in a browser."`
	URL       string    `json:"url" doc:"WHEP endpoint."`
	Token     string    `json:"token" doc:"Bearer token of WHEP."`
	ExpiresAt time.Time `json:"expiresAt"`
}

func (h handlers) registerStreamKeys() {
	create := describe(adminaccess.MeetingsCreate, "create-stream-key", http.MethodPost, "/stream-keys", "Create a stream key with which an encoder publishes to a new or existing room")
	create.DefaultStatus = http.StatusCreated
	register(h, h.CreateStreamKey != nil, create, func(ctx context.Context, in *body[StreamKeyRequest]) (*body[CreatedStreamKey], error) {
		created, err := h.CreateStreamKey(ctx, adminaccess.GetCaller(ctx), in.Body)
		adminaccess.SetObject(ctx, created.ID)
		return &body[CreatedStreamKey]{created}, err
	})
}
