package commands

import (
	"context"

	"github.com/sotto-edge/sotto/kms/servicesettings"
)

func listSettings(ctx context.Context, c call, _ none) ([]servicesettings.State, error) {
	return c.Settings.List(ctx)
}

func setSettings(ctx context.Context, c call, in servicesettings.Change) (servicesettings.State, error) {
	return c.Settings.Set(ctx, c.actor, in)
}

func approveSettings(ctx context.Context, c call, in servicesettings.Selection) (servicesettings.State, error) {
	return c.Settings.Approve(ctx, c.actor, in)
}

func removeSettings(ctx context.Context, c call, in servicesettings.Selection) (servicesettings.State, error) {
	return c.Settings.Remove(ctx, c.actor, in)
}
