package backups

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/s3client"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// MeasureDestination adds up the services' directories in a destination. A share that stalls meanwhile blocks it.
func (n Node) MeasureDestination(ctx context.Context, to string) adminops.BackupDestination {
	usage, measure := adminops.BackupDestination{Destination: to}, n.measureBucket
	if !isBucket(to) {
		err := probeDestination(to, mount.ShortWait)
		if err == nil {
			err = CheckDirectory(ctx, n.Core.Dir, to) // otherwise the free space would be that of another disk
		}
		if err != nil {
			usage.Error = oneline.Format(err)
			return usage
		}
		if free, ok := atomicfile.Free(to); ok {
			usage.FreeBytes = &free
		}
		measure = measureDirectory
	}
	for _, target := range n.ListTargets() {
		if target.recordings != "" { // they are within the appliance's directory
			continue
		}
		size, err := measure(ctx, to, target.Name)
		if usage.UsedBytes += size; err != nil {
			usage.Error = oneline.Format(err)
			break
		}
	}
	return usage
}

func measureDirectory(ctx context.Context, to, dir string) (size int64, err error) {
	err = fs.WalkDir(os.DirFS(to), dir, func(_ string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		} else if err == nil && entry.Type().IsRegular() {
			if info, err := entry.Info(); err == nil { // otherwise it has just been pruned
				size += info.Size()
			}
		}
		return cmp.Or(err, ctx.Err())
	})
	return size, err
}

func (n Node) measureBucket(ctx context.Context, to, dir string) (size int64, _ error) {
	credentials, err := ScheduleOf(n.Config.Backup).readCredentials()
	if err != nil {
		return 0, err
	}
	bucket, err := s3client.Open(s3client.Config{URL: to, Credentials: credentials, MaxAttempts: 1})
	if err != nil {
		return 0, err
	}
	for object := range bucket.Client.ListObjects(ctx, bucket.Bucket, minio.ListObjectsOptions{Prefix: path.Join(bucket.Prefix, dir) + "/", Recursive: true}) {
		size, err = size+object.Size, cmp.Or(err, object.Err)
	}
	return size, cmp.Or(err, ctx.Err())
}
