package commands

import (
	"cmp"
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

// maxItems bounds each list of an output, so that it fits into one response.
const maxItems = 200

type none struct{}

type resourceInput struct {
	Resource wire.URI `json:"resource"`
}

type pageInput struct {
	After string `json:"after"`
	Limit int    `json:"limit"`
}

type state struct {
	keyring.State
	Types    []keyring.Service `json:"types"`
	Officers []keyring.Officer `json:"officers"`
	Services []keyring.Account `json:"services"`

	Candidates []servicekey.Key `json:"candidates"`

	AcceptsSetupCode bool              `json:"acceptsSetupCode,omitempty"`
	ChosenServices   []keyring.Service `json:"chosenServices,omitempty"`
}

func getState(ctx context.Context, c call, _ none) (s state, err error) {
	if s.State, err = c.Keyring.State(ctx); err != nil {
		return s, err
	}
	s.Types, s.Deletions = keyring.Services(), s.Deletions[:min(len(s.Deletions), maxItems)]
	if s.Officers, err = c.Keyring.Officers(ctx); err != nil {
		return s, err
	}
	if s.Candidates, err = c.Candidates.List(ctx); err != nil {
		return s, err
	}
	if s.AcceptsSetupCode, err = c.SetupCode.IsPending(ctx); err != nil {
		return s, err
	}
	if s.ChosenServices, err = listChosenServices(ctx, c); err != nil {
		return s, err
	}
	s.Services, err = c.Keyring.Accounts(ctx)
	return s, err
}

func checkLimit(limit int) (int, error) {
	if limit < 0 || limit > maxItems {
		return 0, refuse(wire.StatusBadRequest, "bad_request", "limit: want 1 to 200")
	}
	return cmp.Or(limit, 50), nil
}

func listResources(ctx context.Context, c call, in pageInput) (out ops.Resources, err error) {
	if _, ok := wire.ParseID(in.After); !ok && in.After != "" {
		return out, refuse(wire.StatusBadRequest, "bad_request", "after: want the UUID of a resource")
	}
	if in.Limit, err = checkLimit(in.Limit); err == nil {
		out.Resources, err = c.Keyring.Resources(ctx, c.actor, in.After, in.Limit)
	}
	return out, err
}

func getResource(ctx context.Context, c call, in resourceInput) (keyring.Metadata, error) {
	m, err := c.Keyring.Metadata(ctx, c.actor, in.Resource)
	if errors.Is(err, keyring.ErrNobody) {
		return m, refuse(wire.StatusBadRequest, "not_found", "no such resource")
	}
	m.Keys = m.Keys[:min(len(m.Keys), maxItems)]
	return m, err
}

func rotateKEK(_ context.Context, c call, _ none) (ops.Rotated, error) {
	result, err := c.Keyring.RotateKEK(c.Lifetime, c.actor)
	return ops.Rotated{Wrapped: result.Keys, Damaged: result.Damaged}, err
}

func rotateResource(ctx context.Context, c call, in resourceInput) (ops.Rotated, error) {
	current, err := c.Keyring.RotateResource(ctx, c.actor, in.Resource)
	return ops.Rotated{Current: current}, err
}
