package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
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

// writeManifest writes the checksums of the web client's files, in the format of sha256sum.
func (r *release) writeManifest() error {
	var manifest []byte
	files := os.DirFS(filepath.Join(r.root, "web", "dist"))
	var names []string
	if err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		return err
	}); err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		manifest = fmt.Appendf(manifest, "%x  %s\n", sha256.Sum256(content), name)
	}
	return r.writeSigned(manifestFile, manifestNamespace, manifest)
}
