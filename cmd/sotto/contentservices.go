package main

import (
	"github.com/sotto-edge/sotto/cmd/internal/content"
	"github.com/sotto-edge/sotto/cmd/internal/content/dlp"
	"github.com/sotto-edge/sotto/cmd/internal/content/gateway"
	"github.com/sotto-edge/sotto/cmd/internal/content/officer"
	"github.com/sotto-edge/sotto/cmd/internal/content/preview"
	"github.com/sotto-edge/sotto/cmd/internal/content/search"
)

// listContentServices returns the plaintext services that a content process can host.
func listContentServices(api gateway.Config) []content.Definition {
	return []content.Definition{
		search.Definition,
		officer.Discovery,
		officer.Archive,
		dlp.Definition,
		preview.Definition,
		gateway.NewDefinition(api),
	}
}
