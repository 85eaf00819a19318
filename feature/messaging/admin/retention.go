package admin

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// RegisterRetention adds the retention period, expiry and erasure. Legal holds are not here: the
// admin token must not reach them.
func RegisterRetention(a *API, sweeper *retention.Sweeper, eraser *retention.Eraser) {
	RegisterSettings(a, retention.Settings)
	RegisterSettings(a, retention.LimitSettings)
	Register(a, adminaccess.MessagingRead, "preview-messaging-retention", http.MethodGet, "/retention-preview", "Count the messages that new retention settings would delete",
		func(ctx context.Context, in *struct {
			InOrganization
			retention.Proposal
		},
		) (*Body[retention.Loss], error) {
			domain, err := a.ResolveOrganization(in.InOrganization)
			if err != nil {
				return nil, err
			}
			loss, err := retention.PreviewRules(ctx, a.cfg.Database, domain, in.Proposal)
			return &Body[retention.Loss]{loss}, err
		})
	Register(a, adminaccess.MessagingWrite, "expire-messages", http.MethodPost, "/expire", "Delete expired messages now instead of within the hour",
		func(ctx context.Context, _ *struct{}) (*Body[retention.Sweep], error) {
			result, err := sweeper.Sweep(ctx)
			return &Body[retention.Sweep]{result}, err
		})
	Register(a, adminaccess.MessagingWrite, "delete-space", http.MethodDelete, "/spaces/{space}", "Delete a space with its messages and files",
		func(ctx context.Context, in *InSpace) (*struct{}, error) {
			return nil, sweeper.DeleteSpace(ctx, in.Space)
		})
	Register(a, adminaccess.MessagingWrite, "erase-messaging-account", http.MethodPost, "/accounts/{account}/erase", "Delete all messages and reactions of an account",
		func(ctx context.Context, in *struct {
			Account string `path:"account" maxLength:"320" doc:"USER@DOMAIN, with the opaque user ID."`
		},
		) (*Body[retention.Erasure], error) {
			if err := a.cfg.CheckAccounts(ctx, []string{in.Account}); err != nil {
				return nil, err
			}
			result, err := eraser.Erase(ctx, in.Account)
			return &Body[retention.Erasure]{result}, err
		})
}

func attachRetention(tx *store.Tx, domain string, list []spaces.Summary) error {
	rules, err := retention.ReadRules(tx, domain)
	if err != nil {
		return err
	}
	for i, space := range list {
		period, err := rules.ReadPeriod(tx, space.ID, space.Kind)
		if err != nil {
			return err
		}
		list[i].Retention = &period
	}
	return nil
}
