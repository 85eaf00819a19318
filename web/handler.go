package web

import (
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
)

// policy is the content security policy of the page: nothing from elsewhere,
// nothing inline, in nobody's frame. WebAssembly, which blurs backgrounds, may be compiled, and no
// text may become a script. WebSockets are named by scheme because older browsers do
// not count wss: as 'self'.
const policy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; connect-src 'self' wss:; " +
	"img-src 'self' data: blob:; media-src 'self' blob:; manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// permissions are the powerful features that the page uses; nothing that it
// could ever embed gets them.
const permissions = "camera=(self), microphone=(self), display-capture=(self), speaker-selection=(self), " +
	"geolocation=(), payment=(), usb=()"

// maxRoom is the longest room id in an address; the server that is asked for a
// token knows which rooms there are.
const maxRoom = 64

// Config says who else may show the room. The zero value is nobody.
type Config struct {
	// Embedders are origins, as browsers write them, whose pages may have the
	// room in a frame and load the SDK.
	Embedders []string
}

type handler struct {
	cfg    Config
	index  asset
	assets map[string]asset // by path, with the leading slash
	sdk    asset
	framed string // the policy of the page in somebody's frame
}

// sdkFile is the SDK in the build, sdkPath where it is served. What breaks
// those who load it gets another number, beside this one.
const (
	sdkFile = "sdk/sotto.js"
	sdkPath = "/sdk/v1/sotto.js"
)

// accountPages are the addresses of the pages about the account of who looks at them.
var accountPages = []string{"/account", "/sign-in", "/sign-in/callback", "/sign-up", "/reset-password", "/authorize", "/device"}

// shellPages are the paths of the views in a signed-in user's navigation.
var shellPages = []string{"/messages", "/activity", "/calls", "/recordings", "/apps"}

// changePassword is where password managers look for the page on which a password is changed:
// https://w3c.github.io/webappsec-change-password-url/.
const changePassword = "/.well-known/change-password"

// Handler serves the page at /, /m/{room}, /watch/{room} and the paths of the shell and the account, and its assets; where there are embedders,
// to them the room at /embed/{room} and the SDK. Every other path is not found, every other method not allowed.
func Handler(cfg Config) http.Handler {
	h, err := newHandler(cfg, openBuild())
	if err != nil {
		panic(err) // the build is part of the binary
	}
	return h
}

func newHandler(cfg Config, files gzipFS) (*handler, error) {
	h := &handler{cfg: cfg, assets: make(map[string]asset)}
	h.framed = strings.Replace(policy, "frame-ancestors 'none'", "frame-ancestors "+strings.Join(cfg.Embedders, " "), 1)
	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if name == consoleDir {
			return fs.SkipDir // ConsoleHandler serves it, on the admin listener
		}
		if err != nil || d.IsDir() || strings.HasPrefix(name, "sdk/") && name != sdkFile { // the rest is for the npm package
			return err
		}
		a, err := newAsset(files, name)
		if err != nil {
			return err
		}
		switch name {
		case "index.html":
			h.index = a
		case sdkFile:
			h.sdk = a
		default:
			h.assets["/"+name] = a
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("web: read embedded client: %w", err)
	}
	if h.index.open == nil || h.sdk.open == nil {
		return nil, fmt.Errorf("web: read embedded client: %w", fs.ErrNotExist)
	}
	return h, nil
}

// contentType is a closed list: what the machine's own tables say about
// JavaScript differs, and with nosniff a wrong type means a blank page.
func contentType(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".js", ".mjs":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".txt":
		return "text/plain; charset=utf-8"
	case ".wasm":
		return "application/wasm"
	case ".png":
		return "image/png"
	case ".webmanifest":
		return "application/manifest+json"
	case ".svg":
		return "image/svg+xml"
	default:
		return "application/octet-stream"
	}
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", policy)
	header.Set("Permissions-Policy", permissions)
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")

	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", "GET, HEAD")
		http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
		return
	}
	if len(h.cfg.Embedders) > 0 && h.embed(w, r) {
		return
	}
	if r.URL.Path == "/sign-in/callback" { // it may post the provider's response to a program on the user's computer
		header.Set("Content-Security-Policy", strings.Replace(policy, "form-action 'none'", "form-action http://127.0.0.1:*", 1))
	}
	if isPage(r.URL.Path) {
		// A new release shows at the next visit; an unchanged one costs no bytes.
		header.Set("Cache-Control", "no-cache")
		h.index.serve(w, r)
		return
	}
	if r.URL.Path == changePassword {
		http.Redirect(w, r, "/account", http.StatusSeeOther)
		return
	}
	if a, ok := h.assets[r.URL.Path]; ok {
		if strings.HasPrefix(r.URL.Path, "/assets/") { // the name changes with the content
			header.Set("Cache-Control", "public, max-age=31536000, immutable")
		} else { // the service worker, the manifest and its icons
			header.Set("Cache-Control", "no-cache")
		}
		a.serve(w, r)
		return
	}
	header.Set("Cache-Control", "no-store") // during an upgrade the next server may have it
	if r.URL.Path == sdkPath || isRoom(r.URL.Path, "/embed/") {
		http.Error(w, "embedding is off: add your page's origin to server.embedders", http.StatusNotFound)
		return
	}
	http.NotFound(w, r)
}

// embed answers for what pages of others show and load.
func (h *handler) embed(w http.ResponseWriter, r *http.Request) bool {
	header := w.Header()
	switch {
	case r.URL.Path == sdkPath:
		header.Set("Vary", "Origin")
		if origin := r.Header.Get("Origin"); slices.Contains(h.cfg.Embedders, origin) {
			header.Set("Access-Control-Allow-Origin", origin)
			header.Set("Cross-Origin-Resource-Policy", "cross-origin")
		}
		header.Set("Cache-Control", "no-cache")
		h.sdk.serve(w, r)
	case isRoom(r.URL.Path, "/embed/"):
		header.Set("Content-Security-Policy", h.framed)
		header.Set("Cross-Origin-Resource-Policy", "cross-origin") // for pages around that ask for it (COEP)
		header.Set("Cache-Control", "no-cache")
		h.index.serve(w, r)
	default:
		return false
	}
	return true
}

// isPage reports whether a path belongs to the web client's page.
func isPage(p string) bool {
	return p == "/" || slices.Contains(accountPages, p) || isRoom(p, "/m/") || isRoom(p, "/watch/") || isRoom(p, "/watch/r_") ||
		slices.Contains(shellPages, p) || isRoom(p, "/messages/")
}

// isRoom tells whether an address is that of a room, below a folder.
func isRoom(p, below string) bool {
	room, ok := strings.CutPrefix(p, below)
	if !ok || room == "" || len(room) > maxRoom {
		return false
	}
	return strings.Trim(strings.ToLower(room), "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}
