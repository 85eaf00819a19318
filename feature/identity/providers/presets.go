package providers

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/presets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
)

type presetsIn struct {
	Organisation string   `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	Origins      []string `query:"origins" required:"true" minItems:"1" maxItems:"8" doc:"Origins of the pages that sign in, separated by commas."`
	Language     string   `query:"language" enum:"en,ja" default:"en"`
}

func listPresets(c *core.Caller, in *presetsIn) (out presets.ProviderPresets, err error) {
	var p providerRow
	if p.organisation, err = c.ResolveScope(in.Organisation); err != nil {
		return out, err
	}
	for _, origin := range in.Origins {
		if origin, err = normalizeWebOrigin(origin); err != nil {
			return out, core.BadRequest(fmt.Errorf("origins: %w", err))
		}
		p.settings.Origins = append(p.settings.Origins, origin)
	}
	out.Presets = p.listPresets(in.Language)
	p.settings.SAML = new(wire.SAMLSettings)
	out.Presets = append(out.Presets, p.listPresets(in.Language)...)
	return out, nil
}

// listPresets returns the presets of the provider's protocol, with its URLs in their steps.
func (p providerRow) listPresets(language string) []presets.ProviderPreset {
	return presets.List(p.describeSignIn().Protocol, language, wire.ProviderRegistration{ReturnURLs: p.returnURLs(), EntityID: p.audience()})
}

// applyDefaults completes the settings from their preset, and from old where a client has omitted one
// that it may not know.
func applyDefaults(s *wire.ProviderSettings, old providerRow) error {
	was := old.settings
	if s.Preset = cmp.Or(s.Preset, was.Preset); old.revision > 0 && s.Preset != was.Preset {
		return errors.New("preset: cannot change; delete the provider and add it again, which keeps its links")
	}
	s.ClockToleranceSeconds = cmp.Or(s.ClockToleranceSeconds, was.ClockToleranceSeconds)
	if o := s.OIDC; o != nil && was.OIDC != nil {
		o.ClientAuthentication = cmp.Or(o.ClientAuthentication, was.OIDC.ClientAuthentication)
		o.TrustUnverifiedEmail, o.SkipUserInfo = cmp.Or(o.TrustUnverifiedEmail, was.OIDC.TrustUnverifiedEmail), cmp.Or(o.SkipUserInfo, was.OIDC.SkipUserInfo)
	}
	err := presets.Apply(s, old.revision == 0)
	completeTolerances(s)
	return err
}

// completeTolerances makes the default tolerances explicit.
func completeTolerances(s *wire.ProviderSettings) {
	s.ClockToleranceSeconds = cmp.Or(s.ClockToleranceSeconds, new(int(sso.DefaultClockTolerance/time.Second)))
	if o := s.OIDC; o != nil {
		o.ClientAuthentication = cmp.Or(o.ClientAuthentication, "auto")
		o.TrustUnverifiedEmail, o.SkipUserInfo = cmp.Or(o.TrustUnverifiedEmail, new(false)), cmp.Or(o.SkipUserInfo, new(false))
	}
}
