package update

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// installer puts a version on trial, and then keeps or discards it. commit and revert may be
// repeated, and may be called by another process than stage.
type installer interface {
	// checkUsable returns the reason why this node cannot install anything.
	checkUsable() error
	// stage returns the path of the new executable.
	stage(context.Context, release.Feed) (string, error)
	commit(ctx context.Context, version string) error
	revert(context.Context) error
}

// binaryInstaller replaces an executable that this process may write. Until the commit, the new one
// is in a directory beside it.
type binaryInstaller struct {
	source release.Source
	path   string
}

func (b binaryInstaller) stagingDir() string {
	return filepath.Join(filepath.Dir(b.path), ".sotto-upgrade")
}

func (b binaryInstaller) stagedPath() string { return filepath.Join(b.stagingDir(), "sotto") }

func (b binaryInstaller) checkUsable() error {
	if os.Getenv("container") != "" { // the image sets it
		return errors.New("this node runs in a container; deploy the new image")
	}
	if b.path == "" || unix.Access(filepath.Dir(b.path), unix.W_OK) != nil {
		return fmt.Errorf("this node may not replace %s; install the new version there and run `sotto ctl node upgrade`", b.path)
	}
	return nil
}

func (b binaryInstaller) stage(ctx context.Context, feed release.Feed) (string, error) {
	archive, err := b.download(ctx, feed, release.Tarball)
	if err != nil {
		return "", err
	}
	file, err := os.Open(archive)
	if err != nil {
		return "", err
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		return "", fmt.Errorf("unpack the release: %w", err)
	}
	return b.stagedPath(), b.extractBinary(ctx, unzipped, "sotto", feed.Version)
}

func (b binaryInstaller) archivePath(kind string) string { return b.stagedPath() + "." + kind }

func (b binaryInstaller) download(ctx context.Context, feed release.Feed, kind string) (string, error) {
	dir := b.stagingDir()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755), os.Chmod(dir, 0o755)); err != nil {
		return "", err
	}
	return b.archivePath(kind), b.source.Download(ctx, feed, kind, b.archivePath(kind))
}

// extractBinary stages a file below the top directory of a tar archive, and checks that it runs.
func (b binaryInstaller) extractBinary(ctx context.Context, archive io.Reader, name, version string) error {
	files := tar.NewReader(archive)
	for {
		header, err := files.Next()
		if err != nil {
			return fmt.Errorf("find %s in the release: %w", name, err)
		}
		if _, rest, _ := strings.Cut(header.Name, "/"); rest == name && header.Size <= release.MaxFileBytes {
			break
		}
	}
	out, err := os.Create(b.stagedPath())
	if err != nil {
		return err
	}
	_, err = io.Copy(out, files)
	if err := errors.Join(err, out.Chmod(0o755), out.Sync(), out.Close(), copyCapabilities(b.path, b.stagedPath())); err != nil {
		return err
	}
	return checkVersion(ctx, b.stagedPath(), version)
}

// copyCapabilities keeps what setcap(8) has granted. Without that, the new version would inherit port
// 443 now, and fail at its next start.
func copyCapabilities(from, to string) error {
	const attribute = "security.capability"
	value := make([]byte, 64)
	if n, err := unix.Getxattr(from, attribute, value); err == nil {
		if err := unix.Setxattr(to, attribute, value[:n], 0); err != nil {
			return fmt.Errorf("copy the file capabilities of %s: %w", from, err)
		}
	}
	return nil
}

func checkVersion(ctx context.Context, executable, version string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	out, err := runCommand(exec.CommandContext(ctx, executable, "version"))
	if err == nil && !strings.HasPrefix(out, "sotto "+version+" ") {
		err = fmt.Errorf("%s is not version %s, but %.100q", executable, version, out)
	}
	return err
}

// runCommand returns a command's output. An error quotes its end.
func runCommand(cmd *exec.Cmd) (string, error) {
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return "", fmt.Errorf("run %s: %w: %s", cmd.Args[0], err, text[max(0, len(text)-400):])
	}
	return text, nil
}

func (b binaryInstaller) commit(ctx context.Context, version string) error {
	err := os.Rename(b.stagedPath(), b.path)
	if errors.Is(err, os.ErrNotExist) {
		return checkVersion(ctx, b.path, version)
	}
	return errors.Join(err, atomicfile.Sync(filepath.Dir(b.path)), os.RemoveAll(b.stagingDir()))
}

func (b binaryInstaller) revert(context.Context) error { return os.RemoveAll(b.stagingDir()) }
