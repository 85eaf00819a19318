package providers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const probeInterval = 15 * time.Minute

var selectAllProviders = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider`)

func (p providerRow) formatRevision() string { return fmt.Sprint(p.id, "/", p.revision) }

// trackProviders tracks the enabled providers, which any instance may have changed. It is a
// dependency.Source only to be called before each listing.
func (p *registry) trackProviders(ctx context.Context) ([]dependency.Status, error) {
	var rows []providerRow
	if err := p.core.Poll(ctx, func(tx *store.Tx) (err error) {
		rows, err = store.All(tx, selectAllProviders, nil, scanProvider)
		return err
	}); err != nil {
		return nil, err
	}
	services := map[string]dependency.Service{}
	for _, row := range rows {
		if !row.settings.Enabled {
			continue
		}
		describe := func(kind, remedy string, probe func(context.Context, sso.Connector) error) dependency.Service {
			s := p.core.DescribeDependency(kind, row.settings.Name, row.id, row.organisation, remedy)
			s.ProbeInterval, s.Probe = probeInterval, func(ctx context.Context) error {
				connector, err := p.connectors.get(row)
				if err != nil {
					return err
				}
				return probe(ctx, connector)
			}
			return s
		}
		key := row.formatRevision()
		services[key] = describe("identity provider", "run `sotto ctl sso test`, and correct what it reports", func(ctx context.Context, c sso.Connector) error {
			if p.tracked.Find(key).ReadStatus().Error == "" || len(row.settings.Origins) == 0 {
				return c.Probe(ctx, nil)
			}
			// A sign-in may have failed at the token endpoint, which only a token request tests.
			return c.Probe(ctx, new(sso.NewRequest(row.returnURLs()[0], "test")))
		})
		if row.settings.SAML != nil {
			metadata := describe("SAML metadata of", "check the provider's metadata URL, or renew its signing certificate and import its metadata again",
				func(ctx context.Context, c sso.Connector) error { return c.FindWarning(ctx) })
			metadata.Finding = dependency.Warning
			services[key+"/metadata"] = metadata
		}
	}
	p.tracked.Replace(services)
	return nil, nil
}

// recordOutcome notes what a sign-in shows about the provider. Any visitor can cause the other refusals.
func (p *registry) recordOutcome(row providerRow, err error) {
	if e, ok := errors.AsType[*sso.Error](err); err == nil || ok && (e.Reason == sso.Unavailable || e.Reason == sso.ClientRefused) {
		p.tracked.Find(row.formatRevision()).Record(err)
	}
}
