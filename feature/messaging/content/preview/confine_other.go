//go:build !linux

package preview

import (
	"context"
	"errors"
)

func checkConfinement() error { return errors.New("preview: document previews need Linux") }

func runConfined(context.Context, string, []string) error { return checkConfinement() }

// Confine always fails on this system.
func Confine([]string) error { return checkConfinement() }
