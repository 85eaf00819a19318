package approvals

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
)

const sealPath = "/health/seal"

// It reads the whole audit log.
var findReshare = audit.Domain.Query(`SELECT coalesce(max(at), 0) FROM audit_row WHERE event = 'root.reshare' AND object = ?`)

// Seal names what wraps the root key.
type Seal struct {
	ID string `json:"id"` // as seal.Keeper.ID, which reveals nothing of the key
	// ResharedAt is when the root key was wrapped by it, if that was requested and the audit log has it.
	ResharedAt time.Time `json:"resharedAt,omitzero"`
}

// WithSeal returns a handler that answers [Reader.ReadSeal], and passes other requests on. A search of
// the audit log outlasts its request, up to the end of lifetime, and its result is kept.
func WithSeal(lifetime context.Context, database *store.Store, other http.Handler) http.Handler {
	var mu sync.Mutex
	var searched Seal
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != sealPath {
			other.ServeHTTP(w, r)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		var current Seal
		if err := database.View(lifetime, func(tx *store.Tx) error {
			root, _, err := seal.Generations(tx, "")
			if current.ID = root.Keeper; err != nil || !r.URL.Query().Has("history") || searched.ID == current.ID {
				return err
			}
			var at int64
			if err = tx.One(findReshare, []any{current.ID}, &at); err == nil {
				if searched = (Seal{ID: current.ID}); at != 0 {
					searched.ResharedAt = store.Time(at)
				}
			}
			return err
		}); err != nil {
			http.Error(w, "the database is unavailable", http.StatusServiceUnavailable)
			return
		}
		if searched.ID == current.ID {
			current = searched
		}
		_ = json.NewEncoder(w).Encode(Summary{Seal: current}) // the appliance asks again
	})
}

// ReadSeal returns the seal of a KMS on this machine, with its ResharedAt if withHistory is set. The ID
// is empty for a KMS that dials in.
func (r *Reader) ReadSeal(ctx context.Context, withHistory bool) (Seal, error) {
	path := sealPath
	if withHistory {
		path += "?history"
	}
	summary, err := r.fetchSummary(ctx, path)
	return summary.Seal, err
}
