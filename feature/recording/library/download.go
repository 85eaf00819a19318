package library

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"path"
	"strconv"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

// readme is part of every archive.
const readme = `This archive has the tracks of a Sotto recording: one file for each microphone, camera and shared
screen. manifest.json says whose each file is and when it begins. A recording that moved between
servers has several directories.

To make one video, install ffmpeg and run, with any of the directories:

    sotto recording export DIRECTORY meeting.mp4

Files that end in .rtp are end-to-end encrypted, and the meeting server cannot read them. The
organization's key service releases their key to an approved account:

    sotto recording export DIRECTORY meeting.mp4 --service NAME --key-file FILE
`

// OpenDownload implements admin.RecordingLibrary.
func (l *Library) OpenDownload(ctx context.Context, id, format string, showRoomIDs bool) (http.Handler, error) {
	return l.openDownload(ctx, nil, Event{Recording: id, Detail: format}, showRoomIDs)
}

// openDownload takes the recording, the format and the actor from the event that it reports.
func (l *Library) openDownload(ctx context.Context, rooms []string, d Event, showRoomIDs bool) (http.Handler, error) {
	c, err := l.findChain(ctx, rooms, d.Recording)
	if err != nil {
		return nil, err
	}
	if d.Detail != admin.RecordingVideo {
		if err := assignJournaledParts(ctx, &l.cfg, c); err != nil {
			return nil, err
		}
	}
	serve, extension := func(w http.ResponseWriter, r *http.Request) { download{l, c}.serveArchive(w, r, showRoomIDs) }, ".zip"
	switch {
	case c.last().Running:
		return nil, fmt.Errorf("%w: the recording is still running", admin.ErrRefused)
	case d.Detail == admin.RecordingVideo && c.video().State != videoReady:
		return nil, errNoVideo
	case d.Detail == admin.RecordingVideo:
		serve, extension = download{l, c}.serveVideo, ".mp4"
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := "recording-" + c[0].Started.Format("2006-01-02-150405Z") + extension
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if d.Name, d.Room, d.Recording, d.Remote = "recording.downloaded", c[0].Room, c[0].ID, r.RemoteAddr; r.Method != http.MethodHead {
			l.cfg.Audit(d)
		}
		serve(w, r)
	}), nil
}

// download sends one recording.
type download struct {
	*Library
	chain chain
}

func (d download) serveVideo(w http.ResponseWriter, r *http.Request) {
	if last := d.chain.last(); last.Node == d.cfg.Node {
		d.storage.serveFile(w, r, last.ID, formatVideoName(len(d.chain)), "video/mp4")
	} else {
		d.peers.proxyVideo(w, r, last, "video/"+strconv.Itoa(len(d.chain)))
	}
}

func (d download) serveArchive(w http.ResponseWriter, r *http.Request, showRoomIDs bool) {
	if w.Header().Set("Content-Type", "application/zip"); r.Method == http.MethodHead {
		return
	}
	if err := d.writeArchive(r.Context(), w, showRoomIDs); err != nil {
		if r.Context().Err() == nil {
			d.cfg.Log.Warn("download of a recording failed", "recording", d.chain[0].ID, "err", err)
		}
		panic(http.ErrAbortHandler) // the client must not take the archive for complete
	}
}

func (d download) writeArchive(ctx context.Context, w io.Writer, showRoomIDs bool) error {
	archive := zip.NewWriter(w)
	add := func(name string) (io.Writer, error) {
		return archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store, Modified: d.chain[0].Started})
	}
	entry, err := add("README.txt")
	if err == nil {
		_, err = io.WriteString(entry, readme)
	}
	for _, p := range d.chain {
		if err != nil {
			break
		}
		err = d.readFiles(ctx, p, func(name string, _ int64, content io.Reader) error {
			entry, err := add(p.ID + "/" + name)
			if err == nil && path.Ext(name) == ".json" && !showRoomIDs {
				content, err = redactRooms(content)
			}
			if err == nil {
				_, err = io.Copy(entry, content)
			}
			return err
		})
	}
	if err == nil && d.chain.lacksTracks() {
		err = d.addRemainingVideo(ctx, add)
	}
	if err != nil {
		return err
	}
	return archive.Close()
}

// redactRooms returns a recording's metadata with the room's reference in place of its ID.
func redactRooms(metadata io.Reader) (io.Reader, error) {
	text, err := io.ReadAll(metadata)
	return bytes.NewReader(id.RedactRooms(text)), err
}

// visitFunc receives one file of a part. Its name has no directory.
type visitFunc = func(name string, size int64, content io.Reader) error

// readFiles visits the files of a part on any node or in the bucket, except its videos.
func (l *Library) readFiles(ctx context.Context, p Part, visit visitFunc) error {
	if p.Node != l.cfg.Node {
		return l.peers.fetchFiles(ctx, p, visit)
	}
	if l.cfg.Bucket != nil && !l.storage.isOnDisk(p.ID) {
		if found, err := l.journals.readFiles(ctx, p.ID, visit); found || err != nil {
			return err
		}
	}
	return l.storage.readFiles(ctx, p.ID, visit)
}
