package appliance

import (
	"context"
	"strings"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/meetings"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/feature/operations/insight"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Plugins is what a program adds to the core. [NoPlugins] adds nothing.
type Plugins interface {
	// ListDomains returns the schemas that the features have in the appliance's database.
	ListDomains() []*store.Domain
	// Attach returns the features of an appliance that is about to open. A restart within one process has
	// another appliance.
	Attach(*Appliance) Features
	// Examine completes an examination, and passes it to operations.Examine.
	Examine(cfg config.Config, dir string, e operations.Examination) []doctor.Line
	// ListTests returns the features' part of `config check`. dir is empty if it is not known.
	ListTests(ctx context.Context, cfg config.Config, dir string) []preflight.Test
}

// Features opens the features of one appliance, which calls the methods in this order. They hand their
// routes, tasks and shutdown steps to [Host.Add]. A witness-only node calls none.
type Features interface {
	// RepairRestored runs at the first start after a restore of the database, and whenever it has gone back in time.
	RepairRestored(*store.Tx) error
	// OpenLinks connects to the services, before the core checks any credential.
	OpenLinks() error
	// ConfigureMeetings completes the configuration of the meetings before they open.
	ConfigureMeetings(*meetings.Config) error
	// Open opens the features that build on the meetings.
	Open(context.Context) error
	// ExtendAPI adds the remaining routes, and the features' parts of the admin API.
	ExtendAPI(*API) error
	// Start starts the services and the backups.
	Start() error
	// AnnounceRestart tells the services that an in-place upgrade is about to restart them.
	AnnounceRestart() error
}

// API has the sources of the admin API.
type API struct {
	admin.Config
	// SumVideos returns the size of the videos that Config.RecordingLibrary does not list.
	SumVideos func(*store.Tx) (int64, error)
	Backups   operations.BackupCatalog
	// LimitedStores are the stores that refuse writes at a limit.
	LimitedStores []insight.LimitedStore
	// ListFeatures returns the features in use, without those of the core.
	ListFeatures func() []string
}

// NoPlugins leaves the core as it is, and backs it up.
type NoPlugins struct{}

// ListDomains implements Plugins.
func (NoPlugins) ListDomains() []*store.Domain { return nil }

// Attach implements Plugins.
func (NoPlugins) Attach(a *Appliance) Features { return noFeatures{a} }

// Examine implements Plugins.
func (NoPlugins) Examine(cfg config.Config, dir string, e operations.Examination) []doctor.Line {
	return operations.Examine(cfg, dir, e)
}

// ListTests implements Plugins. It checks the credentials of backups.
func (NoPlugins) ListTests(_ context.Context, cfg config.Config, _ string) (tests []preflight.Test) {
	for _, to := range cfg.Backup.To {
		if strings.Contains(to, "://") && cfg.Backup.CredentialsFile != "" {
			tests = append(tests, preflight.Test{Keys: []string{"backup.credentials_file", "backup.to"}, Run: func() error {
				credentials, err := textfile.ReadToken(cfg.Backup.CredentialsFile)
				if err == nil {
					_, err = place.NewBucket(to, credentials, nil)
				}
				return err
			}})
		}
	}
	return tests
}

type noFeatures struct{ *Appliance }

func (noFeatures) RepairRestored(*store.Tx) error           { return nil }
func (noFeatures) OpenLinks() error                         { return nil }
func (noFeatures) ConfigureMeetings(*meetings.Config) error { return nil }
func (noFeatures) Open(context.Context) error               { return nil }
func (noFeatures) AnnounceRestart() error                   { return nil }

func (f noFeatures) ExtendAPI(api *API) error {
	api.Backups = DescribeCoreNode(f.Settings, f.Options.ConfigFile, f.DataDir, f.Options.Version)
	return nil
}

func (f noFeatures) Start() error {
	return f.PrepareBackups(DescribeCoreNode(f.Settings, f.Options.ConfigFile, f.DataDir, f.Options.Version))()
}
