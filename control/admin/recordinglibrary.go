package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// The formats in which a recording can be downloaded.
const (
	RecordingVideo   = "video"   // one MP4 file
	RecordingArchive = "archive" // a ZIP file of the tracks
)

// RecordingQuery selects stored recordings. The zero value selects all.
type RecordingQuery struct {
	Room  string
	Limit int
	// SizesOnly omits Title, TracksKept and the encrypted video, which take queries for each recording.
	SizesOnly bool
}

// RecordingLibrary serves stored recordings. Errors wrap ErrNotFound for an unknown ID.
type RecordingLibrary interface {
	// ListRecordings returns the newest first. The error may be a *PartialError.
	ListRecordings(ctx context.Context, q RecordingQuery) ([]StoredRecording, error)
	FindRecording(ctx context.Context, id string) (StoredRecording, error)
	// PrepareVideo starts making the video, unless it exists, is being made or is unavailable.
	PrepareVideo(ctx context.Context, id string) (StoredRecording, error)
	// OpenDownload returns the handler that sends the file. The error wraps ErrRefused if there is
	// no such file yet. Without showRoomIDs, an archive names rooms by their references.
	OpenDownload(ctx context.Context, id, format string, showRoomIDs bool) (http.Handler, error)
	// DeleteRecording deletes all files of a recording. The error wraps ErrRefused if it is running
	// or under a legal hold.
	DeleteRecording(ctx context.Context, id string) error
}

// StoredRecording is a recording on disk or in the bucket.
type StoredRecording struct {
	ID         string              `json:"id" doc:"ID of the first part."`
	Room       string              `json:"room"`
	Started    time.Time           `json:"started"`
	Seconds    float64             `json:"seconds"`
	Bytes      int64               `json:"bytes" doc:"Size of the tracks, or of the video once they are deleted."`
	Running    bool                `json:"running"`
	Encrypted  bool                `json:"encrypted" doc:"At least one track is end-to-end encrypted or unreadable."`
	Incomplete bool                `json:"incomplete" doc:"A part was deleted or is on an unreachable node."`
	Video      RecordingVideoState `json:"video"`
	Parts      []RecordingPart     `json:"parts,omitempty" nullable:"false" doc:"A takeover or an in-place upgrade begins a new part."`
	Owner      string              `json:"owner,omitempty" doc:"ID of the account that started it, if any."`
	Title      string              `json:"title,omitempty" doc:"Only in lists, and never for an encrypted recording."`
	Lost       uint64              `json:"lost,omitempty" doc:"Packets that are missing from the tracks: lost on the network, dropped under overload, or not written."`

	TracksDeleted  bool                `json:"tracksDeleted,omitempty" doc:"After recording.tracks_keep_days. The archive has the video in their place."`
	TracksKept     string              `json:"tracksKept,omitempty" enum:"missing_part,breakout_rooms,no_video,incomplete_video,no_escrow" doc:"Only in lists: why the tracks outlive recording.tracks_keep_days. A legal hold is not reported."`
	EncryptedVideo EncryptedVideoState `json:"encryptedVideo,omitzero" doc:"The video that the recording connector makes for the owner. The admin API does not serve it."`
}

// EncryptedVideoState is the state of the video that a recording's owner plays in the web client.
type EncryptedVideoState struct {
	State  string `json:"state" enum:"recording,preparing,ready,failed"`
	Reason string `json:"reason,omitempty" doc:"Why it is delayed, incomplete or has failed."`
}

// RecordingVideoState is the state of a recording's MP4 file.
type RecordingVideoState struct {
	State  string `json:"state" enum:"none,preparing,ready,failed,unavailable" doc:"A video can be requested in the states none and failed."`
	Reason string `json:"reason,omitempty" enum:"running,encrypted,empty,no_ffmpeg,no_space,error" doc:"Why it has failed or is unavailable."`
	Bytes  int64  `json:"bytes,omitempty"`
}

// RecordingPart is one directory of a recording.
type RecordingPart struct {
	ID       string `json:"id" doc:"Subdirectory in the node's recordings directory."`
	Node     string `json:"node,omitempty"`
	InBucket bool   `json:"inBucket,omitempty" doc:"It is read from recording.bucket."`
}

