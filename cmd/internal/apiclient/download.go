package apiclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
)

// Download streams the response to a GET request into a new file, without a time limit. It removes
// the file if the download fails.
func (c *Client) Download(ctx context.Context, path, name string) (size int64, err error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, fmt.Errorf("ctl: %w", err)
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			err = errors.Join(err, os.Remove(name))
		}
	}()
	resp, err := c.send(ctx, http.MethodGet, path, nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if size, err = io.Copy(f, resp.Body); err != nil {
		return 0, fmt.Errorf("ctl: download: %w", err)
	}
	return size, nil
}
