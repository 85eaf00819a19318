package admin

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/sip/trace"
)

// TraceList lists traces, the most recently updated first. The appliance merges those of all gateways.
type TraceList struct {
	Traces []trace.Trace `json:"traces" nullable:"false"`
}

// registerTraces requires the permission of CDRs, because a trace also shows who has called.
func (h handlers) registerTraces() {
	register(h, adminaccess.CDRsRead, "list-sip-traces", http.MethodGet, "/traces", "List recent SIP traces, or get the messages of a call", func(_ context.Context, q *trace.Query) (*body[TraceList], error) {
		traces := h.Trace.Find(*q)
		for i := range traces {
			traces[i].Gateway = h.Info.Name
		}
		return &body[TraceList]{TraceList{traces}}, nil
	})
}
