// Package adminops implements the admin API's operations on the installation as a whole: access,
// health, configuration, backups, reports and meeting quality.
//
// [Register] adds them to the admin API. They authorize nothing; package adminaccess does.
package adminops

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Sources supplies the operations' data. An operation whose source is nil responds with 404. A source
// may return a *problem.Problem, which reaches the client.
type Sources struct {
	Transfers    Transfers
	Installation func() Installation
	Tokens       *adminaccess.Tokens
	Grants       Grants
	Applications ApplicationKeys
	Diagnostics  Diagnostics
	ListAdvice   func() []string // the lines of /readyz?strict
	Backups      Backups
	Settings     Settings
	Updates      Updates
	History      History
	Insight      Insight
	Usage        UsageReader
	Quality      func(ctx context.Context, room string) (Quality, error)
	// CreateStreamKey creates a key whose issuer is the caller.
	CreateStreamKey func(context.Context, grant.Caller, StreamKeyRequest) (CreatedStreamKey, error)
	// AcknowledgeRewinds ends the fault database_rewound.
	AcknowledgeRewinds func(context.Context) error
	// CaptionsToken admits captions connectors on other machines.
	CaptionsToken string
}

// CaptionsToken is the value for captions.server_token.
type CaptionsToken struct {
	Token string `json:"token"`
}

type (
	noInput     struct{}
	body[T any] struct{ Body T }
)

// handlers implements the operations.
type handlers struct {
	Sources
	api huma.API
	log *slog.Logger
}

// Register adds the operations to an API.
func Register(api huma.API, sources Sources, log *slog.Logger) {
	h := handlers{sources, api, log}
	h.registerAccess()
	h.registerGrants()
	h.registerDiagnostics()
	h.registerApplications()
	h.registerStreamKeys()
	h.registerBackups()
	registerUpdates(h)
	h.registerSettings()
	h.registerTransfers()
	h.registerUsage()
	h.registerHistory()
	h.registerInsight()
	register(h, h.AcknowledgeRewinds != nil, describe(adminaccess.BackupsWrite, "acknowledge-rewind", http.MethodPost, "/health/acknowledge-rewind", "End the fault of databases that went back in time"),
		func(ctx context.Context, _ *noInput) (*struct{}, error) { return nil, h.AcknowledgeRewinds(ctx) })
	register(h, h.CaptionsToken != "", describe(adminaccess.ClusterWrite, "get-captions-token", http.MethodGet, "/captions/token", "Get the token of captions connectors on other machines"),
		func(context.Context, *noInput) (*body[CaptionsToken], error) {
			return &body[CaptionsToken]{CaptionsToken{h.CaptionsToken}}, nil
		})
	register(h, h.Quality != nil, describe(adminaccess.MeetingsRead, "get-quality", http.MethodGet, "/conferences/{room}/quality", "Get the current media quality of each participant"),
		func(ctx context.Context, in *struct {
			Room string `path:"room" maxLength:"64"`
		},
		) (*body[Quality], error) {
			quality, err := h.Quality(ctx, in.Room)
			return &body[Quality]{quality}, err
		})
}

func describe(permission adminaccess.Permission, id, method, path, summary string) huma.Operation {
	return adminaccess.Require(permission, huma.Operation{OperationID: id, Method: method, Path: adminaccess.Prefix + path, Summary: summary})
}

// register adds an operation, and converts its errors to problem details.
func register[In, Out any](h handlers, available bool, op huma.Operation, handle func(context.Context, *In) (*Out, error)) {
	httpapi.Register(h.api, httpapi.Errors{Classify: classifyError, Process: "node", Log: h.log}, op, func(ctx context.Context, in *In) (*Out, error) {
		if !available {
			return nil, problem.New(http.StatusNotFound, "this node does not offer "+op.OperationID, "ask a node that hosts meetings")
		}
		return handle(ctx, in)
	})
}

func classifyError(err error) *problem.Problem {
	switch {
	case errors.Is(err, adminaccess.ErrInvalid):
		return problem.New(http.StatusUnprocessableEntity, err.Error(), "GET /admin/v1/roles lists the roles")
	case errors.Is(err, adminaccess.ErrEscalation):
		return problem.New(http.StatusForbidden, err.Error(), "")
	case errors.Is(err, adminaccess.ErrConflict), errors.Is(err, grant.ErrNotTransferable):
		return problem.New(http.StatusConflict, err.Error(), "")
	case errors.Is(err, adminaccess.ErrNoToken), errors.Is(err, grant.ErrNotFound):
		return problem.New(http.StatusNotFound, err.Error(), "")
	}
	return nil
}

// copyList returns a copy of a list that is encoded as [] rather than null when it is empty.
func copyList[T any](list []T) []T { return append([]T{}, list...) }

// Quality is one sample of a meeting's media quality. The node measures every two seconds.
type Quality struct {
	At           time.Time            `json:"at"`
	Participants []ParticipantQuality `json:"participants" nullable:"false"`
}

// ParticipantQuality describes the last measurement interval of one participant.
type ParticipantQuality struct {
	ID               string  `json:"id"`
	Name             string  `json:"name"`
	Score            float64 `json:"score" doc:"Lowest score of the tracks sent or received, from 1 (bad) to 5; 0 if none has been measured."`
	RoundTripSeconds float64 `json:"roundTripSeconds"`
	JitterSeconds    float64 `json:"jitterSeconds" doc:"Highest interarrival jitter of the tracks sent or received."`
	UplinkLoss       float64 `json:"uplinkLoss" doc:"Highest fraction of packets lost on a track from the participant, after retransmission, from 0 to 1."`
	DownlinkLoss     float64 `json:"downlinkLoss" doc:"The same for the tracks to the participant."`
	UplinkBitrate    int64   `json:"uplinkBitrate" doc:"Bits per second received from the participant."`
	DownlinkBitrate  int64   `json:"downlinkBitrate" doc:"Bits per second sent to the participant."`
}
