package issuer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
)

const featureQueryTimeout = 5 * time.Second

// HasOptedIn reports whether an organization has turned an opt-in feature on. It does not block.
func (f *Follower) HasOptedIn(domain, name string) bool {
	p, _ := f.Policy(domain)
	return featureswitch.IsListed(p.OptInFeatures, name)
}

// AllowsFeature reports whether an account of an organisation may use a feature now. It asks the
// issuer only if the feature is off for someone there. In that case it refuses an empty account,
// because any restricted user could act as a guest.
func (f *Follower) AllowsFeature(ctx context.Context, domain, account, name string) (bool, error) {
	if p, _ := f.Policy(domain); !featureswitch.IsListed(p.RestrictedFeatures, name) {
		return true, nil
	}
	if account == "" {
		return false, nil
	}
	if f.IsCutOff() {
		if claims, listed := f.FindListedAccount(account); listed {
			return !featureswitch.IsListed(claims.DisabledFeatures, name), nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, featureQueryTimeout)
	defer cancel()
	text, err := f.get(ctx, "/v1/access?"+url.Values{"user": {account}, "feature": {name}}.Encode())
	if err != nil {
		return false, err
	}
	var access struct{ State string }
	if err := json.Unmarshal([]byte(text), &access); err != nil {
		return false, fmt.Errorf("issuer: decode the access of %s: %w", account, err)
	}
	return access.State == "active", nil
}
