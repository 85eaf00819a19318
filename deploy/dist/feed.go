package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	feedFile     = "feed.json"
	manifestFile = "web-client.sha256"
)

// writeFeed writes the update feed, whose format the manual describes.
func (r *release) writeFeed(archs []string) error {
	var files []map[string]any
	for _, arch := range archs {
		for _, f := range []struct{ kind, suffix string }{{"deb", arch + ".deb"}, {"tarball", "linux_" + arch + ".tar.gz"}} {
			name := r.nameArtifact(f.suffix)
			content, err := os.ReadFile(filepath.Join(r.out, name))
			if err != nil {
				return err
			}
			files = append(files, map[string]any{
				"kind": f.kind, "arch": arch, "name": name, "size": len(content), "sha256": fmt.Sprintf("%x", sha256.Sum256(content)),
			})
		}
	}
	now := time.Now().UTC().Truncate(time.Second)
	feed, err := json.MarshalIndent(map[string]any{
		"version": r.version, "published": now, "expires": now.AddDate(0, 0, r.feedDays), "files": files,
	}, "", "  ")
	if err != nil {
		return err
	}
	return r.writeSigned(feedFile, feedNamespace, append(feed, '\n'))
}

// writeManifest writes the checksums of the web client's files as they are served, in the format of sha256sum.
func (r *release) writeManifest() error {
	var manifest []byte
	files := os.DirFS(filepath.Join(r.root, "web", "dist"))
	sums := map[string][sha256.Size]byte{}
	if err := fs.WalkDir(files, ".", func(stored string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, stored)
		name, isCompressed := strings.CutSuffix(stored, ".gz")
		if err == nil && isCompressed {
			content, err = decompress(content)
		}
		sums[name] = sha256.Sum256(content)
		return err
	}); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		manifest = fmt.Appendf(manifest, "%x  %s\n", sums[name], name)
	}
	return r.writeSigned(manifestFile, manifestNamespace, manifest)
}

func decompress(content []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
