package commands

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/wire"
)

// WithOperatorCommands adds the commands on members, sources and settings to the handler of the
// operator's socket, as POST /v1/NAME.
func (r *Runner) WithOperatorCommands(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", next)
	for _, name := range []string{
		ListSources, RemoveSource, DetachResource, ListMembers, AppointModerator,
		servicesettings.ListCommand, servicesettings.SetCommand, servicesettings.ApproveCommand, servicesettings.RemoveCommand,
	} {
		mux.HandleFunc("POST /v1/"+name, func(w http.ResponseWriter, request *http.Request) {
			out, err := r.runOperatorCommand(name, request)
			if refusal, ok := errors.AsType[*wire.Error](err); ok {
				http.Error(w, refusal.Reason, refusal.Status)
			} else if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
			} else {
				_ = json.NewEncoder(w).Encode(out) // the client may have disconnected
			}
		})
	}
	mux.HandleFunc("POST /v1/setup-code", func(w http.ResponseWriter, request *http.Request) {
		code, err := r.issueSetupCode(request.Context())
		if err != nil {
			http.Error(w, "kms: issue a setup code: "+err.Error(), http.StatusConflict)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"code": code}) // the client may have disconnected
	})
	return mux
}

func (r *Runner) runOperatorCommand(name string, request *http.Request) (any, error) {
	ctx, d := request.Context(), findDefinition(name)
	input, err := io.ReadAll(http.MaxBytesReader(nil, request.Body, wire.MaxCommandInput))
	if err != nil {
		return nil, fmt.Errorf("read at most %d bytes of input: %w", wire.MaxCommandInput, err)
	}
	c := call{Runner: r, actor: ops.Operator, input: string(input)}
	if d.needsOfficer {
		if c.actor, err = r.Keyring.Officer(ctx, strings.TrimPrefix(request.Header.Get("Authorization"), "Bearer ")); err != nil {
			return nil, describeError(decision.RecordRefusal(ctx, r.Keyring, ops.Operator, name, err))
		}
	}
	out, err := d.run(ctx, c)
	return out, decision.RecordRefusal(ctx, r.Keyring, c.actor, name, err)
}
