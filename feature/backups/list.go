package backups

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// ListBackups returns the scheduled backups of a service in a destination, newest first.
func (n Node) ListBackups(ctx context.Context, to, service string) (names []backup.Name, err error) {
	if err := probeDestination(to, mount.ShortWait); err != nil {
		return nil, err
	}
	dir := service
	for _, t := range n.ListTargets() {
		if t.Name == service {
			dir = t.locateBackups(readNodeName(n.Core.Dir))
		}
	}
	credentials, err := ScheduleOf(n.Config.Backup).readCredentials()
	if err != nil {
		return nil, err
	}
	place, err := openDestination(to, dir, credentials)
	if err != nil {
		return nil, err
	}
	return listNames(ctx, destination.WithDeadlines(place, destination.DefaultTimeout), service)
}

// listNames returns the backups of a service, newest first.
func listNames(ctx context.Context, place destination.Place, service string) (names []backup.Name, err error) {
	files, err := place.List(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	slices.Sort(files) // names sort by time
	for _, file := range slices.Backward(files) {
		if n, ok := backup.ParseName(file); ok && n.Of == service && n.String() == file {
			names = append(names, n)
		}
	}
	return names, nil
}

// HoldsForeignBackups reports whether the appliance's oldest backup in a destination is encrypted to
// other keys than this private one.
func HoldsForeignBackups(ctx context.Context, cfg config.Backup, to string, key age.Identity) (bool, error) {
	credentials, err := ScheduleOf(cfg).readCredentials()
	if err != nil {
		return false, err
	}
	place, err := openDestination(to, supervisor.Core, credentials)
	if err != nil {
		return false, err
	}
	names, err := listNames(ctx, place, supervisor.Core)
	if len(names) == 0 {
		return false, err
	}
	file, err := place.Get(ctx, names[len(names)-1].String())
	if err != nil {
		return false, err
	}
	defer file.Close()
	_, err = age.Decrypt(file, key)
	if _, foreign := errors.AsType[*age.NoIdentityMatchError](err); foreign {
		return true, nil
	}
	return false, err
}
