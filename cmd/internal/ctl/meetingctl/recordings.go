package meetingctl

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/system/run"
)

type recordingList struct {
	Room  string `arg:"" optional:"" help:"List only the recordings of this room."`
	Limit int    `default:"1000" help:"Maximum number of recordings."`
}

// Run lists the stored recordings.
func (v recordingList) Run(c *ctl.Client) error {
	var out struct {
		Recordings  []admin.StoredRecording
		Unreachable []string
	}
	query := url.Values{"room": {v.Room}, "limit": {strconv.Itoa(v.Limit)}}
	return c.Call(http.MethodGet, "/recordings?"+query.Encode(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tROOM\tSTARTED\tDURATION\tBYTES\tVIDEO\tLOST PACKETS\tOWNER\tTITLE")
		for _, r := range out.Recordings {
			video, reason := r.Video.State, r.Video.Reason
			if e := r.EncryptedVideo; e.State != "" {
				video, reason = "encrypted, "+e.State, e.Reason
			}
			if reason != "" {
				video += " (" + reason + ")"
			}
			if r.TracksKept != "" {
				video += ", tracks kept (" + r.TracksKept + ")"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%v\t%d\t%s\t%d\t%s\t%s\n", r.ID, r.Room, r.Started.Local().Format(time.DateTime),
				time.Duration(r.Seconds)*time.Second, r.Bytes, video, r.Lost, r.Owner, r.Title)
		}
		if len(out.Unreachable) > 0 {
			fmt.Fprintf(c.Stderr, "warning: no answer from %s\n", strings.Join(out.Unreachable, ", "))
		}
	})
}

type recordingDelete struct {
	ID string `arg:"" help:"ID of the recording."`
}

// Run deletes a recording.
func (v recordingDelete) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, "/recordings/"+url.PathEscape(v.ID), nil, nil, func(w io.Writer) { fmt.Fprintf(w, "Recording %s deleted.\n", v.ID) })
}

type recordingDownload struct {
	ID     string `arg:"" help:"ID of the recording."`
	File   string `arg:"" optional:"" help:"File to create (default: ID.mp4, or ID.zip if the server cannot make a video). A name that ends in .zip selects the tracks." placeholder:"FILE"`
	Tracks bool   `help:"Download the tracks as a ZIP archive instead of the video."`
}

// noVideoReasons explains admin.RecordingVideoState.Reason.
var noVideoReasons = map[string]string{
	"running":   "the recording is still running",
	"encrypted": "the recording is encrypted with your organization's keys, and only its owner or `sotto recording export` decrypts it",
	"empty":     "the recording has no playable audio or video",
	"no_ffmpeg": "the server lacks ffmpeg 5.1 or later with an H.264 encoder",
	"no_space":  "the server has too little space for it (recording.max_bytes)",
}

// Run downloads a recording, after waiting for the server to make its video.
func (v recordingDownload) Run(c *ctl.Client) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	path, format, extension := "/admin/v1/recordings/"+url.PathEscape(v.ID), admin.RecordingArchive, ".zip"
	var r admin.StoredRecording
	if err := client.Get(path, &r); err != nil {
		return err
	}
	if !v.Tracks && !strings.HasSuffix(v.File, extension) && !r.Running {
		if r, err = awaitVideo(ctx, client, path, c.Stderr); err != nil {
			return err
		}
		switch reason := cmp.Or(noVideoReasons[r.Video.Reason], "the export failed; see the server's log"); {
		case r.Video.State == "ready":
			format, extension = admin.RecordingVideo, ".mp4"
		case v.File != "":
			return fmt.Errorf("ctl: there is no video to download: %s; --tracks downloads the archive", reason)
		default:
			fmt.Fprintf(c.Stderr, "There is no video to download: %s. Downloading the archive.\n", reason)
		}
	}
	if r.Encrypted && format == admin.RecordingVideo {
		fmt.Fprintln(c.Stderr, "warning: the video lacks the tracks that are encrypted or unreadable")
	}
	if r.TracksDeleted && format != admin.RecordingVideo {
		fmt.Fprintln(c.Stderr, "warning: the tracks were deleted after recording.tracks_keep_days; the archive has the video in their place")
	}
	if r.Incomplete {
		fmt.Fprintln(c.Stderr, "warning: a part of the recording was deleted or is on an unreachable node")
	}
	file := cmp.Or(v.File, url.PathEscape(v.ID)+extension)
	size, err := client.Download(ctx, path+"/"+format, file)
	if err != nil {
		return err
	}
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(map[string]any{"file": file, "format": format, "bytes": size})
	}
	_, err = fmt.Fprintf(c.Stdout, "%s (%d bytes)\n", file, size)
	return err
}

// awaitVideo requests the video, again if the server has restarted, until it is no longer being prepared.
func awaitVideo(ctx context.Context, client *apiclient.Client, path string, stderr io.Writer) (r admin.StoredRecording, err error) {
	for first := true; ; first = false {
		method, target := http.MethodGet, path
		if first || r.Video.State == "none" {
			method, target = http.MethodPost, path+"/video"
		}
		response, err := client.Do(method, target, nil)
		if r = (admin.StoredRecording{}); err == nil {
			err = json.Unmarshal(response, &r)
		}
		if err != nil || r.Video.State != "preparing" && r.Video.State != "none" {
			return r, err
		}
		if first {
			fmt.Fprintln(stderr, "Waiting for the server to make the video.")
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return r, ctx.Err()
		}
	}
}
