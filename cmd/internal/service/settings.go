package service

import (
	"github.com/sotto-edge/sotto/feature/messaging/content/assistant"
	"github.com/sotto-edge/sotto/feature/messaging/content/calendarsync"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp"
	"github.com/sotto-edge/sotto/feature/recording/captioner"
	"github.com/sotto-edge/sotto/kms/access"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

// ListSchemas returns the settings that the KMS stores for services.
func ListSchemas() []servicesettings.Schema {
	return []servicesettings.Schema{
		calendarsync.Schema,
		xmpp.Schema,
		assistant.Schema,
		access.MailSchema,
		captioner.Schema,
	}
}
