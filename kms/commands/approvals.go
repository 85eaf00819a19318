package commands

import (
	"context"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
)

type typeInput struct {
	Type keyring.Service `json:"type"`
}

type nameInput struct {
	Name string `json:"name"`
}

type serviceInput struct {
	Name string `json:"name"`
	Key  []byte `json:"key"`
}

func giveConsent(ctx context.Context, c call, in typeInput) (ops.Consent, error) {
	allowed, err := c.Keyring.GiveConsent(ctx, c.actor, in.Type)
	return ops.Consent{Type: in.Type, Allowed: allowed}, err
}

func withdrawConsent(ctx context.Context, c call, in typeInput) (none, error) {
	return none{}, c.Keyring.TakeConsent(ctx, c.actor, in.Type)
}

func approveService(ctx context.Context, c call, in serviceInput) (none, error) {
	return none{}, c.Keyring.AgreeAccount(ctx, c.actor, in.Name, in.Key)
}

func removeService(ctx context.Context, c call, in nameInput) (none, error) {
	err := c.Keyring.RemoveAccount(ctx, c.actor, in.Name)
	if err == nil {
		c.ServiceRemoved(in.Name)
	}
	return none{}, err
}

func listSignIns(ctx context.Context, c call, _ none) ([]ops.WaitingSignIn, error) {
	return c.SignIns.ListWaiting(ctx)
}

func confirmSignIn(ctx context.Context, c call, in ops.Confirmation) (ops.ConfirmationResult, error) {
	return c.SignIns.Confirm(ctx, c.actor, in)
}

func addOfficer(ctx context.Context, c call, in nameInput) (ops.Named, error) {
	return issueCredential(ctx, c, in, c.Keyring.AddOfficer)
}

func requireTwoOfficers(ctx context.Context, c call, in nameInput) (ops.Named, error) {
	return issueCredential(ctx, c, in, keyring.Quorum{Keyring: c.Keyring}.RequireTwoOfficers)
}

func issueCredential(ctx context.Context, c call, in nameInput, appoint func(ctx context.Context, by, name, credential string) error) (ops.Named, error) {
	if in.Name == ops.Operator { // reserved in the audit log
		return ops.Named{}, keyring.ErrName
	}
	officer := ops.Named{Name: in.Name, Credential: "ko_" + id.Secret()}
	return officer, appoint(ctx, c.actor, officer.Name, officer.Credential)
}

func removeOfficer(ctx context.Context, c call, in nameInput) (none, error) {
	return none{}, c.Keyring.RemoveOfficer(ctx, c.actor, in.Name)
}

func requestDeletion(ctx context.Context, c call, in ops.Deletion) (none, error) {
	return none{}, c.Keyring.AskDeletion(ctx, c.actor, in.Resource, in.Days)
}

func approveDeletion(ctx context.Context, c call, in resourceInput) (keyring.Deletion, error) {
	return c.Keyring.AgreeDeletion(ctx, c.actor, in.Resource)
}

func cancelDeletion(ctx context.Context, c call, in resourceInput) (none, error) {
	return none{}, c.Keyring.CancelDeletion(ctx, c.actor, in.Resource)
}
