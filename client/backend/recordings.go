package backend

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/client/internal/rest"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/videofile"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var recordingKeySyntax = lazyregexp.New(`^rk_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\.([A-Za-z0-9_-]{43})$`)

// NewRecordingKey returns the secret that names and decrypts one recording. Store it, and give it to the
// host's page for startRecording. The server never gets more of it than the recording's ID.
func NewRecordingKey() string {
	b := make([]byte, 16+videofile.KeyBytes)
	rand.Read(b)
	return fmt.Sprintf("rk_%x-%x-%x-%x-%x.%s", b[:4], b[4:6], b[6:8], b[8:10], b[10:16], base64.RawURLEncoding.EncodeToString(b[16:]))
}

func parseRecordingKey(key string) (path string, fileKey []byte, err error) {
	parts := recordingKeySyntax().FindStringSubmatch(key)
	if parts == nil {
		return "", nil, errors.New("client: invalid recording key: want one from NewRecordingKey")
	}
	fileKey, err = base64.RawURLEncoding.DecodeString(parts[2])
	return "/application/recordings/" + parts[1], fileKey, err
}

// GetRecording returns the state of a recording's video, or fails with wire.NotFound if none has started with the key.
func (a Application) GetRecording(ctx context.Context, key string) (video wire.RecordingVideo, err error) {
	path, _, err := parseRecordingKey(key)
	if err == nil {
		err = a.callAPI(ctx, http.MethodGet, path, nil, &video)
	}
	return video, err
}

// DeleteRecording deletes a recording that has ended, and its video.
func (a Application) DeleteRecording(ctx context.Context, key string) error {
	path, _, err := parseRecordingKey(key)
	if err != nil {
		return err
	}
	return a.callAPI(ctx, http.MethodDelete, path, nil, new(struct{}))
}

// DownloadRecording decrypts a video that is ready into an MP4 file, which it creates or replaces only when all of
// the video has proved authentic. Until then, it needs twice the video's size in that directory.
func (a Application) DownloadRecording(ctx context.Context, key, file string) error {
	path, fileKey, err := parseRecordingKey(key)
	if err != nil {
		return err
	}
	var temporary [2]*os.File
	for i := range temporary {
		if temporary[i], err = os.CreateTemp(filepath.Dir(file), ".sotto-*.partial"); err != nil {
			return fmt.Errorf("client: download recording: %w", err)
		}
		defer os.Remove(temporary[i].Name())
		defer temporary[i].Close()
	}
	encrypted, plain := temporary[0], temporary[1]
	size, err := a.download(ctx, path+"/video", encrypted)
	if err == nil {
		_, err = videofile.Decrypt(plain, encrypted, size, fileKey)
	}
	if err == nil {
		err = errors.Join(plain.Sync(), plain.Close())
	}
	if err == nil {
		err = os.Rename(plain.Name(), file)
	}
	if err != nil {
		return fmt.Errorf("client: download recording: %w", err)
	}
	return nil
}

func (a Application) download(ctx context.Context, path string, to io.Writer) (size int64, _ error) {
	err := a.withClient(path, func(client *http.Client, target, bearer string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, http.NoBody)
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer "+bearer)
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode == http.StatusOK {
			size, err = io.Copy(to, response.Body)
			return err
		}
		body, _ := io.ReadAll(io.LimitReader(response.Body, 1<<16)) // without it, the status is the error
		if refusal := rest.ParseRefusal(response.Header, body); refusal != nil {
			return refusal
		}
		return errors.New("the server returned " + response.Status)
	})
	return size, err
}
