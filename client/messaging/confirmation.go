package messaging

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// ConfirmSignIn confirms a sign-in whose calls fail with [kms.ErrUnconfirmed], given the result of its
// [kms.Client.ConfirmationCode]. cfg.Key must be that of another device of the account, which is signed
// in or was until the reset. cfg.SignIn is not called.
func ConfirmSignIn(ctx context.Context, cfg Config, code string) error {
	if cfg.Key == nil {
		return errors.New("messaging: Config.Key is required")
	}
	input, err := json.Marshal(confirmation.Request{Code: code})
	if err != nil {
		return err
	}
	c, err := connectIdentity(ctx, &cfg)
	if err != nil {
		return err
	}
	defer func() { _ = c.channel.Close() }()
	token, email, err := c.identity.ConfirmationToken(ctx)
	if err != nil {
		return err
	}
	keys, err := newKMSClient(ctx, cfg, c.identity, email, kms.Config{Client: confirmation.Scope, Token: func(context.Context) (string, error) { return token, nil }})
	if err != nil {
		return err
	}
	_, err = keys.RunCommand(ctx, kmswire.Command{Name: confirmation.CommandConfirmOwn, Token: kmswire.NewBearer(confirmation.NoBearer), Input: string(input)})
	return errors.Join(err, keys.Close())
}
