package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// AdminClient calls the admin API of a running appliance.
type AdminClient interface {
	Do(method, path string, body any) ([]byte, error)
	Get(path string, out any) error
}

// RequestSet has a running appliance write a set to each destination, waits for them, and prints their
// parts. It fails unless all are complete.
func RequestSet(ctx context.Context, admin AdminClient, out io.Writer) error {
	// Backups are dated in whole seconds, so one that began earlier in this second would count as new.
	run.Sleep(ctx, time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	var request adminops.BackupRequest
	response, err := admin.Do(http.MethodPost, "/admin/v1/backups", nil)
	if err == nil {
		err = json.Unmarshal(response, &request)
	}
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if err := checkServiceDatabases(admin); err != nil {
		return fmt.Errorf("backup: the requested set will be incomplete:\n%w", err)
	}
	fmt.Fprintf(out, "requested a backup set; it begins within a minute, and waits %.0f minutes for a service that is down\n", setWait.Minutes())
	for run.Sleep(ctx, idleInterval) {
		var list adminops.BackupStatusList
		if err := admin.Get("/admin/v1/backups", &list); err != nil {
			return fmt.Errorf("backup: %w", err)
		}
		if list.Sets == nil {
			return errors.New("backup: the running appliance is too old to report sets; `sotto ctl backups` shows the result")
		}
		stalls := dropStalled(&list)
		if sets, finished := findRequestedSets(list, request.RequestedAt); finished {
			return errors.Join(printSets(sets, out), stalls)
		}
	}
	return ctx.Err()
}

// checkServiceDatabases returns the losses that keep services from writing their parts.
func checkServiceDatabases(admin AdminClient) (losses error) {
	readiness, _ := admin.Do(http.MethodGet, "/readyz", nil) // without it, the set itself shows the failure
	for _, f := range health.ParseFaults(string(readiness)) {
		if f.Kind == health.DatabaseLost && f.Subject != "database" { // the appliance's own part fails at once
			losses = errors.Join(losses, fmt.Errorf("%s: %w: %s", f.Subject, lossmarker.ErrLost, f.Found))
		}
	}
	return losses
}

// dropStalled removes the destinations that do not respond, and returns an error for each.
func dropStalled(list *adminops.BackupStatusList) (stalls error) {
	list.Backups = slices.DeleteFunc(list.Backups, func(s adminops.BackupStatus) bool {
		if s.Error != destination.ErrStalled.Error() {
			return false
		}
		stalls = errors.Join(stalls, fmt.Errorf("backup: %s: %w; %s", s.Destination, destination.ErrStalled, destination.StallRemedy))
		return true
	})
	return stalls
}

func findRequestedSets(list adminops.BackupStatusList, requested time.Time) (sets []adminops.BackupSet, finished bool) {
	for _, status := range list.Backups {
		if status.Service != supervisor.Core {
			continue
		}
		i := slices.IndexFunc(list.Sets, func(s adminops.BackupSet) bool { return s.Destination == status.Destination })
		if i < 0 || list.Sets[i].CreatedAt.Before(requested) || list.Sets[i].State == adminops.BackupRunning {
			return nil, false
		}
		if name, ok := backup.ParseName(list.Sets[i].Parts[0].File); ok && name.Made.Before(requested) {
			return nil, false // it was under way at the time of the request
		}
		sets = append(sets, list.Sets[i])
	}
	return sets, true
}

func printSets(sets []adminops.BackupSet, out io.Writer) (err error) {
	for _, set := range sets {
		fmt.Fprintf(out, "%s: the set of %s is %s\n", set.Destination, formatTime(set.CreatedAt), set.State)
		for _, part := range set.Parts {
			result := fmt.Sprintf("%s (%d bytes)", part.File, part.Bytes)
			if part.State != adminops.BackupComplete {
				result = "failed: " + cmp.Or(part.Error, "it did not begin within "+setWait.String())
				err = errors.New("backup: a set is incomplete; the failed services retry by themselves")
			}
			fmt.Fprintf(out, "  %-10s  %s\n", part.Service, result)
		}
	}
	return err
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
