package dialin

import (
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/problem"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

// concernsAllBlocks reports whether a request covers the blocks that each gateway keeps in memory.
func concernsAllBlocks(r *http.Request, resource string) bool {
	rest, isBlock := strings.CutPrefix(resource, "blocks/")
	kind, _, _ := strings.Cut(rest, "/")
	return r.URL.Query().Get("gateway") == "" &&
		(r.Method == http.MethodGet && resource == "blocks" || r.Method == http.MethodDelete && isBlock && store.IsGatewayBlock(kind))
}

func (s sipAdmin) serveAllBlocks(w http.ResponseWriter, r *http.Request) *problem.Problem {
	switch gateways := s.gateways(); {
	case len(gateways) < 2:
		return s.forwardRequest(w, r, false)
	case r.Method == http.MethodGet:
		return s.mergeBlocks(w, r, gateways)
	default:
		return liftBlock(w, r, gateways)
	}
}

// mergeBlocks lists the stored blocks of one database, and those in the memory of every gateway.
func (s sipAdmin) mergeBlocks(w http.ResponseWriter, r *http.Request, gateways []http.RoundTripper) *problem.Problem {
	candidates := s.own()
	if len(candidates) == 0 {
		candidates = gateways
	}
	selected, failure := selectGateway(r.Context(), candidates, "")
	if failure != nil {
		return failure
	}
	blocks, err := fetchSIPList[store.Block](r.Context(), selected, "blocks")
	if err != nil {
		return describeGatewayFailure(err)
	}
	blocks = slices.DeleteFunc(blocks, func(b store.Block) bool { return store.IsGatewayBlock(b.Kind) })
	for _, gateway := range gateways {
		list, err := fetchSIPList[store.Block](r.Context(), gateway, "blocks")
		if err != nil {
			return describeGatewayFailure(err)
		}
		blocks = append(blocks, slices.DeleteFunc(list, func(b store.Block) bool { return !store.IsGatewayBlock(b.Kind) })...)
	}
	writeSIPResponse(w, sipapi.BlockList{Blocks: blocks})
	return nil
}

// liftBlock passes a deletion to every gateway, and succeeds if one of them had the block.
func liftBlock(w http.ResponseWriter, r *http.Request, gateways []http.RoundTripper) (failure *problem.Problem) {
	lifted := false
	for _, gateway := range gateways {
		response, err := sendToGateway(r.Context(), gateway, r.Method, r.URL.RequestURI(), nil)
		if err != nil {
			failure = describeGatewayFailure(err)
			continue
		}
		_ = response.Body.Close() // only the status matters
		lifted = lifted || response.StatusCode == http.StatusNoContent
	}
	switch {
	case failure != nil:
		return failure
	case !lifted:
		return problem.New(http.StatusNotFound, "no gateway has this block", "sotto ctl sip blocks lists them")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
