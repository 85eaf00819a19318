//go:build !linux

package calls

import (
	"context"
	"errors"
)

func measure(context.Context, *Command, func(string)) (*result, error) {
	return nil, errors.New("sip is measured on Linux only")
}
