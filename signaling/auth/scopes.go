package auth

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// IsApplication reports whether an OAuth client is acting for the account.
func (a *Accounts) IsApplication(ctx context.Context) bool {
	v, _ := callerFrom(ctx)
	return v.account != nil && v.account.IsApplication()
}

// IsRestricted reports whether the device policy restricts the device of the request's account.
func (a *Accounts) IsRestricted(ctx context.Context) bool {
	v, _ := callerFrom(ctx)
	return v.account != nil && v.account.Restricted
}

// rejectScope answers an OAuth client whose token lacks the scope of the meeting API.
func rejectScope(w http.ResponseWriter) {
	w.Header().Set("WWW-Authenticate", token.FormatScopeChallenge(token.ScopeMeetings))
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusForbidden)
	reply := wire.Error{Code: wire.Forbidden, Message: token.DescribeMissingScope(token.ScopeMeetings), Hint: "ask the user to authorize that scope"}
	_ = json.NewEncoder(w).Encode(wire.HTTPError{Error: reply}) // the client may have disconnected
}
