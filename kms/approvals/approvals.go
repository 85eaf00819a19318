// Package approvals lets the appliance's health checks read which services the KMS has approved.
//
// A local KMS serves [WithSummary] on its accounts socket, and one that dials in runs [SendReports]. The
// appliance uses a [Reader] for both. A summary has no key and no officer's name, and makes no audit record.
package approvals

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	path             = "/health/approvals"
	rewindsPath      = "/health/rewinds"
	dependenciesPath = "/health/dependencies"
)

// Summary describes the approvals of a KMS.
type Summary struct {
	// Consents has the types with consent, and the names of their approved accounts.
	Consents map[keyring.Service][]string `json:"consents"`
	// Revision changes with the consents and the keys of those accounts.
	Revision string `json:"revision"`
	// Backups is the kind of the health finding about the backups of a KMS that dials in, if there is one.
	Backups string `json:"backups,omitempty"`
	// Rewinds has those of the database. See [Reader.ReadRewinds].
	Rewinds []outage.Rewind `json:"rewinds,omitempty"`
	// Archiving says why audit records that are due stay in the database.
	Archiving auditarchive.Stop `json:"archiving,omitzero"`
	// Dependencies has the outside services of the KMS. See [Reader.ReadDependencies].
	Dependencies []dependency.Status `json:"dependencies,omitempty"`
	// Seal is set only by [Reader.ReadSeal].
	Seal Seal `json:"seal,omitzero"`
}

// WithSummary returns a handler that answers a Reader, and passes other requests on.
func WithSummary(keys *keyring.Keyring, getArchiving func() auditarchive.Stop, other http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != path {
			other.ServeHTTP(w, r)
		} else if summary, err := summarize(r.Context(), keys); err != nil {
			http.Error(w, "the database is unavailable", http.StatusServiceUnavailable)
		} else {
			summary.Archiving = getArchiving()
			_ = json.NewEncoder(w).Encode(summary) // the appliance asks again
		}
	})
}

// WithRewinds returns a handler that answers [Reader.ReadRewinds] from memory, and passes other requests on.
func WithRewinds(database *store.Store, other http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != rewindsPath {
			other.ServeHTTP(w, r)
		} else {
			_ = json.NewEncoder(w).Encode(Summary{Rewinds: store.ListRewinds(database)}) // the appliance asks again
		}
	})
}

// WithDependencies returns a handler that answers [Reader.ReadDependencies], and passes other requests on.
func WithDependencies(set *dependency.Set, other http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != dependenciesPath {
			other.ServeHTTP(w, r)
		} else {
			_ = json.NewEncoder(w).Encode(Summary{Dependencies: set.List(r.Context())}) // the appliance asks again
		}
	})
}

func summarize(ctx context.Context, keys *keyring.Keyring) (Summary, error) {
	consents, _, err := keys.Consents(ctx)
	var accounts []keyring.Account
	if err == nil && len(consents) > 0 {
		accounts, err = keys.Accounts(ctx)
	}
	summary, digest := Summary{Consents: map[keyring.Service][]string{}}, sha256.New()
	for _, kind := range consents {
		summary.Consents[kind] = nil
		for _, a := range accounts {
			if a.Type == kind && a.Agreed != "" {
				summary.Consents[kind] = append(summary.Consents[kind], a.Name)
				fmt.Fprintln(digest, kind, a.Name, a.Key)
			}
		}
	}
	summary.Revision = hex.EncodeToString(digest.Sum(nil))
	return summary, err
}

// Reader reads summaries over one connection. It is safe for concurrent use.
type Reader struct {
	transport *http.Transport
	reported  atomic.Pointer[report]
}

// NewReader returns a Reader of the KMS with an accounts socket.
func NewReader(socket string) *Reader { return &Reader{transport: unixsock.Transport(socket)} }

// Read fails unless the KMS runs on this machine or has reported recently.
func (r *Reader) Read(ctx context.Context) (Summary, error) { return r.fetchSummary(ctx, path) }

// ReadRewinds returns the rewinds of the KMS's database. It fails as Read does.
func (r *Reader) ReadRewinds(ctx context.Context) ([]outage.Rewind, error) {
	summary, err := r.fetchSummary(ctx, rewindsPath)
	return summary.Rewinds, err
}

// ReadDependencies is a dependency.Source. It fails as Read does.
func (r *Reader) ReadDependencies(ctx context.Context) ([]dependency.Status, error) {
	summary, err := r.fetchSummary(ctx, dependenciesPath)
	return summary.Dependencies, err
}

func (r *Reader) fetchSummary(ctx context.Context, path string) (summary Summary, err error) {
	if last := r.reported.Load(); last != nil && time.Since(last.received) < reportLifetime {
		return last.Summary, nil
	}
	client := rpc.Client{Send: r.transport.RoundTrip, MaxResponseBytes: 1 << 20, Timeout: 5 * time.Second}
	err = client.Call(ctx, http.MethodGet, "http://kms"+path, nil, &summary)
	return summary, err
}

// ReadRevision returns the current revision, or "" if it cannot be read.
func (r *Reader) ReadRevision(ctx context.Context) string {
	summary, _ := r.Read(ctx)
	return summary.Revision
}

// Close closes the connection.
func (r *Reader) Close() { r.transport.CloseIdleConnections() }
