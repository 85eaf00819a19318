package main

import (
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/assistant"
	"github.com/sotto-edge/sotto/feature/messaging/content/calendarsync"
	"github.com/sotto-edge/sotto/feature/messaging/content/dlp"
	"github.com/sotto-edge/sotto/feature/messaging/content/gateway"
	"github.com/sotto-edge/sotto/feature/messaging/content/officer"
	"github.com/sotto-edge/sotto/feature/messaging/content/preview"
	"github.com/sotto-edge/sotto/feature/messaging/content/search"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp"
)

// listContentServices returns the plaintext services that a content process can host.
func listContentServices(api gateway.Config) []content.Definition {
	return []content.Definition{
		search.Definition,
		officer.Discovery,
		officer.Archive,
		dlp.Definition,
		xmpp.Definition,
		calendarsync.Definition,
		assistant.Definition,
		preview.Definition,
		gateway.NewDefinition(api),
	}
}
