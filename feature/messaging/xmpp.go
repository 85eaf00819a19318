package messaging

import (
	"context"

	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/webhooks"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// openXMPPLink adds the hooks of the XMPP gateway to the configuration of spaces.
func openXMPPLink(m *Messaging, service *spaces.Config) *xmpplink.Link {
	link := xmpplink.New(xmpplink.Config{
		Organization: m.cfg.Settings.KMS.Domain, Database: m.policy.learner.WrapDatabase(), Hub: m.hub, Contacts: m.policy.contacts,
		CanMessage: func(ctx context.Context, account string) (bool, error) {
			access, err := fetchAccess(ctx, m.cfg.IdentityClient, webhooks.Owner{Account: account}, featureswitch.Messaging)
			return access == webhooks.Active, err
		},
	}, service)
	m.AddEraser(xmpplink.Forget)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_xmpp", link.Stats)
	return link
}
