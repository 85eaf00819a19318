package main

import (
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/feature/messaging/content/preview"
)

type contentConfine struct {
	Command []string `arg:"" help:"Path of the converter, and its arguments."`
}

// Run returns only if the converter cannot be started.
func (c contentConfine) Run(env environment) error {
	fmt.Fprintln(env.Err, "sotto:", preview.Confine(c.Command))
	return cli.Failed{Code: preview.ExitNotConfined}
}
