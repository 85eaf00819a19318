package core

import (
	"fmt"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// DescribeDependency returns an outside service that an organization has configured. The failure of
// any organization's but the first is only advice: its own administrators must repair it.
func (s *Core) DescribeDependency(kind, name, id, organization, remedy string) dependency.Service {
	service := dependency.Service{Name: fmt.Sprintf("%s %.30s (%s)", kind, name, id), Remedy: remedy}
	if organization != s.Name {
		service.Finding, service.Remedy = dependency.Warning, "notify an administrator of "+organization+", who can "+remedy
	}
	return service
}
