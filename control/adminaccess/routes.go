package adminaccess

import (
	"net/http"
	"strings"
)

// Prefix starts the path of every operation of the admin API.
const Prefix = "/admin/v1"

// Authenticated is the requirement of operations that every authenticated caller may use.
const Authenticated Permission = ""

// Route is an operation of the admin API and the permission that it requires.
type Route struct {
	Pattern    string // method, and path below Prefix, as for http.ServeMux
	Operation  string // the OpenAPI operation ID, and the event in the activity log
	Permission Permission
}

// Split returns the route's method and its full path.
func (r Route) Split() (method, path string) {
	method, path, _ = strings.Cut(r.Pattern, " ")
	return method, Prefix + path
}

// isRead reports whether repeated requests may share an audit record.
func (r Route) isRead() bool {
	method, _ := r.Split()
	return method == http.MethodGet && r.Permission != ClusterWrite
}

// ListUnrestrictedOnly returns the operations that a restricted device cannot use, because they return
// a file, or return or set a credential.
func ListUnrestrictedOnly() []string {
	return []string{
		"create-admin-token", "create-application-key", "create-stream-key", "get-captions-token", "get-sip-token", "get-streaming-token",
		"make-cluster-token", "make-join-token", "make-opener-token", "make-relay-token", "make-stream-token", "open-meeting", "reset-links",
		"change-settings", "put-sip-account", "put-sip-trunk",
		"download-recording-archive", "download-recording-video", "export-activity", "export-sip-cdrs", "export-usage",
	}
}

// ListPublicPatterns returns the routes that need no credentials.
func ListPublicPatterns() []string {
	return []string{"GET /livez", "GET /readyz", "GET /metrics", "GET /{$}", "GET /console", "GET /console/", "GET /sign-in/callback"}
}

// ListSharedPatterns returns the routes of the public listener that the admin listener serves too,
// so that the console needs only one origin. They authenticate their callers themselves.
func ListSharedPatterns() []string {
	return []string{"GET /api/v1/identity", "POST /sign-in/saml", "GET /identity/{domain}", "GET /kms/{domain}", "/api/v1/messaging/", "GET /api/v1/address"}
}

// ListIdentityResources returns the resources below Prefix that the identity service authorizes and
// audits. No admin token opens them.
func ListIdentityResources() []string {
	return []string{"organisations", "users", "groups", "devices", "me", "invitations", "policies", "audit", "signing-keys", "bots", "bot-policy", "second-factor-policy", "integrations", "approvals", "features", "wipes", "signed-in-devices"}
}

// KMSResource is the resource below Prefix that the KMS authorizes and audits.
const KMSResource = "keys"
