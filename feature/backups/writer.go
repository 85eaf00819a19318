package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// writer is the access of an appliance, or of a standalone service, to one destination.
type writer struct {
	marker
	credentials string
	node        string
	recordings  string   // directory; empty for a standalone service
	id          string   // names the temporary files; no backup has it, so a restored copy gets another
	places      sync.Map // destination.Place by subdirectory, so that the operations in each take turns
}

func (s Schedule) openWriter(to string, owner Target, node string) (d *writer, err error) {
	d = &writer{marker: marker{to: to, service: owner.Name, stateDir: datadir.BackupState(owner.Dir)}, node: node}
	if d.credentials, err = s.readCredentials(); err != nil {
		return nil, err
	}
	file := filepath.Join(d.stateDir, "writer-id")
	stored, _ := os.ReadFile(file)
	if d.id = string(stored); d.id == "" {
		d.id = id.Secret()
		_ = errors.Join(os.MkdirAll(d.stateDir, 0o700), atomicfile.Put(file, []byte(d.id), 0o600)) // a full disk must not stop the process
	}
	unchecked, err := d.openUnchecked(owner.Name, ".marker-")
	d.place = destination.WithDeadlines(unchecked, destination.DefaultTimeout)
	return d, err
}

func (d *writer) openUnchecked(dir, uploadPrefix string) (destination.Place, error) {
	if isBucket(d.to) {
		return openDestination(d.to, dir, d.credentials)
	}
	return directory{place.Folder{In: d.to, Name: dir}, uploadPrefix + d.id}, nil
}

// open returns a subdirectory, which can be changed only while the destination has its marker.
func (d *writer) open(dir string) (destination.Place, error) {
	opened, ok := d.places.Load(dir)
	if !ok {
		unchecked, err := d.openUnchecked(dir, ".upload-")
		if err != nil {
			return nil, err
		}
		opened, _ = d.places.LoadOrStore(dir, destination.WithDeadlines(markedPlace{unchecked, &d.marker, d.recordings}, destination.DefaultTimeout))
	}
	return opened.(destination.Place), nil
}

type markedPlace struct {
	destination.Place
	marker     *marker
	recordings string
}

// Put implements destination.Place.
func (p markedPlace) Put(ctx context.Context, name string, from *os.File) error {
	if err := p.marker.require(ctx); err != nil {
		return err
	}
	if err := p.checkDataDisk(from); err != nil {
		return err
	}
	return p.Place.Put(ctx, name, from)
}

// checkDataDisk keeps a destination on the disk of the data or of the recordings from filling it.
func (p markedPlace) checkDataDisk(from *os.File) error {
	to := p.marker.to
	info, err := from.Stat()
	if err != nil || isBucket(to) || !mount.IsSameDevice(to, p.marker.stateDir) && !mount.IsSameDevice(to, p.recordings) {
		return err
	}
	reserve := destination.ComputeReserve(to)
	if free, ok := atomicfile.Free(to); ok && free < info.Size()+reserve {
		return fmt.Errorf("%w: %s is on the disk of the data, where backups leave %d MiB free", destination.ErrFull, to, reserve>>20)
	}
	return nil
}

// Remove implements destination.Place.
func (p markedPlace) Remove(ctx context.Context, name string) error {
	if err := p.marker.require(ctx); err != nil {
		return err
	}
	return p.Place.Remove(ctx, name)
}

// putStream uploads through a temporary file in the spool directory.
func putStream(ctx context.Context, to destination.Place, spool, name string, content io.Reader) error {
	return (&mirror{place: to, spool: spool}).upload(ctx, name, func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	})
}
