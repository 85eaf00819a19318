package web

import (
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync"
)

// consoleDir is the directory of the admin console in the build, and consolePath its URL path.
const (
	consoleDir  = "console"
	consolePath = "/" + consoleDir + "/"
)

// consolePolicy is the Content Security Policy of the admin console.
const consolePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// ConsoleHandler serves the admin console under /console/, and redirects / and /console there.
// The console holds no data: it calls the APIs of the listener that serves it.
func ConsoleHandler() http.Handler {
	loadAssets := sync.OnceValues(loadConsoleAssets)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", consolePolicy)
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Cross-Origin-Opener-Policy", "same-origin")
		header.Set("Cross-Origin-Resource-Policy", "same-origin")
		header.Set("Cache-Control", "no-cache")

		assets, err := loadAssets()
		file, found := assets[r.URL.Path]
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			header.Set("Allow", "GET, HEAD")
			http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
		case r.URL.Path == "/" || r.URL.Path+"/" == consolePath:
			http.Redirect(w, r, consolePath, http.StatusSeeOther)
		case !found:
			http.NotFound(w, r)
		case r.URL.Path == consolePath:
			file.serve(w, r)
		default:
			header.Set("Cache-Control", "public, max-age=31536000, immutable") // the name contains a content hash
			file.serve(w, r)
		}
	})
}

// loadConsoleAssets returns the console's files by URL path.
func loadConsoleAssets() (map[string]asset, error) {
	files, assets := openBuild(), make(map[string]asset)
	err := fs.WalkDir(files, consoleDir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			assets["/"+strings.TrimSuffix(name, "index.html")], err = newAsset(files, name)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("web: read embedded console: %w", err)
	}
	return assets, nil
}
