//go:build !linux

package joins

import (
	"context"
	"errors"
)

func measure(context.Context, *Command, func(string, ...any)) (*result, error) {
	return nil, errors.New("signaling is measured on Linux only")
}
