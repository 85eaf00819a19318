package adminops

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Updates reports and installs the version that the update feed offers.
type Updates interface {
	ReadStatus(ctx context.Context) (UpdateStatus, error)
	CheckFeed(ctx context.Context) error
	// StartRollout fails if version is neither empty nor that of the feed.
	StartRollout(ctx context.Context, version string) error
}

// UpdateStatus is one node's view of the feed and the rollout.
type UpdateStatus struct {
	Version    string          `json:"version" doc:"Version of the node that answers."`
	Feed       string          `json:"feed,omitempty"`
	Window     string          `json:"window,omitempty"`
	CheckedAt  time.Time       `json:"checkedAt,omitzero" required:"false"`
	CheckError string          `json:"checkError,omitempty"`
	Available  string          `json:"available,omitempty" doc:"The feed's version, if a node that serves meetings has an older one."`
	ReportOnly string          `json:"reportOnly,omitempty" doc:"Why this node cannot upgrade itself."`
	WaitingFor string          `json:"waitingFor,omitempty" doc:"Why this node would not upgrade at present."`
	Requested  bool            `json:"requested" doc:"Whether the nodes upgrade regardless of the maintenance window."`
	Upgrading  string          `json:"upgrading,omitempty" doc:"The node that is upgrading."`
	Failure    *UpgradeFailure `json:"failure,omitempty"`
	Nodes      []NodeVersion   `json:"nodes" nullable:"false"`
}

// UpgradeFailure is the failure that has stopped a rollout.
type UpgradeFailure struct {
	Node    string    `json:"node"`
	Version string    `json:"version"`
	At      time.Time `json:"at"`
	Error   string    `json:"error"`
}

// NodeVersion is the version of one node.
type NodeVersion struct {
	Name        string `json:"name"`
	Version     string `json:"version"`
	Outdated    bool   `json:"outdated"`
	WitnessOnly bool   `json:"witnessOnly" doc:"Such a node does not upgrade itself."`
}

func registerUpdates(h handlers) {
	available := h.Updates != nil
	respond := func(ctx context.Context, err error) (*body[UpdateStatus], error) {
		if err != nil {
			return nil, err
		}
		status, err := h.Updates.ReadStatus(ctx)
		return &body[UpdateStatus]{status}, err
	}
	register(h, available, describe(adminaccess.StatusRead, "get-update", http.MethodGet, "/update", "Get the available version and the state of its rollout"),
		func(ctx context.Context, _ *noInput) (*body[UpdateStatus], error) { return respond(ctx, nil) })
	register(h, available, describe(adminaccess.NodesWrite, "check-update", http.MethodPost, "/update/check", "Fetch the update feed now"),
		func(ctx context.Context, _ *noInput) (*body[UpdateStatus], error) {
			return respond(ctx, h.Updates.CheckFeed(ctx))
		})
	install := describe(adminaccess.NodesWrite, "install-update", http.MethodPost, "/update/install", "Start upgrading all nodes, one at a time")
	install.DefaultStatus = http.StatusAccepted
	register(h, available, install, func(ctx context.Context, in *struct {
		Version string `query:"version" maxLength:"64" doc:"Refuse the request unless the feed offers this version."`
	},
	) (*body[UpdateStatus], error) {
		return respond(ctx, h.Updates.StartRollout(ctx, in.Version))
	})
}
