package cli

import (
	"encoding/json"
	"fmt"

	"github.com/sotto-edge/sotto/control/doctor"
)

// DoctorFlags are the flags of `doctor`.
type DoctorFlags struct {
	Location
	JSON bool `help:"Print the results as a JSON array."`
}

// Report prints the results of the checks. It fails if the server cannot run.
func (c DoctorFlags) Report(env Environment, lines []doctor.Line) error {
	for i, line := range lines {
		lines[i].Found, lines[i].Do = env.Edition.RenameCommands(line.Found), env.Edition.RenameCommands(line.Do)
	}
	if c.JSON {
		if err := printJSON(env, lines); err != nil {
			return err
		}
	} else {
		fmt.Fprint(env.Out, doctor.Print(lines))
	}
	if doctor.Worst(lines) == doctor.Fail {
		return Failed{Code: 1}
	}
	return nil
}

func printJSON(env Environment, v any) error {
	e := json.NewEncoder(env.Out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
