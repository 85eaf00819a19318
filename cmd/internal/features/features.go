// Package features plugs the features of `sotto serve` into the core of package features: accounts, the
// KMS, messaging, telephones, recording, streaming, captions and backups. Pass [All] to the appliance.
package features

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/feature/meetings"
	"github.com/sotto-edge/sotto/feature/messaging"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/operations/servicechecks"
	"github.com/sotto-edge/sotto/feature/recording"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/feature/sip/attach"
	"github.com/sotto-edge/sotto/feature/sip/dialin"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/relay"
)

// All implements appliance.Plugins with every feature.
type All struct{}

// ListDomains implements appliance.Plugins.
func (All) ListDomains() []*store.Domain { return service.ListFeatureDomains() }

// Attach implements appliance.Plugins.
func (All) Attach(core *appliance.Appliance) appliance.Features {
	a := &installation{Appliance: core, approvals: approvals.NewReader(locateKMSAccounts(core.Settings.KMS, core.DataDir))}
	a.Closers.AddFunc(a.approvals.Close)
	return a
}

// installation is an appliance with its features.
type installation struct {
	*appliance.Appliance

	role        enrollment.Role    // for the child services
	identity    *identitylink.Link // nil: no identity service
	kms         *relay.Relay       // nil: no KMS
	kmsAdmin    http.Handler       // nil: no local KMS
	approvals   *approvals.Reader
	isRemoteKMS func(domain, token string) bool // nil if no KMS may dial in

	phones    *dialin.Phones
	sipParent *attach.Parent       // nil without a child gateway
	messaging *messaging.Messaging // nil without messaging
	recorded  *recording.LocalNode
	renderer  library.Renderer // nil without a recording connector
	library   *library.Library
}

// RepairRestored implements appliance.Features. Clients may have seen versions and keys of spaces that are
// newer than the backup.
func (a *installation) RepairRestored(tx *store.Tx) error { return spaces.SkipLostChanges(tx) }

// ConfigureMeetings implements appliance.Features.
func (a *installation) ConfigureMeetings(cfg *meetings.Config) (err error) {
	a.recorded = &recording.LocalNode{KMS: a.kms, KMSDomain: a.Settings.KMS.Domain, Recordings: datadir.Recordings(a.DataDir, a.Settings.Recording.Directory)}
	cfg.Connector, err = openRecordingConnector(a, a.recorded)
	return err
}

// Open implements appliance.Features.
func (a *installation) Open(context.Context) error {
	a.recorded.SFU = a.Meetings.Node
	a.openPhones()
	if err := a.openMessaging(); err != nil {
		return err
	}
	a.openCalendars()
	return nil
}

// ExtendAPI implements appliance.Features.
func (a *installation) ExtendAPI(api *appliance.API) error {
	if err := a.openLibrary(); err != nil {
		return err
	}
	streams, captions := a.openLiveStreams(), a.openCaptions()
	checks := serviceChecks{a.Settings, a.Health, a.approvals}
	checks.watchConnectors(a.Services.Descriptors(), a.phones, streams.Hub, captions)
	checks.watchRemoteServices(a.kms, a.identity)
	if a.kms != nil {
		a.Rewinds.AddSource("kms", a.approvals.ReadRewinds)
		a.Dependencies.AddSource(a.approvals.ReadDependencies)
		a.Health.AddCheck(health.Interval, servicechecks.NewKitSealCheck(a.DataDir, a.Services.Descriptors().Runs("kms") && !a.Settings.KMS.Sealed, a.approvals))
		a.Health.AddCheck(health.Interval, servicechecks.NewArchivingCheck("audit archives", a.approvals))
	}

	api.RecordingLibrary, api.SumVideos, api.LiveStreams, api.Sources.CaptionsToken = a.library, catalog.SumVideos, streams, captions.Token
	api.LimitedStores = a.listLimitedStores()
	if a.identity != nil {
		a.AddRetentionCounter("identity.audit_keep_days", a.identity.CountAuditRecords)
	}
	api.SIP, api.Keys, api.ListFeatures = a.phones.Admin, a.kmsAdmin, a.listFeatures
	api.Backups = service.DescribeNode(a.Settings, a.Options.ConfigFile, a.DataDir, a.Options.Version)
	if a.messaging != nil {
		api.Messaging = a.messaging.Admin
	}
	if a.identity != nil {
		api.Identity, api.Sources.Transfers = a.identity.Admin, leaverTransfers{a.Accounts, a.Meetings.Service, a.Meetings.Schedule, a.library}
	}
	return nil
}

func (a *installation) listFeatures() (features []string) {
	children := a.Services.Descriptors()
	for feature, enabled := range map[string]bool{
		"accounts": a.identity != nil, "kms": a.kms != nil, "messaging": a.messaging != nil, "recording": a.Settings.Recording.Enabled,
		"backups": len(a.Settings.Backup.To) > 0, "sip": a.Settings.SIP.Enabled || a.phones.HasGateway(),
		"content":   a.messaging != nil && (children.Runs("content") || a.Settings.Messaging.ContentTokenFile != "" || a.Cluster != nil && a.messaging.UsesContentServices()),
		"inbound":   children.Runs("inbound") || a.Settings.Messaging.InboundTokenFile != "",
		"streaming": children.Runs("streaming"), "captions": children.Runs("captions"),
	} {
		if enabled {
			features = append(features, feature)
		}
	}
	return features
}
