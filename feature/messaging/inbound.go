package messaging

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/webhooks"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// openInbound serves the links of inbound services, and tells members where those receive webhooks.
func openInbound(m *Messaging, messages spaces.Messages) error {
	settings, cluster := m.cfg.Settings.Messaging.MessagingInbound, m.cfg.Cluster
	api.Register(m.server, api.Operation("get-inbound", http.MethodGet, "/inbound", "Get the start of the URLs of incoming webhooks"),
		func(ctx context.Context, _ string, _ *struct{}) (*api.Body[wire.Inbound], error) {
			return api.Reply(wire.Inbound{URL: formatInboundURL(settings, m.cfg.URL)}, api.CallerOf(ctx).RequireFeature(featureswitch.Bots))
		})
	authorized, err := servicelink.LoadAuthorizer("messaging.inbound_token_file", settings.InboundTokenFile, "")
	if authorized == nil && cluster == nil && settings.InboundSMTPListen+settings.InboundLMTPListen == "" {
		reportMissingMailListener(m)
	}
	if err != nil || authorized == nil && settings.InboundListen+settings.InboundSMTPListen+settings.InboundLMTPListen == "" {
		return err
	}
	cfg := inboundlink.Config{
		Database: m.cfg.Database, Sources: spaces.Sources{Messages: messages}, RelayKMS: m.relayKMS, Log: m.cfg.Log,
		CheckOwner: func(ctx context.Context, account string) error {
			return checkSourceOwner(ctx, m.cfg.IdentityClient, account)
		},
		Uploads: inboundlink.Uploads{Files: m.files, DescribeOwner: func(ctx context.Context, account string) (api.Caller, error) {
			return describeUploader(ctx, m.cfg.IdentityClient, m.cfg.Accounts.Statuses(), account)
		}},
		ListPeers: func() []http.RoundTripper { return listPeerTransports(cluster) },
	}
	if settings.InboundCertFile == "" {
		cfg.Certificate = m.cfg.Certificate
	}
	if authorized != nil {
		cfg.Authorized = func(bearer string) bool { return authorized("", bearer) }
	}
	hub := inboundlink.NewHub(cfg)
	m.AddRoute(hub, inboundlink.Path)
	m.AddTask("inbound links", hub.Run)
	if cluster != nil {
		cluster.Links.Handle(inboundlink.PeerPattern, hub.PeerHandler())
		cluster.Redundancy.AddCheck(hub.CheckRedundancy)
	}
	checkOthers := m.Findings
	m.Findings = func(ctx context.Context) []health.Fault { return append(checkOthers(ctx), hub.CheckHealth(ctx)...) }
	obs.Expose(m.cfg.Metrics, "sotto_messaging_inbound", hub.Stats)
	socket := filepath.Join(datadir.Inbound(m.cfg.DataDir), datadir.InboundLinkSocket)
	m.cfg.Services.Attach("inbound", m.cfg.Pins.ConfineTask(m.cfg.Settings.KMS.Domain, hub.DialChild(socket)))
	return nil
}

// listPeerTransports returns none on a single node.
func listPeerTransports(cluster *member.Member) (peers []http.RoundTripper) {
	if cluster != nil {
		for _, n := range cluster.ListPeers() {
			peers = append(peers, member.NewPeerTransport(cluster, n.ID))
		}
	}
	return peers
}

func formatInboundURL(settings config.MessagingInbound, applianceURL string) string {
	if settings.InboundURL != "" {
		return settings.InboundURL + wire.InboundPath
	}
	_, port, _ := net.SplitHostPort(settings.InboundListen) // it is valid or empty
	appliance, err := url.Parse(applianceURL)
	if port == "" || err != nil {
		return ""
	}
	return "https://" + net.JoinHostPort(appliance.Hostname(), port) + wire.InboundPath
}

// checkSourceOwner applies the state and the feature switches of an account to its sources.
func checkSourceOwner(ctx context.Context, identity *http.Client, account string) error {
	for _, feature := range []string{featureswitch.Messaging, featureswitch.Bots} {
		if access, err := fetchAccess(ctx, identity, webhooks.Owner{Account: account}, feature); err != nil {
			return err
		} else if access != webhooks.Active {
			return wire.Errorf(wire.CodeFeatureDisabled, "the source's owner may not use the feature %s", feature)
		}
	}
	return nil
}

// describeUploader returns what the upload policy needs to know of the owner of a mail address.
func describeUploader(ctx context.Context, identity *http.Client, statuses *issuer.Statuses, account string) (api.Caller, error) {
	if access, err := fetchAccess(ctx, identity, webhooks.Owner{Account: account}, featureswitch.Files); err != nil {
		return api.Caller{}, err
	} else if access != webhooks.Active {
		return api.Caller{}, wire.Errorf(wire.CodeFilePolicy, "the source's owner may not use files")
	}
	id, _, _ := strings.Cut(account, "@")
	found, err := statuses.LookUpGroups(ctx, id)
	caller := api.Caller{Account: account}
	if groups := found[id].Groups; groups != nil {
		caller.Claims.Groups = *groups
	}
	return caller, err
}

// reportMissingMailListener adds a fault for the time that the organization consents to mail.
func reportMissingMailListener(m *Messaging) {
	checkOthers := m.Findings
	m.Findings = func(ctx context.Context) []health.Fault {
		summary, _ := m.cfg.Approvals.Read(ctx) // another check reports the KMS
		if _, consented := summary.Consents[keyring.Mail]; !consented {
			return checkOthers(ctx)
		}
		return append(checkOthers(ctx), health.Fault{
			Kind: health.ServiceMissing, Subject: string(keyring.Mail), Grace: health.StartupGrace,
			Found:  "the organization has consented to this service, but it is not running",
			Remedy: "set messaging.inbound_smtp_listen or messaging.inbound_lmtp_listen, or run `sotto kms consent mail off`",
		})
	}
}
