package kmsctl

import "fmt"

type kmsSetupCode struct{ Flags }

// Run prints a new code, which replaces the previous one.
func (c kmsSetupCode) Run(env Environment) error {
	var out struct{ Code string }
	if err := c.Call(env, "setup-code", empty{}, &out); err != nil {
		return err
	}
	_, err := fmt.Fprintln(env.Stdout, out.Code)
	return err
}
