package features

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// newServices returns the set of the appliance's services, which Start starts.
func newServices(a *installation) *supervisor.Set {
	return supervisor.NewSet(supervisor.Config{
		Descriptors: service.Describe(a.Settings, a.DataDir), DataDir: a.DataDir, Terminal: a.Options.Stdout, Log: a.Log, Metrics: a.Metrics,
		CurrentEnv: func() []string { return pgconfig.GetAcceptedFence().FormatEnv() },
		Configure: func(d *supervisor.Descriptor) error {
			d.Env = append(d.Env, service.RoleVariable+"="+string(a.role))
			if trial.IsCopy(a.DataDir) {
				credentials, err := listCredentialVariables(context.Background(), d.Dirs[0])
				if err != nil {
					return err
				}
				d.Env = append(d.Env, credentials...)
			}
			return backups.ScheduleOf(a.Settings.Backup).ConfigureService(d, a.DataDir, a.Log)
		},
	})
}

// listCredentialVariables returns the environment in which root passes a child process its
// credentials. dir is the service's directory.
func listCredentialVariables(ctx context.Context, dir string) (variables []string, _ error) {
	for _, credential := range []systemd.Credential{secretfile.LocateCredential(dir), sealkey.LocateCredential(datadir.KMSSealKey(dir))} {
		if !credential.IsInstalled() {
			continue
		}
		secret, err := credential.Decrypt(ctx)
		if err != nil {
			return nil, fmt.Errorf("decrypt %s, which only root on this machine can: %w", credential.File, err)
		}
		variables = append(variables, credential.FormatVariable(secret))
		clear(secret)
	}
	return variables, nil
}

// Start implements appliance.Features.
func (a *installation) Start() error {
	if err := a.startServicesAndBackups(); err != nil {
		return err
	}
	if a.identity != nil {
		a.identity.Child = a.Services.Child("identity")
		a.Group.Go("identity", a.identity.Follower.Run)
		a.followSite()
		holds := identitylink.Holds{View: a.Database.View, IsHeld: retention.IsUserHeld}
		a.Group.Go("hold checks", func(ctx context.Context) error { return a.identity.AnswerHoldChecks(ctx, holds) })
		a.Group.Go("minimum encryption", func(ctx context.Context) error { return a.identity.Accounts.EnforceMinimums(ctx, a.Meetings.Service) })
	}
	return nil
}

// followSite lets a node with a region admit users while it is cut off.
func (a *installation) followSite() {
	if a.Routing == nil || a.Settings.Cluster.Region == "" {
		return
	}
	a.Group.Go("site link", func(ctx context.Context) error { return a.identity.WatchSiteLink(ctx, a.Peers, a.Routing.IsCutOff) })
	if devices := a.identity.Follower.ListedDevices(); a.Copies != nil {
		devices.Load(a.Copies)
		a.Group.Go("device list", devices.Run)
	}
}

func (a *installation) startServicesAndBackups() error {
	startBackups := a.PrepareBackups(service.DescribeNode(a.Settings, a.Options.ConfigFile, a.DataDir, a.Options.Version))
	if err := a.announceToUnits(); err != nil {
		return err
	}
	if err := attachSIPGateway(a); err != nil {
		return err
	}
	if a.identity != nil {
		a.Services.Require("identity", a.identity.CheckSigningKeys)
	}
	if err := a.Services.Start(a.Exclusive); err != nil {
		return err
	}
	return startBackups()
}
