//go:build !linux

package trial

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/config"
)

// Serve fails, because only Linux has network namespaces.
func Serve(context.Context, config.Server) error {
	return errors.New("a trial copy runs only on Linux")
}
