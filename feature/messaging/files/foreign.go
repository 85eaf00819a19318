package files

import (
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CheckForeignTransfer applies the policy of the caller's organization to a request for a file in a
// space of another installation.
func (s *Service) CheckForeignTransfer(caller api.Caller, r *http.Request) error {
	if err := caller.RequireFeature(featureswitch.Files); err != nil {
		return err
	}
	policy, domain := Uploads, wire.DomainOf(caller.Account)
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		policy = Downloads
	}
	return s.cfg.Database.View(r.Context(), func(tx *store.Tx) error {
		rule, err := policy.Read(tx, domain)
		if err != nil {
			return err
		}
		if scope := findViolation(rule, NewRequester(caller, r)); scope != "" {
			s.policyRefused.Add(1)
			return wire.Errorf(wire.CodeFilePolicy, "%s does not allow file %s %s", domain, policy.Name, scope)
		}
		return nil
	})
}
