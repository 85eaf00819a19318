// Package web contains the web client: its TypeScript sources, their committed build, and the HTTP
// handler that serves it.
//
// Start with [Handler].
//
// Guarantees:
//   - Responses carry a strict Content Security Policy.
//   - Caching stays correct across upgrades.
//   - The handler serves only the pages and their assets, never the API.
//
// `npm run build` generates dist, which this package embeds. `make ci` checks that it matches the sources.
package web

import (
	"embed"
	"io/fs"
)

//go:embed all:dist
var dist embed.FS

// FS is the build: index.html, the service worker, the manifest and its icons, and assets/ with the
// hash of their content in each name. Files that are stored compressed are decompressed as they are read.
func FS() fs.FS { return openBuild() }

func openBuild() gzipFS {
	sub, err := fs.Sub(dist, "dist")
	if err != nil {
		panic(err) // only for a path that is not valid, and this one is a constant
	}
	return gzipFS{sub}
}
