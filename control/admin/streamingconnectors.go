package admin

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// StreamingConnector is a connected streaming connector.
type StreamingConnector struct {
	Name         string   `json:"name" doc:"Its machine and KMS service account."`
	Node         string   `json:"node,omitempty" doc:"Node of the cluster that it is connected to."`
	Destinations []string `json:"destinations"`
	Streams      int      `json:"streams"`
	MaxStreams   int      `json:"max_streams"`
	Certified    bool     `json:"certified" doc:"The KMS certifies it, so it can stream a meeting that stays end-to-end encrypted."`
	Approval     string   `json:"approval,omitempty" doc:"Command that each of two officers runs to approve it."`
}

type (
	streamingConnectorList struct {
		Body struct {
			Connectors []StreamingConnector `json:"connectors"`
		}
	}
	streamingToken struct {
		Body struct {
			Token string `json:"token"`
		}
	}
)

func registerStreamingConnectors(api huma.API, o operations) {
	connectors := o.cfg.LiveStreams
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "list-streaming-connectors", Method: http.MethodGet, Path: "/admin/v1/streaming/connectors",
		Summary: "List the connected streaming connectors", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, _ *struct{}) (*streamingConnectorList, error) {
		if connectors == nil {
			return nil, o.refusal("list streaming connectors", ErrNotFound)
		}
		out := new(streamingConnectorList)
		out.Body.Connectors = connectors.ListStreamingConnectors(ctx)
		return out, nil
	})
	// A connector gets the streams of unencrypted meetings, and their keys.
	huma.Register(api, adminaccess.Require(adminaccess.ClusterWrite, huma.Operation{
		OperationID: "get-streaming-token", Method: http.MethodGet, Path: "/admin/v1/streaming/token",
		Summary: "Get the token of streaming connectors on other machines", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(context.Context, *struct{}) (*streamingToken, error) {
		if connectors == nil {
			return nil, o.refusal("get streaming token", ErrNotFound)
		}
		out := new(streamingToken)
		out.Body.Token = connectors.StreamingToken()
		return out, nil
	})
}
