package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// ErrRefused is what implementations of Recordings wrap when the node does
// not record: it was not allowed to, or has no room. What they wrap it with
// is for the operator to read.
var ErrRefused = errors.New("refused")

// Recordings begins and ends the recording of meetings. Errors that wrap
// ErrNotFound tell that there is no such conference, or no recording of it.
type Recordings interface {
	Recording(ctx context.Context, room string) (Recording, error)
	// StartRecording returns the recording that goes on if there is one.
	StartRecording(ctx context.Context, room string) (Recording, error)
	// StopRecording returns when the recording is on disk.
	StopRecording(ctx context.Context, room string) error
}

// Recording is how the recording of a meeting fares.
type Recording struct {
	ID      string    `json:"id" doc:"Recording ID, which is also its subdirectory in the recordings directory."`
	Started time.Time `json:"started"`
	By      string    `json:"by" doc:"ID of the host that started the recording; empty if the operator started it."`
	Tracks  int       `json:"tracks"`
	Bytes   int64     `json:"bytes"`
	Lost    uint64    `json:"lost" doc:"Packets that were not received or could not be written to disk."`
}

// Recording finds none.
func (None) Recording(context.Context, string) (Recording, error) { return Recording{}, ErrNotFound }

// StartRecording finds nothing to record.
func (None) StartRecording(context.Context, string) (Recording, error) {
	return Recording{}, ErrNotFound
}

// StopRecording finds none.
func (None) StopRecording(context.Context, string) error { return ErrNotFound }

type oneRecording struct {
	Body Recording
}

func (o operations) registerRecordings(api huma.API) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "get-recording", Method: http.MethodGet, Path: "/admin/v1/conferences/{room}/recording",
		Summary: "Get the recording of an active meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.getRecording)
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsWrite, huma.Operation{
		OperationID: "start-recording", Method: http.MethodPut, Path: "/admin/v1/conferences/{room}/recording",
		Summary: "Start recording a meeting and notify its participants", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
	}), o.startRecording)
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsWrite, huma.Operation{
		OperationID: "stop-recording", Method: http.MethodDelete, Path: "/admin/v1/conferences/{room}/recording",
		Summary: "Stop recording a meeting and notify its participants", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), o.stopRecording)
}

func (o operations) getRecording(ctx context.Context, in *inRoom) (*oneRecording, error) {
	r, err := o.cfg.Recordings.Recording(ctx, in.Room)
	if err != nil {
		return nil, o.refusal("get recording of "+in.Room, err)
	}
	return &oneRecording{r}, nil
}

func (o operations) startRecording(ctx context.Context, in *inRoom) (*oneRecording, error) {
	r, err := o.cfg.Recordings.StartRecording(ctx, in.Room)
	if err != nil {
		return nil, o.refusal("record "+in.Room, err)
	}
	o.log.Info("admin started a recording", "room", in.Room, "recording", r.ID)
	return &oneRecording{r}, nil
}

func (o operations) stopRecording(ctx context.Context, in *inRoom) (*nothing, error) {
	if err := o.cfg.Recordings.StopRecording(ctx, in.Room); err != nil {
		return nil, o.refusal("stop recording of "+in.Room, err)
	}
	o.log.Info("admin stopped a recording", "room", in.Room)
	return nil, nil
}
