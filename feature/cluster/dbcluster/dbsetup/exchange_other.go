//go:build !linux

package dbsetup

import "errors"

func exchangePaths(_, _ string) error { return errors.ErrUnsupported }
