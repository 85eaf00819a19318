package phonelink

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	transferPath = Pattern + "transfer"
	// transferTimeout covers the ringing and the callee's confirmation.
	transferTimeout = 2 * time.Minute
)

// TransferRequest asks the appliance to call an account through the gateway that has its registration.
type TransferRequest struct {
	Account string `json:"account"` // the callee's user name
	User    string `json:"user"`    // to whom the CDR attributes the call
	Ticket  Ticket `json:"ticket"`
}

// Transfer returns nil once the account has answered.
func (l *Link) Transfer(ctx context.Context, r TransferRequest) error {
	client := rpc.Client{Send: l.sendRequest, MaxResponseBytes: maxMessageBytes, Timeout: transferTimeout, DecodeError: decodeRefusal}
	return client.Call(ctx, http.MethodPost, l.cfg.URL+transferPath, r, new(struct{}))
}

// ServeTransfers places the calls of Link.Transfer through a Dialer. Call it before the first request.
func (h *Hub) ServeTransfers(dialer Dialer) {
	handler := rpc.NewHandler(newServer(), func(ctx context.Context, r TransferRequest) (struct{}, error) {
		// With the scheme, no gateway takes the name for a telephone number.
		return struct{}{}, dialer.Dial(ctx, DialRequest{ID: id.New("d_"), Number: "sip:" + r.Account, Account: r.User, Ticket: r.Ticket}, func() {})
	})
	h.mux.HandleFunc("POST "+transferPath, func(w http.ResponseWriter, r *http.Request) {
		controller, deadline := http.NewResponseController(w), time.Now().Add(transferTimeout)
		_, _ = controller.SetReadDeadline(deadline), controller.SetWriteDeadline(deadline) // otherwise the server's timeouts apply
		handler.ServeHTTP(w, r)
	})
}
