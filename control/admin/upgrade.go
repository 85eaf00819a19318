package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// Upgrader replaces the process of a node with the executable that is now at its path.
type Upgrader interface {
	// UpgradeNode returns once the new process serves. An error that wraps ErrNotFound reports an
	// unknown node. The text of any other error is shown to the operator.
	UpgradeNode(ctx context.Context, name string, force bool) (NodeUpgrade, error)
}

// NodeUpgrade is the result of an in-place upgrade.
type NodeUpgrade struct {
	Node            string   `json:"node"`
	PreviousVersion string   `json:"previousVersion"`
	Version         string   `json:"version"`
	PID             int      `json:"pid" doc:"ID of the process that serves now."`
	Meetings        int      `json:"meetings" doc:"Meetings that were handed over."`
	Sessions        int      `json:"sessions" doc:"Participant sessions in those meetings."`
	PauseSeconds    float64  `json:"pauseSeconds" doc:"Time during which neither process forwarded media."`
	Warnings        []string `json:"warnings" nullable:"false" doc:"What was lost or needs attention."`
}

type (
	upgradeRequest struct {
		Name  string `path:"name" maxLength:"64" doc:"Name of the node, or self for the node that receives the request."`
		Force bool   `query:"force" doc:"Upgrade even if that seals the key service or ends meetings that cannot be handed over."`
	}
	oneNodeUpgrade struct {
		Body NodeUpgrade
	}
)

func registerUpgrade(api huma.API, upgrader Upgrader) {
	huma.Register(api, adminaccess.Require(adminaccess.NodesWrite, huma.Operation{
		OperationID: "upgrade-node", Method: http.MethodPost, Path: "/admin/v1/nodes/{name}/upgrade",
		Summary:     "Replace a node's process without ending its meetings",
		Description: "Runs the executable that is now at the path of the running one, with the same arguments.",
		Errors:      []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict},
	}), func(ctx context.Context, in *upgradeRequest) (*oneNodeUpgrade, error) {
		result, err := NodeUpgrade{}, ErrNotFound
		if upgrader != nil {
			result, err = upgrader.UpgradeNode(ctx, in.Name, in.Force)
		}
		switch {
		case errors.Is(err, ErrNotFound):
			return nil, problem.New(http.StatusNotFound, "upgrade node "+in.Name+": not found", "GET /admin/v1/nodes lists the nodes")
		case err != nil:
			return nil, problem.New(http.StatusConflict, "upgrade failed: "+err.Error(), "correct the cause and try again")
		}
		if result.Warnings == nil {
			result.Warnings = []string{}
		}
		return &oneNodeUpgrade{result}, nil
	})
}
