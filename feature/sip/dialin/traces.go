package dialin

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"

	"github.com/sotto-edge/sotto/control/problem"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/trace"
)

// mergeTraces asks every gateway, because a call may have moved between them.
func (s sipAdmin) mergeTraces(w http.ResponseWriter, r *http.Request) *problem.Problem {
	ctx, cancel := context.WithTimeout(r.Context(), sipListTimeout)
	defer cancel()
	gateways, failure := s.listQueriedGateways(r)
	if failure != nil {
		return failure
	}
	merged := []trace.Trace{}
	for _, gateway := range gateways {
		response, err := sendToGateway(ctx, gateway, http.MethodGet, r.URL.RequestURI(), nil)
		if err != nil {
			return describeGatewayFailure(err)
		}
		var list sipapi.TraceList
		switch response.StatusCode {
		case http.StatusOK:
			err = json.NewDecoder(io.LimitReader(response.Body, maxSIPListBytes)).Decode(&list)
		case http.StatusNotFound: // a gateway of a release without traces
		default:
			relayResponse(w, response)
			return nil
		}
		if response.Body.Close(); err != nil {
			return describeGatewayFailure(err)
		}
		merged = append(merged, list.Traces...)
	}
	slices.SortStableFunc(merged, trace.CompareRecency)
	limit, _ := strconv.Atoi(r.URL.Query().Get("limit")) // the gateways have validated it
	writeSIPResponse(w, sipapi.TraceList{Traces: merged[:min(len(merged), cmp.Or(max(limit, 0), trace.DefaultLimit))]})
	return nil
}
