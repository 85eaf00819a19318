package service

import (
	"cmp"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/adminaccess"
	"github.com/sotto-edge/sotto/internal/control/outbox"
	"github.com/sotto-edge/sotto/internal/control/usage"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/access"
	"github.com/sotto-edge/sotto/internal/feature/cluster/dbwitness"
	"github.com/sotto-edge/sotto/internal/feature/cluster/directory"
	"github.com/sotto-edge/sotto/internal/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/internal/feature/messaging/calls"
	"github.com/sotto-edge/sotto/internal/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/internal/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/internal/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/feature/messaging/federation"
	"github.com/sotto-edge/sotto/internal/feature/messaging/files"
	"github.com/sotto-edge/sotto/internal/feature/messaging/index"
	"github.com/sotto-edge/sotto/internal/feature/messaging/phonecalls"
	"github.com/sotto-edge/sotto/internal/feature/messaging/push"
	"github.com/sotto-edge/sotto/internal/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/feature/messaging/settings"
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/feature/messaging/webhooks"
	"github.com/sotto-edge/sotto/internal/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/internal/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/feature/operations/history"
	"github.com/sotto-edge/sotto/internal/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/sharedstate"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/signaling"
)

// CoreStore describes the core's database: the configured one, or SQLite in the data directory.
func CoreStore(data string, cfg config.Config) store.Config {
	return store.Config{
		Database: cmp.Or(cfg.Store.Database, datadir.CoreDatabase(data)),
		Domains: []*store.Domain{
			signaling.Domain, activity.Domain, history.Domain, directory.Domain, sharedstate.Domain, spaces.Domain, files.Domain, settings.Domain, retention.Domain, contacts.Domain, outbox.Domain,
			contentlink.Domain, federation.Domain, index.Domain, push.Domain, compliance.Domain, webhooks.Domain, status.Domain, calendar.Domain, xmpplink.Domain,
			adminaccess.Domain, usage.Domain, catalog.Domain, access.Domain, dbwitness.Domain, calls.Domain, phonecalls.Domain, whiteboards.Domain,
		},
	}
}