type (
	askRecordings struct {
		Room  string `query:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Limit int    `query:"limit" minimum:"1" maximum:"100000" default:"1000"`
	}
	storedRecordingList struct {
		Body struct {
			Recordings  []StoredRecording `json:"recordings" nullable:"false"`
			Unreachable []string          `json:"unreachable,omitempty" nullable:"false" doc:"Nodes of the cluster that did not answer, and whose recordings are missing."`
		}
	}
	inStoredRecording struct {
		ID string `path:"id" maxLength:"64" doc:"ID of the recording or of any of its parts."`
	}
	oneStoredRecording struct {
		Body StoredRecording
	}
)

// noLibrary has no recordings.
type noLibrary struct{}

func (noLibrary) ListRecordings(context.Context, RecordingQuery) ([]StoredRecording, error) {
	return nil, nil
}

func (noLibrary) FindRecording(context.Context, string) (StoredRecording, error) {
	return StoredRecording{}, ErrNotFound
}

func (noLibrary) PrepareVideo(context.Context, string) (StoredRecording, error) {
	return StoredRecording{}, ErrNotFound
}

func (noLibrary) OpenDownload(context.Context, string, string, bool) (http.Handler, error) {
	return nil, ErrNotFound
}

func (noLibrary) DeleteRecording(context.Context, string) error { return ErrNotFound }

type libraryOperations struct {
	operations operations
	library    RecordingLibrary
}

func registerLibrary(api huma.API, o operations) {
	l := libraryOperations{o, o.cfg.RecordingLibrary}
	if l.library == nil {
		l.library = noLibrary{}
	}
	const path = "/admin/v1/recordings"
	missing := []int{http.StatusUnauthorized, http.StatusNotFound}
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsRead, huma.Operation{
		OperationID: "list-recordings", Method: http.MethodGet, Path: path,
		Summary: "List stored recordings, newest first", Errors: []int{http.StatusUnauthorized},
	}), l.list)
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsRead, huma.Operation{
		OperationID: "get-stored-recording", Method: http.MethodGet, Path: path + "/{id}",
		Summary: "Get a stored recording", Errors: missing,
	}), l.describe("get recording ", l.library.FindRecording))
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsDownload, huma.Operation{
		OperationID: "prepare-recording-video", Method: http.MethodPost, Path: path + "/{id}/video",
		Summary: "Start making the video of a recording", Errors: missing,
	}), l.describe("prepare the video of recording ", l.library.PrepareVideo))
	huma.Register(api, adminaccess.Require(adminaccess.RecordingsDelete, huma.Operation{
		OperationID: "delete-recording", Method: http.MethodDelete, Path: path + "/{id}", DefaultStatus: http.StatusNoContent,
		Summary: "Delete a recording from every node and from the bucket", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
	}), l.delete)
	for _, d := range []struct{ format, mediaType, summary string }{
		{RecordingVideo, "video/mp4", "Download the video of a recording"},
		{RecordingArchive, "application/zip", "Download the tracks of a recording"},
	} {
		huma.Register(api, adminaccess.Require(adminaccess.RecordingsDownload, huma.Operation{
			OperationID: "download-recording-" + d.format, Method: http.MethodGet, Path: path + "/{id}/" + d.format,
			Summary: d.summary, Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
			Responses: map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{d.mediaType: {}}}},
		}), l.download(d.format))
	}
}

func (l libraryOperations) list(ctx context.Context, in *askRecordings) (*storedRecordingList, error) {
	list, err := l.library.ListRecordings(ctx, RecordingQuery{Room: in.Room, Limit: in.Limit})
	out := &storedRecordingList{}
	if out.Body.Unreachable, err = splitPartial(err); err != nil {
		return nil, l.toProblem("list recordings", err)
	}
	out.Body.Recordings = append([]StoredRecording{}, list...)
	return out, nil
}

func (l libraryOperations) describe(operation string, call func(context.Context, string) (StoredRecording, error)) func(context.Context, *inStoredRecording) (*oneStoredRecording, error) {
	return func(ctx context.Context, in *inStoredRecording) (*oneStoredRecording, error) {
		r, err := call(ctx, in.ID)
		if err != nil {
			return nil, l.toProblem(operation+in.ID, err)
		}
		return &oneStoredRecording{r}, nil
	}
}

func (l libraryOperations) delete(ctx context.Context, in *inStoredRecording) (*struct{}, error) {
	err := l.library.DeleteRecording(ctx, in.ID)
	switch operation := "delete recording " + in.ID; {
	case errors.Is(err, ErrRefused):
		return nil, problem.New(http.StatusConflict, operation+": "+err.Error(), "a recording must have ended, and only a compliance officer can release a legal hold")
	case err != nil:
		return nil, l.toProblem(operation, err)
	}
	return &struct{}{}, nil
}

func (l libraryOperations) download(format string) func(context.Context, *inStoredRecording) (*huma.StreamResponse, error) {
	return func(ctx context.Context, in *inStoredRecording) (*huma.StreamResponse, error) {
		h, err := l.library.OpenDownload(ctx, in.ID, format, adminaccess.GetPrincipal(ctx).MaySeeRoomIDs())
		if err != nil {
			return nil, l.toProblem("download recording "+in.ID, err)
		}
		return &huma.StreamResponse{Body: func(ctx huma.Context) {
			r, w := humago.Unwrap(ctx)
			h.ServeHTTP(w, r)
		}}, nil
	}
}

func (l libraryOperations) toProblem(operation string, err error) error {
	switch {
	case errors.Is(err, ErrNotFound):
		return problem.New(http.StatusNotFound, operation+": not found", "GET /admin/v1/recordings lists the recordings")
	case errors.Is(err, ErrRefused):
		return problem.New(http.StatusConflict, operation+": "+err.Error(), "a recording must have ended, and POST /admin/v1/recordings/{id}/video makes its video")
	}
	return l.operations.refusal(operation, err)
}
