package kmsctl

import "github.com/sotto-edge/sotto/kms/servicesettings"

type kmsSettings struct {
	List    kmsSettingsList    `cmd:"" default:"withargs" help:"Show the approved and the requested settings of each service, without secrets."`
	Set     kmsSettingsSet     `cmd:"" help:"Change settings of a service. A second officer approves the change, or runs the same command."`
	Approve kmsSettingsApprove `cmd:"" help:"Approve a requested change."`
	Remove  kmsSettingsRemove  `cmd:"" help:"Remove all settings of a service, or reject a request. Requires no officer."`
}

type (
	kmsSettingsList struct{ Flags }
	serviceArg      struct {
		Flags
		Service string `arg:"" help:"Name of the service, such as assistant."`
	}
	kmsSettingsSet struct {
		serviceArg
		Settings []string `arg:"" sep:"none" help:"NAME=VALUE, NAME=@FILE for secrets and certificates, or NAME= for the default."`
	}
	kmsSettingsApprove struct {
		serviceArg
		ID string `arg:"" help:"ID of the request."`
	}
	kmsSettingsRemove struct {
		serviceArg
		ID string `arg:"" optional:"" help:"ID of the request to reject."`
	}
)

// Run lists the settings.
func (c kmsSettingsList) Run(env Environment) error {
	var states []servicesettings.State
	err := c.Call(env, servicesettings.ListCommand, empty{}, &states)
	for _, state := range states {
		state.Print(env.Stdout)
	}
	return err
}

// Run requests or approves a change.
func (c kmsSettingsSet) Run(env Environment) error {
	values, err := servicesettings.ParseArguments(c.Settings)
	if err != nil {
		return err
	}
	return c.changeSettings(env, servicesettings.SetCommand, servicesettings.Change{Service: c.Service, Values: values})
}

// Run approves a change.
func (c kmsSettingsApprove) Run(env Environment) error {
	return c.changeSettings(env, servicesettings.ApproveCommand, servicesettings.Selection{Service: c.Service, ID: c.ID})
}

// Run removes the settings or the request.
func (c kmsSettingsRemove) Run(env Environment) error {
	return c.changeSettings(env, servicesettings.RemoveCommand, servicesettings.Selection{Service: c.Service, ID: c.ID})
}

func (c serviceArg) changeSettings(env Environment, command string, in any) (err error) {
	var state servicesettings.State
	if err = c.Call(env, command, in, &state); err == nil {
		state.Print(env.Stdout)
	}
	return err
}
