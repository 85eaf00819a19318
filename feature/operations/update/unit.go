package update

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/version"
)

const unitRequestTimeout = 10 * time.Second

// unit is the privileged installer. The appliance chooses only when it acts: the feed and the keys
// come from root's configuration, and it downloads and verifies everything itself.
//
// During a trial only the binary is replaced, since dpkg cannot undo an installation.
type unit struct {
	loadSettings func() (config.Update, error)
	binary       binaryInstaller
	packaged     bool
	onTrial      string // a version
}

// ServeUnit answers the appliance on the socket that systemd has passed as standard input. It returns
// once no version is on trial, and reverts one that the appliance does not commit in time.
func ServeUnit(loadSettings func() (config.Update, error), log *slog.Logger) (err error) {
	inherited, err := net.FileListener(os.Stdin)
	listener, ok := inherited.(*net.UnixListener)
	if !ok {
		return errors.Join(errors.New("only sotto-upgrade.socket can start this command"), err)
	}
	defer listener.Close()
	u := &unit{loadSettings: loadSettings, binary: binaryInstaller{path: installedBinary}}
	defer func() { err = errors.Join(err, u.revert()) }()
	if err := u.answerRequest(listener, time.Now().Add(unitRequestTimeout), log); err != nil {
		return err
	}
	for deadline := time.Now().Add(trialTimeout); u.onTrial != ""; {
		if err := u.answerRequest(listener, deadline, log); err != nil {
			return fmt.Errorf("version %s was not confirmed: %w", u.onTrial, err)
		}
	}
	return nil
}

func (u *unit) answerRequest(listener *net.UnixListener, deadline time.Time, log *slog.Logger) error {
	_ = listener.SetDeadline(deadline) // fails only if Accept does
	conn, err := listener.Accept()
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(unitRequestTimeout))
	var request unitRequest
	var response unitResponse
	if err = json.NewDecoder(io.LimitReader(conn, 1<<10)).Decode(&request); err == nil {
		err = u.performAction(request)
	}
	if err != nil {
		response.Error = err.Error()
		log.Error("upgrade step failed", "action", request.Action, "version", request.Version, "err", err)
	} else {
		log.Info("upgrade step complete", "action", request.Action, "version", request.Version)
	}
	_ = json.NewEncoder(conn).Encode(response) // the appliance may have stopped
	return nil
}

func (u *unit) performAction(request unitRequest) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	switch request.Action {
	case "stage":
		return u.stage(ctx, request.Version)
	case "commit":
		return u.commit(ctx, request.Version)
	case "revert":
		return u.revert()
	}
	return fmt.Errorf("unknown action %q", request.Action)
}

func (u *unit) stage(ctx context.Context, wanted string) error {
	if u.onTrial != "" {
		return fmt.Errorf("version %s is still on trial", u.onTrial)
	}
	feed, err := u.fetchFeed(ctx)
	switch {
	case err != nil:
		return err
	case feed.Version != wanted:
		return fmt.Errorf("the feed offers version %s, not %q", feed.Version, wanted)
	case version.Compare(feed.Version, version.String()) <= 0:
		return fmt.Errorf("version %s is already installed; run `sotto ctl node upgrade`", version.String())
	}
	if u.packaged = exec.CommandContext(ctx, "dpkg-query", "--search", installedBinary).Run() == nil; u.packaged {
		err = u.stagePackage(ctx, feed)
	} else {
		_, err = u.binary.stage(ctx, feed)
	}
	if err != nil {
		return err
	}
	if err := checkVersion(ctx, installedBinary, version.String()); err != nil { // apt may have run during the download
		return err
	}
	if err := errors.Join(os.Link(installedBinary, previousBinary), syncBinaries()); err != nil {
		return err
	}
	u.onTrial = feed.Version
	return os.Rename(u.binary.stagedPath(), installedBinary)
}

// fetchFeed keeps its own record of the newest feed, because the appliance can write the database.
func (u *unit) fetchFeed(ctx context.Context) (release.Feed, error) {
	settings, err := u.loadSettings()
	if err != nil {
		return release.Feed{}, err
	}
	if settings.Feed == "" {
		return release.Feed{}, errors.New("update.feed is not set")
	}
	u.binary.source = release.Source{URL: settings.Feed, Keys: settings.Keys}
	record := filepath.Join(unitStateDir, fmt.Sprintf("feed-%x", sha256.Sum256([]byte(settings.Feed))))
	var newest time.Time
	text, err := os.ReadFile(record)
	if err == nil {
		err = newest.UnmarshalText(text)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return release.Feed{}, fmt.Errorf("read %s: %w", record, err)
	}
	feed, err := u.binary.source.Fetch(ctx, newest)
	if err != nil {
		return feed, err
	}
	return feed, atomicfile.Put(record, feed.Published.AppendFormat(nil, time.RFC3339Nano), 0o600)
}

func (u *unit) stagePackage(ctx context.Context, feed release.Feed) error {
	archive, err := u.binary.download(ctx, feed, release.Package)
	if err != nil {
		return err
	}
	if err := u.installPackage("--simulate"); err != nil { // finds a hold and missing dependencies
		return err
	}
	unpack := exec.CommandContext(ctx, "dpkg-deb", "--fsys-tarfile", archive)
	files, err := unpack.StdoutPipe()
	if err != nil {
		return err
	}
	if err := unpack.Start(); err != nil {
		return err
	}
	err = u.binary.extractBinary(ctx, files, installedBinary[1:], feed.Version)
	_, drainErr := io.Copy(io.Discard, files)
	return errors.Join(err, drainErr, unpack.Wait())
}

// installPackage has no timeout, because an interrupted dpkg needs repair.
func (u *unit) installPackage(options ...string) error {
	cmd := exec.Command("apt-get", append(options, "--yes", "--quiet", "--no-remove", "--no-install-recommends",
		"-o", "DPkg::Lock::Timeout=300", "-o", "DPkg::Options::=--force-confold", "install", u.binary.archivePath(release.Package))...)
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1", "SOTTO_ALREADY_UPGRADED=1") // for postinst
	_, err := runCommand(cmd)
	return err
}

func (u *unit) commit(ctx context.Context, wanted string) error {
	if err := checkVersion(ctx, installedBinary, wanted); err != nil || u.onTrial != wanted {
		return err
	}
	if u.packaged {
		if err := u.installPackage(); err != nil {
			return err
		}
	}
	u.onTrial = ""
	return errors.Join(os.RemoveAll(previousBinary), syncBinaries())
}

func (u *unit) revert() error {
	u.onTrial = ""
	if err := os.Rename(previousBinary, installedBinary); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	// rename(2) keeps both names if they are links to one file.
	return errors.Join(os.RemoveAll(previousBinary), syncBinaries(), os.RemoveAll(u.binary.stagingDir()))
}

func syncBinaries() error { return atomicfile.Sync(filepath.Dir(installedBinary)) }
