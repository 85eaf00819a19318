package main

import (
	"encoding/json"
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/doctor"
)

type doctorCommand struct {
	location
	JSON bool `help:"Print the results as a JSON array."`
}

// Run prints the results. It fails if the appliance cannot run.
func (c doctorCommand) Run(env environment) error {
	cfg, dir, err := c.load(env)
	if err != nil {
		return err
	}
	lines := appliance.Examine(cfg, dir, describeBuild())
	if c.JSON {
		if err := printJSON(env, lines); err != nil {
			return err
		}
	} else {
		fmt.Fprint(env.out, doctor.Print(lines))
	}
	if doctor.Worst(lines) == doctor.Fail {
		return failed{1}
	}
	return nil
}

func printJSON(env environment, v any) error {
	e := json.NewEncoder(env.out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
