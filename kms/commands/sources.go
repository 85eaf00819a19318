package commands

import (
	"context"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The commands on sources.
const (
	ListSources    = "list-sources"
	RemoveSource   = "remove-source"
	DetachResource = "detach-resource"
)

// sourcesPerPage fits a response even if every character of the names is escaped.
const sourcesPerPage = 100

// SourcesQuery is the input of ListSources. Without a resource, it selects all sources.
type SourcesQuery struct {
	Resource wire.URI `json:"resource,omitzero"`
	After    string   `json:"after"`
}

// SourcesPage is the output of ListSources.
type SourcesPage struct {
	Sources []keyring.SourceEntry `json:"sources"`
	Next    string                `json:"next,omitempty"` // the After of the next page
}

// SourceRemoval is the input of RemoveSource.
type SourceRemoval struct {
	Resource wire.URI `json:"resource"`
	ID       string   `json:"id"`
}

// FetchSources returns all pages of ListSources to a client, whose function send runs a command.
func FetchSources(send func(name string, in, out any) error) (all []keyring.SourceEntry, err error) {
	for query, more := (SourcesQuery{}), true; more && err == nil; more = query.After != "" {
		var page SourcesPage
		err = send(ListSources, query, &page)
		all, query.After = append(all, page.Sources...), page.Next
	}
	return all, err
}

func listSources(ctx context.Context, c call, in SourcesQuery) (SourcesPage, error) {
	sources, err := keyring.Sources{Keyring: c.Keyring, FindEnd: c.FindSourceEnd}.InspectSources(ctx, c.actor, in.Resource, in.After, sourcesPerPage+1)
	if len(sources) > sourcesPerPage {
		return SourcesPage{sources[:sourcesPerPage], sources[sourcesPerPage-1].ID}, err
	}
	return SourcesPage{Sources: sources}, err
}

func removeSource(ctx context.Context, c call, in SourceRemoval) (none, error) {
	return none{}, keyring.Sources{Keyring: c.Keyring}.RevokeSource(ctx, c.actor, in.Resource, in.ID)
}

// Detachment is the input of DetachResource.
type Detachment struct {
	Resource wire.URI `json:"resource"`
}

func detachResource(ctx context.Context, c call, in Detachment) (none, error) {
	return none{}, keyring.Sources{Keyring: c.Keyring}.DetachResource(ctx, c.actor, in.Resource)
}
