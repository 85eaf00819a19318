//go:build !linux

package capacity

import (
	"context"
	"errors"
)

func measure(context.Context, *Command, func(string, ...any)) (*result, error) {
	return nil, errors.New("capacity is measured on Linux only")
}

func enterNamespace() (done bool, err error) { return false, nil }
