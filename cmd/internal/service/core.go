package service

import (
	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/phonecalls"
	"github.com/sotto-edge/sotto/feature/messaging/push"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/feature/messaging/webhooks"
	"github.com/sotto-edge/sotto/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ListFeatureDomains returns the schemas that the features outside the core have in the appliance's database.
func ListFeatureDomains() []*store.Domain {
	return []*store.Domain{
		spaces.Domain, files.Domain, settings.Domain, retention.Domain, contacts.Domain, contentlink.Domain, federation.Domain,
		index.Domain, push.Domain, compliance.Domain, webhooks.Domain, status.Domain, calendar.Domain, xmpplink.Domain,
		catalog.Domain, calls.Domain, phonecalls.Domain, whiteboards.Domain,
	}
}

// CoreStore describes the appliance's database with all its schemas.
func CoreStore(data string, cfg config.Config) store.Config {
	return appliance.DescribeStore(cfg, data, ListFeatureDomains())
}
