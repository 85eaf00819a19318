package connectorauth

import (
	"encoding/json"
	"errors"
	"net/http"
)

// StatusPath is where a connector's status socket serves Account.ServeStatus, for `sotto doctor`.
const StatusPath = "/connector"

// Status says whether the KMS certifies a connector. Command and Error are empty if it does.
type Status struct {
	Account string `json:"account"`
	Command string `json:"command,omitempty"` // that two officers must still run
	Error   string `json:"error,omitempty"`   // why the KMS could not be asked
}

// ServeStatus asks the KMS for a certificate, and answers with a Status.
func (a *Account) ServeStatus(w http.ResponseWriter, r *http.Request) {
	status := Status{Account: a.Name()}
	if _, err := a.requestCertificate(r.Context(), a.cfg.Dial); errors.Is(err, ErrNotApproved) {
		status.Command = a.ApprovalCommand()
	} else if err != nil {
		status.Error = err.Error()
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(status) // the client may have left
}
