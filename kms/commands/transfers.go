package commands

import (
	"context"

	"github.com/sotto-edge/sotto/kms/keyring"
)

func requestTransfer(ctx context.Context, c call, in keyring.Transfer) (keyring.TransferResult, error) {
	return c.Transfers.Request(ctx, c.actor, in)
}

func approveTransfer(ctx context.Context, c call, in keyring.Transfer) (keyring.TransferResult, error) {
	return c.Transfers.Approve(ctx, c.actor, in)
}

// verifyOfficer changes nothing. With it, a client checks a credential before the first part of a transfer.
func verifyOfficer(context.Context, call, none) (none, error) { return none{}, nil }
