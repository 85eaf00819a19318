package issuer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// GroupsPath is where the issuer lists the groups that a token omits.
const GroupsPath = "/v1/token-groups"

const (
	groupQueryTimeout   = 5 * time.Second
	maxCachedGroupBytes = 32 << 20
	cachedGroupOverhead = 128 // bytes of a map entry
)

// GroupResolver completes the claims of users who are in too many groups for a token. It asks the
// issuer once for each token, and is safe for concurrent use.
type GroupResolver struct {
	Follower *Follower

	mu          sync.Mutex
	byDevice    map[string]resolvedGroups
	cachedBytes int
}

type resolvedGroups struct{ tokenID, groups string }

// Resolve fills in claims.Groups and clears claims.GroupsOmitted. text is the verified token.
func (r *GroupResolver) Resolve(ctx context.Context, text string, claims *token.Claims) error {
	if !claims.GroupsOmitted {
		return nil
	}
	r.mu.Lock()
	resolved, cached := r.byDevice[claims.Device]
	r.mu.Unlock()
	if !cached || resolved.tokenID != claims.ID {
		groups, err := r.fetchGroups(ctx, text)
		if err != nil {
			return err
		}
		resolved = resolvedGroups{claims.ID, groups}
		r.storeGroups(claims.Device, resolved)
	}
	claims.Groups, claims.GroupsOmitted = resolved.groups, false
	return nil
}

func (r *GroupResolver) fetchGroups(ctx context.Context, text string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, groupQueryTimeout)
	defer cancel()
	document, err := r.Follower.get(ctx, GroupsPath+"?"+url.Values{"token": {text}}.Encode())
	if err != nil {
		return "", err
	}
	var list struct{ Groups []string }
	if err := json.Unmarshal([]byte(document), &list); err != nil {
		return "", fmt.Errorf("issuer: decode the groups of a token: %w", err)
	}
	return strings.Join(list.Groups, " "), nil
}

func (r *GroupResolver) storeGroups(device string, resolved resolvedGroups) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byDevice == nil || r.cachedBytes > maxCachedGroupBytes {
		r.byDevice, r.cachedBytes = map[string]resolvedGroups{}, 0
	}
	if old, ok := r.byDevice[device]; ok {
		r.cachedBytes -= len(old.groups) + cachedGroupOverhead
	}
	r.byDevice[device] = resolved
	r.cachedBytes += len(resolved.groups) + cachedGroupOverhead
}
