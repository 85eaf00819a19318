package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/sip/gateway"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

// Response bodies of the lists of live state. The appliance merges those of all gateways.
type (
	// GatewayList lists gateways.
	GatewayList struct {
		Gateways []GatewayInfo `json:"gateways" nullable:"false"`
	}
	// CallList lists calls in progress.
	CallList struct {
		Calls []store.LiveCall `json:"calls" nullable:"false"`
	}
	// RegistrationList lists registered contacts.
	RegistrationList struct {
		Registrations []store.Registration `json:"registrations" nullable:"false"`
	}
)

// Transfer is the request body of a blind transfer.
type Transfer struct {
	Target string `json:"target" maxLength:"256" doc:"A SIP URI or a telephone number."`
}

type callPath struct {
	ID string `path:"id" maxLength:"64"`
}

type transferInput struct {
	ID   string `path:"id" maxLength:"64"`
	Body Transfer
}

func (h handlers) registerCalls() {
	register(h, adminaccess.SIPRead, "list-sip-gateways", http.MethodGet, "/gateways", "List the gateways and the state of their trunks", func(context.Context, *struct{}) (*body[GatewayList], error) {
		info := h.Info
		if err := h.Store.Fallback.FindProblems(); err != nil {
			info.CopyProblem = err.Error()
		}
		info.Calls, info.Trunks = len(h.Gateway.Calls()), copyList(h.Gateway.Trunks())
		return &body[GatewayList]{GatewayList{[]GatewayInfo{info}}}, nil
	})
	register(h, adminaccess.SIPRead, "list-sip-registrations", http.MethodGet, "/registrations", "List the registered contacts", func(context.Context, *struct{}) (*body[RegistrationList], error) {
		return &body[RegistrationList]{RegistrationList{copyList(h.Gateway.Registrations())}}, nil
	})
	register(h, adminaccess.SIPRead, "list-sip-calls", http.MethodGet, "/calls", "List the calls in progress", func(context.Context, *struct{}) (*body[CallList], error) {
		calls := copyList(h.Gateway.Calls())
		for i := range calls {
			calls[i].Complete()
			calls[i].Gateway = h.Info.Name
		}
		return &body[CallList]{CallList{calls}}, nil
	})
	register(h, adminaccess.SIPWrite, "end-sip-call", http.MethodDelete, "/calls/{id}", "Hang up a call", func(_ context.Context, in *callPath) (*struct{}, error) {
		return nil, h.Gateway.HangUp(in.ID)
	})
	register(h, adminaccess.SIPWrite, "transfer-sip-call", http.MethodPost, "/calls/{id}/transfer", "Transfer a call with REFER", func(ctx context.Context, in *transferInput) (*struct{}, error) {
		err := h.Gateway.Transfer(ctx, in.ID, in.Body.Target)
		if err != nil && !errors.Is(err, gateway.ErrNoCall) && !errors.Is(err, gateway.ErrInvalidTarget) {
			return nil, problem.New(http.StatusConflict, "the transfer failed: "+err.Error(), "")
		}
		return nil, err
	})
}
