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

// ListPublicPatterns returns the routes that need no credentials.
func ListPublicPatterns() []string {
	return []string{"GET /livez", "GET /readyz", "GET /metrics", "GET /{$}", "GET /console", "GET /console/", "GET /sign-in/callback"}
}

// ListSharedPatterns returns the routes of the public listener that the admin listener serves too,
// so that the console needs only one origin. They authenticate their callers themselves.
func ListSharedPatterns() []string {
	return []string{"GET /api/v1/identity", "POST /sign-in/saml", "GET /identity/{domain}", "GET /kms/{domain}", "/api/v1/messaging/"}
}

// ListIdentityResources returns the resources below Prefix that the identity service authorizes and
// audits. No admin token opens them.
func ListIdentityResources() []string {
	return []string{"organisations", "users", "groups", "devices", "me", "invitations", "policies", "audit", "signing-keys", "bots", "bot-policy", "second-factor-policy", "integrations", "approvals", "features", "wipes", "signed-in-devices"}
}

// KMSResource is the resource below Prefix that the KMS authorizes and audits.
const KMSResource = "keys"

// ListRoutes returns the operations that the Gate authorizes.
func ListRoutes() []Route {
	return []Route{
		{"GET /openapi.json", "describe-api", Authenticated},
		{"GET /session", "get-session", Authenticated},
		{"GET /roles", "list-roles", Authenticated},
		{"GET /admin-tokens", "list-admin-tokens", TokensRead},
		{"POST /admin-tokens", "create-admin-token", TokensCreate},
		{"DELETE /admin-tokens/{name}", "revoke-admin-token", TokensRevoke},
		{"GET /health", "get-health", StatusRead},
		{"GET /doctor", "run-doctor", StatusRead},
		{"GET /config", "get-config", ConfigRead},
		{"POST /config/validate", "validate-config", ConfigRead},
		{"GET /backups", "list-backups", StatusRead},
		{"GET /backups/files", "list-backup-files", StatusRead},
		{"POST /backups", "request-backup", BackupsWrite},
		{"GET /reports/usage", "get-usage", ReportsRead},
		{"GET /reports/usage.csv", "export-usage", ReportsRead},
		{"GET /activity.csv", "export-activity", AuditRead},
		{"GET /conferences/{room}/quality", "get-quality", MeetingsRead},
		{"GET /activity", "list-activity", AuditRead},
		{"GET /cluster", "get-cluster", StatusRead},
		{"POST /cluster", "init-cluster", ClusterWrite},
		{"POST /cluster/join", "join-cluster", ClusterWrite},
		{"POST /cluster/leave", "leave-cluster", ClusterWrite},
		{"GET /cluster/links", "list-node-links", StatusRead},
		{"POST /cluster/rotate-key", "rotate-gossip-key", ClusterWrite},
		{"POST /cluster/tokens", "make-cluster-token", ClusterWrite},
		{"GET /conferences", "list-conferences", MeetingsRead},
		{"POST /conferences", "open-meeting", MeetingsCreate},
		{"DELETE /conferences/{room}", "close-conference", MeetingsWrite},
		{"GET /conferences/{room}", "get-conference", MeetingsRead},
		{"GET /conferences/{room}/encryption", "get-encryption", MeetingsRead},
		{"PUT /conferences/{room}/encryption", "set-encryption", MeetingsWrite},
		{"GET /conferences/{room}/participants", "list-participants", MeetingsRead},
		{"DELETE /conferences/{room}/participants/{participant}", "remove-participant", MeetingsWrite},
		{"DELETE /conferences/{room}/recording", "stop-recording", RecordingsWrite},
		{"GET /conferences/{room}/recording", "get-recording", MeetingsRead},
		{"PUT /conferences/{room}/recording", "start-recording", RecordingsWrite},
		{"DELETE /conferences/{room}/stream", "stop-stream", RecordingsWrite},
		{"GET /conferences/{room}/stream", "get-stream", MeetingsRead},
		{"PUT /conferences/{room}/stream", "start-stream", RecordingsWrite},
		{"POST /conferences/{room}/stream-tokens", "make-stream-token", MeetingsCreate},
		{"POST /conferences/{room}/tokens", "make-join-token", MeetingsCreate},
		{"GET /nodes", "list-nodes", StatusRead},
		{"DELETE /nodes/{name}", "remove-node", ClusterWrite},
		{"GET /nodes/{name}", "get-node", StatusRead},
		{"DELETE /nodes/{name}/drain", "cancel-drain", NodesWrite},
		{"GET /nodes/{name}/drain", "get-drain", StatusRead},
		{"PUT /nodes/{name}/drain", "start-drain", NodesWrite},
		{"POST /nodes/{name}/upgrade", "upgrade-node", NodesWrite},
		{"POST /opener-tokens", "make-opener-token", MeetingsCreate},
		{"GET /recordings", "list-recordings", RecordingsRead},
		{"GET /recordings/{id}", "get-stored-recording", RecordingsRead},
		{"GET /recordings/{id}/archive", "download-recording-archive", RecordingsDownload},
		{"GET /recordings/{id}/video", "download-recording-video", RecordingsDownload},
		{"POST /recordings/{id}/video", "prepare-recording-video", RecordingsDownload},
		{"GET /turn/allocations", "list-allocations", TURNRead},
		{"DELETE /turn/allocations/{id}", "end-allocation", TURNWrite},
		{"GET /webhooks", "list-webhooks", StatusRead},
		{"POST /webhooks/{name}/enable", "enable-webhook", NodesWrite},

		{"GET /sip/openapi.json", "describe-sip-api", Authenticated},
		{"GET /sip/token", "get-sip-token", ClusterWrite}, // a gateway can enter any meeting that admits callers
		{"GET /sip/accounts", "list-sip-accounts", SIPRead},
		{"DELETE /sip/accounts/{name}", "delete-sip-account", SIPWrite},
		{"GET /sip/accounts/{name}", "get-sip-account", SIPRead},
		{"PUT /sip/accounts/{name}", "put-sip-account", SIPWrite},
		{"GET /sip/blocks", "list-sip-blocks", SIPRead},
		{"DELETE /sip/blocks/{kind}/{value}", "delete-sip-block", SIPWrite},
		{"PUT /sip/blocks/{kind}/{value}", "put-sip-block", SIPWrite},
		{"GET /sip/calls", "list-sip-calls", SIPRead},
		{"DELETE /sip/calls/{id}", "end-sip-call", SIPWrite},
		{"POST /sip/calls/{id}/transfer", "transfer-sip-call", SIPWrite},
		{"GET /sip/cdrs", "list-sip-cdrs", CDRsRead},
		{"GET /sip/cdrs.csv", "export-sip-cdrs", CDRsRead},
		{"GET /sip/gateways", "list-sip-gateways", SIPRead},
		{"GET /sip/policy", "get-sip-policy", SIPRead},
		{"PUT /sip/policy", "put-sip-policy", SIPWrite},
		{"GET /sip/registrations", "list-sip-registrations", SIPRead},
		{"GET /sip/routes", "list-sip-routes", SIPRead},
		{"DELETE /sip/routes/{name}", "delete-sip-route", SIPWrite},
		{"GET /sip/routes/{name}", "get-sip-route", SIPRead},
		{"PUT /sip/routes/{name}", "put-sip-route", SIPWrite},
		{"GET /sip/trunks", "list-sip-trunks", SIPRead},
		{"DELETE /sip/trunks/{name}", "delete-sip-trunk", SIPWrite},
		{"GET /sip/trunks/{name}", "get-sip-trunk", SIPRead},
		{"PUT /sip/trunks/{name}", "put-sip-trunk", SIPWrite},

		{"GET /messaging/openapi.json", "describe-messaging-api", Authenticated},
		{"GET /messaging/settings", "list-messaging-settings", MessagingRead},
		{"GET /messaging/settings/contacts", "get-messaging-contacts", MessagingRead},
		{"PUT /messaging/settings/contacts", "set-messaging-contacts", MessagingWrite},
		{"GET /messaging/settings/downloads", "get-messaging-downloads", MessagingRead},
		{"PUT /messaging/settings/downloads", "set-messaging-downloads", MessagingWrite},
		{"GET /messaging/settings/retention", "get-messaging-retention", MessagingRead},
		{"PUT /messaging/settings/retention", "set-messaging-retention", MessagingWrite},
		{"GET /messaging/settings/uploads", "get-messaging-uploads", MessagingRead},
		{"PUT /messaging/settings/uploads", "set-messaging-uploads", MessagingWrite},
		{"POST /messaging/expire", "expire-messages", MessagingWrite},
		{"POST /messaging/accounts/{account}/erase", "erase-messaging-account", MessagingWrite},
		{"GET /messaging/bots/{account}/users", "list-bot-users", MessagingRead},
	}
}
