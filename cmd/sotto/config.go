package main

import (
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/config"
)

type configCommand struct {
	Print  configPrint  `cmd:"" default:"1" help:"Print the annotated configuration with its defaults."`
	Check  configCheck  `cmd:"" help:"Validate a configuration file and report errors with line numbers."`
	Import configImport `cmd:"" help:"Convert coturn's turnserver.conf, and list the options that cannot be carried over."`
}

type configPrint struct{}

// Run prints the default configuration.
func (configPrint) Run(env environment) error {
	fmt.Fprint(env.out, config.Document(config.Default()))
	return nil
}

type configCheck struct {
	File string `arg:"" help:"Configuration file."`
}

// Run validates the file.
func (c configCheck) Run(env environment) error {
	cfg, err := config.LoadFile(c.File)
	var invalid *config.Invalid
	if errors.As(err, &invalid) {
		fmt.Fprintln(env.err, err)
		return failed{1}
	}
	if err != nil {
		return err
	}
	for _, w := range cfg.TURN.Warnings() {
		fmt.Fprintf(env.err, "%s: warning: %s: %s\n", c.File, w.Key, w.What)
	}
	fmt.Fprintf(env.out, "%s is valid\n", c.File)
	return nil
}
