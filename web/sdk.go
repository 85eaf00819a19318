package web

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"io/fs"
	"strings"
)

//go:embed sdk/package.json sdk/README.md sdk/react.d.ts sdk/example/*.html sdk/example/*.*js sdk/example/*.tsx
var sdkSources embed.FS

// PackSDK returns the npm package @sotto-edge/sdk as a reproducible tarball.
func PackSDK() ([]byte, error) {
	var archive bytes.Buffer
	compressor := gzip.NewWriter(&archive)
	w := tar.NewWriter(compressor)
	addFiles := func(files fs.FS, dir string) error {
		return fs.WalkDir(files, "sdk", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			content, err := fs.ReadFile(files, name)
			if err != nil {
				return err
			}
			if err := w.WriteHeader(&tar.Header{Name: dir + strings.TrimPrefix(name, "sdk"), Mode: 0o644, Size: int64(len(content))}); err != nil {
				return err
			}
			_, err = w.Write(content)
			return err
		})
	}
	err := errors.Join(addFiles(sdkSources, "package"), addFiles(FS(), "package/dist"), w.Close(), compressor.Close())
	return archive.Bytes(), err
}
