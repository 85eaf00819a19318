//go:build !linux

package e2ee

import (
	"context"
	"errors"
)

func measure(context.Context, *Command, func(string, ...any)) (*result, error) {
	return nil, errors.New("bench: e2ee is measured on Linux only")
}

func measureLargeGroup(context.Context, *Command, func(string, ...any)) (*largeGroupResult, error) {
	return nil, errors.New("bench: e2ee is measured on Linux only")
}
