package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// LiveStreams streams meetings to RTMP and HLS destinations. Errors wrap ErrNotFound if there is no
// such meeting or stream, and ErrRefused with a reason.
type LiveStreams interface {
	LiveStream(ctx context.Context, room string) (LiveStream, error)
	// StartLiveStream returns while the stream is starting.
	StartLiveStream(ctx context.Context, room, destination, key string) (LiveStream, error)
	StopLiveStream(ctx context.Context, room string) error
	ListStreamingConnectors(ctx context.Context) []StreamingConnector
	// StreamingToken returns the token with which a connector on another machine connects.
	StreamingToken() string
}

// LiveStream is the state of a meeting's stream.
type LiveStream struct {
	ID          string    `json:"id,omitempty"`
	Destination string    `json:"destination" doc:"Name in streaming.destinations."`
	State       string    `json:"state" enum:"starting,live,failed"`
	Reason      string    `json:"reason,omitempty" enum:"refused,destination,ended,no_ffmpeg,error" doc:"Why it failed: the meeting refused it, the destination did, the broadcast was ended, ffmpeg is missing, or another error."`
	Detail      string    `json:"detail,omitempty"`
	Started     time.Time `json:"started"`
	Node        string    `json:"node,omitempty" doc:"Node of the cluster that the stream's connector is connected to."`
	Connector   string    `json:"connector,omitempty" doc:"Name of the streaming connector that encodes the stream."`
	Encrypted   bool      `json:"encrypted,omitempty" doc:"A host has admitted the connector, so the meeting stays end-to-end encrypted."`
}

type (
	askLiveStream struct {
		Room string `path:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Body struct {
			Destination string `json:"destination" doc:"Name in streaming.destinations."`
			Key         string `json:"key,omitempty" doc:"Stream key, if the destination's target ends in a slash."`
		}
	}
	oneLiveStream struct {
		Body LiveStream
	}
)

func registerLiveStreams(api huma.API, o operations) {
	registerStreamingConnectors(api, o)
	const path = "/admin/v1/conferences/{room}/stream"
	call := func(operation string, f func(LiveStreams) (LiveStream, error)) (*oneLiveStream, error) {
		s, err := LiveStream{}, ErrNotFound
		if o.cfg.LiveStreams != nil {
			s, err = f(o.cfg.LiveStreams)
		}
		switch {
		case errors.Is(err, ErrRefused):
			return nil, problem.New(http.StatusConflict, operation+": "+err.Error(), "the [streaming] section of the configuration lists the destinations")
		case err != nil:
			return nil, o.refusal(operation, err)
		}
		return &oneLiveStream{s}, nil
	}
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "get-stream", Method: http.MethodGet, Path: path,
		Summary: "Get the RTMP or HLS stream of a meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, in *inRoom) (*oneLiveStream, error) {
		return call("get stream of "+in.Room, func(l LiveStreams) (LiveStream, error) { return l.LiveStream(ctx, in.Room) })
	})
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsWrite, huma.Operation{
		OperationID: "start-stream", Method: http.MethodPut, Path: path,
		Summary: "Start streaming a meeting, which its participants see as a broadcast", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
	}), func(ctx context.Context, in *askLiveStream) (*oneLiveStream, error) {
		return call("stream "+in.Room, func(l LiveStreams) (LiveStream, error) {
			return l.StartLiveStream(ctx, in.Room, in.Body.Destination, in.Body.Key)
		})
	})
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsWrite, huma.Operation{
		OperationID: "stop-stream", Method: http.MethodDelete, Path: path,
		Summary: "Stop streaming a meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, in *inRoom) (*nothing, error) {
		_, err := call("stop stream of "+in.Room, func(l LiveStreams) (LiveStream, error) { return LiveStream{}, l.StopLiveStream(ctx, in.Room) })
		return nil, err
	})
}
