package provisioning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// maxSyncGrace makes the first failure count for a directory that is rarely synchronized.
const maxSyncGrace = 5 * time.Minute

var listAllDirectories = core.Domain.Query(`SELECT ` + directoryColumns + ` FROM id_directory`)

// listDependencies is a dependency.Source. It reads the last synchronizations from the database, so all
// instances report the same. It also tracks the directories with which this instance checks passwords.
func (s *Service) listDependencies(ctx context.Context) (statuses []dependency.Status, err error) {
	c := s.sync.core
	var all []directoryRow
	if err := c.Poll(ctx, func(tx *store.Tx) (err error) {
		all, err = store.All(tx, listAllDirectories, nil, scanDirectory)
		return err
	}); err != nil {
		return nil, err
	}
	passwordServers := map[string]dependency.Service{}
	for _, d := range all {
		service := c.DescribeDependency("directory", d.Name, d.id, d.organisation, "run `sotto ctl directories test`, and correct what it reports")
		if checksPasswords(d.LDAP) {
			server := service
			server.Probe = func(ctx context.Context) error { return s.pingDirectory(ctx, d) }
			passwordServers[d.formatRevision()] = server
		}
		if !d.Paused && (d.LDAP != nil || d.tokenEnded != "") {
			statuses = append(statuses, describeProvisioning(service, d, c.Now()))
		}
	}
	s.passwordServers.Replace(passwordServers)
	return statuses, nil
}

func describeProvisioning(service dependency.Service, d directoryRow, now time.Time) dependency.Status {
	const effect = "leavers keep their access: "
	if d.LDAP == nil {
		service.Remedy = "create a new token for the directory, and enter it at the provider"
		failure := "its SCIM token has ended (" + string(d.tokenEnded) + ")"
		if d.tokenEnded.IsLossOfIssuer() {
			return service.Describe(dependency.Outcomes{Error: "it can only disable users: " + failure}, now)
		}
		return service.Describe(dependency.Outcomes{Error: effect + failure}, now)
	}
	// No time of the first failure is stored, so the grace counts from the last success.
	o := dependency.Outcomes{FailingSince: store.Time(max(d.lastSuccess, d.created))}
	service.Grace = min(2*time.Duration(d.LDAP.IntervalSeconds)*time.Second, maxSyncGrace)
	if d.lastSuccess != 0 {
		o.LastSuccess = store.Time(d.lastSuccess)
	}
	var last wire.SyncReport
	if err := core.DecodeJSON(cmp.Or(d.lastSync, "{}"), &last); err == nil && last.Error != "" {
		o.Error, service.Remedy = effect+"synchronization failed"+describeFailedStep(last.Error), cmp.Or(last.Hint, service.Remedy)
		if last.Outcome == wire.SyncBlocked { // its error has only numbers
			o.Error = effect + "synchronization blocked: " + last.Error
		}
	}
	return service.Describe(o, now)
}

// describeFailedStep returns only the step from the text of an ldapdir.Error. The rest may name users,
// and anyone who reaches the admin port can read the findings.
func describeFailedStep(failure string) string {
	switch step, _, _ := strings.Cut(failure, ": "); step {
	case "connect", "tls", "bind", "server", "users", "groups":
		return " at the step " + step
	}
	return ""
}

// summarizePasswordFailure returns what a finding may say about a failed password check.
func summarizePasswordFailure(err error) error {
	if err == nil {
		return nil
	}
	return errors.New("a password check failed" + describeFailedStep(err.Error()))
}

// formatRevision returns a text that changes with the settings.
func (d directoryRow) formatRevision() string {
	settings, _ := core.EncodeJSON(d.DirectorySettings) // settings always marshal
	return fmt.Sprint(d.id, settings, d.secret, d.clientKey)
}

func (s *Service) pingDirectory(ctx context.Context, d directoryRow) error {
	settings, err := d.unwrapLDAP(s.sync.secrets)
	if err != nil {
		return err
	}
	return s.sync.findPool(d.id).Ping(ctx, settings)
}
