//go:build !linux

package faults

import (
	"context"
	"errors"
)

func enterNamespace(*Command) (bool, error) { return false, nil }

func measure(context.Context, *Command, func(string, ...any)) (*result, error) {
	return nil, errors.New("failover is measured on Linux only")
}
