package approvals

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// ReportPattern is the route of Reader.AcceptReports.
const ReportPattern = "POST /kms/{domain}/serve"

const (
	reportInterval = 5 * time.Second
	reportLifetime = time.Minute
)

type report struct {
	Summary
	received time.Time
}

// SendReports sends the summary to an appliance regularly, until the context ends. addHealth sets its
// Backups, Archiving and Dependencies.
func SendReports(ctx context.Context, keys *keyring.Keyring, database *store.Store, addHealth func(*Summary), appliance door.Relay) {
	client := rpc.Client{MaxResponseBytes: 1 << 10, Timeout: reportInterval, Send: func(r *http.Request) (*http.Response, error) {
		r.Header.Set("Authorization", "Bearer "+appliance.Bearer)
		return appliance.Client.Do(r)
	}}
	defer appliance.Client.CloseIdleConnections()
	url := appliance.URL
	if rest, isWebSocket := strings.CutPrefix(url, "ws"); isWebSocket {
		url = "http" + rest
	}
	for run.Sleep(ctx, reportInterval) {
		if summary, err := summarize(ctx, keys); err == nil {
			summary.Rewinds = store.ListRewinds(database)
			addHealth(&summary)
			// The relay connection logs an outage.
			_ = client.Call(ctx, http.MethodPost, url, summary, nil)
		}
	}
}

// AcceptReports returns the handler that receives SendReports from a KMS with a valid relay token.
func (r *Reader) AcceptReports(isAuthorized func(domain, token string) bool) http.Handler {
	accept := rpc.NewHandler(rpc.Server{MaxRequestBytes: 1 << 20}, func(_ context.Context, summary Summary) (struct{}, error) {
		r.reported.Store(&report{summary, time.Now()})
		return struct{}{}, nil
	})
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !isAuthorized(req.PathValue("domain"), strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")) {
			http.Error(w, "the relay token is not valid", http.StatusUnauthorized)
			return
		}
		accept.ServeHTTP(w, req)
	})
}
