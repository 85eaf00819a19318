package features

import (
	"fmt"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/sip/attach"
	"github.com/sotto-edge/sotto/feature/sip/dialin"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// openPhones opens the link to SIP gateways.
func (a *installation) openPhones() {
	phones := dialin.Config{
		Seed: a.Seed, Meetings: a.Meetings.Service, Rooms: a.Rooms, Tokens: a.Tokens, Accounts: a.Accounts,
		Routing: a.Routing, Cluster: a.Cluster, HasChild: a.Settings.SIP.Enabled,
		Activity: a.Events.Activity, Usage: a.Events.Usage, SendWebhook: a.Events.SendWebhook, Log: a.Log, Metrics: a.Metrics,
		Dependencies: a.Dependencies,
	}
	if a.identity != nil {
		phones.Users = a.identity.Follower.Statuses()
	}
	a.phones = dialin.Open(phones)
	a.AddRetentionCounter("sip.cdr_keep_days", a.phones.CountCDRs)
	a.Add(a.phones.Parts)
}

// attachSIPGateway supplies the child gateway, if there is one, with its settings and certificates.
func attachSIPGateway(a *installation) (err error) {
	cfg := attach.Config{Dir: datadir.SIP(a.DataDir), Settings: a.Settings.SIP, ServerAddr: a.HTTPS.FindDialAddr(), HTTPS: a.HTTPS.Certificate, SIP: a.HTTPS.Certificate}
	if !cfg.Settings.Enabled {
		return nil
	}
	cfg.Settings.ServerURL, cfg.Settings.ServerToken = a.HTTPS.URL, a.phones.Token
	cfg.PublicAddresses, cfg.Site = a.Settings.Media.PublicAddresses, attach.DescribeSite(a.Settings.Cluster)
	if cfg.Settings.CertFile != "" {
		files := tlscert.Files{Cert: cfg.Settings.CertFile, Key: cfg.Settings.KeyFile}
		if cfg.SIP, err = tlscert.New(tlscert.Config{Files: files}, a.Log.With("for", "sip")); err != nil {
			return fmt.Errorf("sip.cert_file: %w", err)
		}
		a.Group.Go("sip certificate", cfg.SIP.Watch)
	}
	a.sipParent = attach.NewParent(cfg)
	a.Services.Attach("sip", a.sipParent.Run)
	return nil
}

// AnnounceRestart implements appliance.Features.
func (a *installation) AnnounceRestart() error { return a.sipParent.AnnounceRestart() }
