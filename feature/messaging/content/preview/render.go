package preview

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"image/jpeg"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// conversionTimeout bounds all converters of one document.
const conversionTimeout = 2 * time.Minute

// ConfineCommand holds the arguments that make this program call Confine with the ones that follow.
var ConfineCommand = []string{"content", "confine", "--"}

var errConversion = errors.New("preview: conversion failed")

var officeExtensions = []string{".doc", ".docx", ".odt", ".rtf", ".xls", ".xlsx", ".ods", ".ppt", ".pptx", ".odp"}

// renderer runs poppler and LibreOffice.
type renderer struct {
	pdf, office string // programs; office may be empty
	parent      string // of the temporary directories
	prefix      string // of their names
}

// newRenderer also removes the documents that a crash of the process with this directory has left.
func newRenderer(dir string) (r *renderer, err error) {
	r = &renderer{parent: selectTempDir(), prefix: fmt.Sprintf("sotto-preview-%.4x-", sha256.Sum256([]byte(dir)))}
	if err := checkConfinement(); err != nil {
		return nil, err
	}
	if r.pdf, err = findProgram("pdftoppm"); err != nil {
		return nil, fmt.Errorf("preview: install poppler-utils: %w", err)
	}
	r.office, _ = findProgram("soffice") // optional
	leftovers, err := filepath.Glob(filepath.Join(r.parent, r.prefix+"*"))
	for _, leftover := range leftovers {
		_ = os.RemoveAll(leftover) // it may belong to another user
	}
	return r, err
}

// selectTempDir prefers a directory in memory, because a removed document would stay in the free
// blocks of a disk.
func selectTempDir() string {
	const sharedMemory = "/dev/shm"
	if mount.IsInMemory(os.TempDir()) || !mount.IsInMemory(sharedMemory) {
		return os.TempDir()
	}
	probe, err := os.CreateTemp(sharedMemory, "sotto-probe-")
	if err != nil || errors.Join(probe.Close(), os.Remove(probe.Name())) != nil {
		return os.TempDir()
	}
	return sharedMemory
}

// findProgram also looks in /usr/bin, because the appliance's child has no PATH.
func findProgram(name string) (string, error) {
	if program, err := exec.LookPath(name); err == nil {
		return program, nil
	}
	return exec.LookPath("/usr/bin/" + name)
}

func findExtension(name string) string { return strings.ToLower(path.Ext(name)) }

func (r *renderer) supports(name string) bool {
	return findExtension(name) == ".pdf" || r.office != "" && slices.Contains(officeExtensions, findExtension(name))
}

// render returns JPEG images of the first pages of a supported document, which write provides.
func (r *renderer) render(ctx context.Context, name string, write func(io.Writer) error) (images [][]byte, err error) {
	dir, err := os.MkdirTemp(r.parent, r.prefix)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	input := "document" + findExtension(name)
	file, err := os.Create(filepath.Join(dir, input))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(write(file), file.Close()); err != nil {
		return nil, err
	}
	var commands [][]string
	if input != "document.pdf" {
		filter := fmt.Sprintf(`pdf:writer_pdf_Export:{"PageRange":{"type":"string","value":"1-%d"}}`, wire.MaxPreviewPages)
		profile := url.URL{Scheme: "file", Path: filepath.Join(dir, "profile")} // the user may have no home directory
		commands = append(commands, []string{r.office, "-env:UserInstallation=" + profile.String(), "--headless", "--norestore", "--convert-to", filter, input})
	}
	commands = append(commands, []string{
		r.pdf, "-jpeg", "-jpegopt", "quality=70", "-l", strconv.Itoa(wire.MaxPreviewPages), "-scale-to", strconv.Itoa(envelope.MaxPreviewPixels), "document.pdf", "page",
	})
	limited, cancel := context.WithTimeout(ctx, conversionTimeout)
	defer cancel()
	for _, command := range commands {
		// The output is discarded, because it may quote the document.
		if err := runConfined(limited, dir, command); ctx.Err() != nil {
			return nil, ctx.Err()
		} else if exit, exited := errors.AsType[*exec.ExitError](err); exited && exit.ExitCode() != ExitNotConfined || limited.Err() != nil {
			return nil, fmt.Errorf("%w: %s: %w", errConversion, filepath.Base(command[0]), errors.Join(err, limited.Err()))
		} else if err != nil {
			return nil, fmt.Errorf("preview: cannot start %s in its sandbox: %w", command[0], err)
		}
	}
	return readImages(dir)
}

// readImages returns the pages up to the first one that is not a JPEG image within the limits.
func readImages(dir string) (images [][]byte, err error) {
	entries, err := os.ReadDir(dir) // sorted, and the page numbers have the same width
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errConversion, err)
	}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), "page-") {
			continue
		}
		if info, err := entry.Info(); err != nil || !info.Mode().IsRegular() || info.Size() > envelope.MaxPreviewBytes || len(images) == wire.MaxPreviewPages {
			break
		}
		image, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			break
		}
		if size, err := jpeg.DecodeConfig(bytes.NewReader(image)); err != nil || max(size.Width, size.Height) > envelope.MaxPreviewPixels {
			break
		}
		images = append(images, image)
	}
	if len(images) == 0 {
		return nil, fmt.Errorf("%w: no page was rendered", errConversion)
	}
	return images, nil
}

// ExitNotConfined is the exit code of ConfineCommand if Confine fails.
const ExitNotConfined = 125
