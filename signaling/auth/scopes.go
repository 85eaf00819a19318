package auth

import (
	"encoding/json"
	"net/http"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// rejectScope answers an OAuth client whose token lacks the scope of the meeting API.
func rejectScope(w http.ResponseWriter) {
	w.Header().Set("WWW-Authenticate", token.FormatScopeChallenge(token.ScopeMeetings))
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusForbidden)
	reply := wire.Error{Code: wire.Forbidden, Message: token.DescribeMissingScope(token.ScopeMeetings), Hint: "ask the user to authorize that scope"}
	_ = json.NewEncoder(w).Encode(wire.HTTPError{Error: reply}) // the client may have disconnected
}
