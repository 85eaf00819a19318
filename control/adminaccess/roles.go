// Package adminaccess authorizes and audits the requests to the admin listener.
//
// Wrap the listener's handler with [Gate.Wrap]. Each operation declares its permission with [Require].
//
// Guarantees:
//   - A route without a declared permission is refused to everyone but the holder of the unnamed admin token.
//   - Every change and every refusal is reported with its actor.
//   - A named token is stored only as a hash, and cannot create other named tokens.
//   - A handler gets its request's grant.Caller from [GetCaller], so that what it issues ends with the caller.
//   - The unnamed token needs neither the database nor the identity service.
package adminaccess

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Permission allows a group of operations.
type Permission string

// The permissions. Their comments are the text of docs/reference/permissions.md.
const (
	StatusRead         Permission = "status:read"         // Health, `doctor`, nodes, webhook queues, backup status
	ConfigRead         Permission = "config:read"         // The masked configuration, and validation
	ConfigWrite        Permission = "config:write"        // Changing the settings
	MeetingsRead       Permission = "meetings:read"       // Meetings, participants and their quality
	MeetingsWrite      Permission = "meetings:write"      // Ending meetings, removing participants, encryption policies
	MeetingsCreate     Permission = "meetings:create"     // Creating rooms, and issuing tokens that join any room
	RecordingsRead     Permission = "recordings:read"     // The list of recordings
	RecordingsWrite    Permission = "recordings:write"    // Starting and stopping recordings and live streams
	RecordingsDownload Permission = "recordings:download" // The content of recordings
	RecordingsDelete   Permission = "recordings:delete"   // Deleting recordings
	TURNRead           Permission = "turn:read"           // TURN allocations
	TURNWrite          Permission = "turn:write"          // Deleting TURN allocations
	SIPRead            Permission = "sip:read"            // SIP settings and live calls
	SIPWrite           Permission = "sip:write"           // Changing SIP settings and live calls
	CDRsRead           Permission = "cdrs:read"           // Call detail records and SIP traces
	MessagingRead      Permission = "messaging:read"      // Messaging settings; spaces and their members
	MessagingWrite     Permission = "messaging:write"     // Changing messaging settings and spaces; expiry and erasure; whether an account is under a legal hold
	NodesWrite         Permission = "nodes:write"         // Draining and upgrading nodes, resuming webhooks
	ClusterWrite       Permission = "cluster:write"       // Cluster membership, join tokens, and the tokens of SIP gateways and of streaming and captions connectors
	BackupsWrite       Permission = "backups:write"       // Starting a backup
	AuditRead          Permission = "audit:read"          // The activity log, and the metadata of messages and files
	HistoryRead        Permission = "history:read"        // The meeting history
	LogsRead           Permission = "logs:read"           // Recent logs
	ReportsRead        Permission = "reports:read"        // Usage reports and storage use
	TokensRead         Permission = "tokens:read"         // Listing named tokens and other grants
	TokensCreate       Permission = "tokens:create"       // Creating named tokens and application keys; transferring grants
	TokensRevoke       Permission = "tokens:revoke"       // Revoking named tokens and other grants
)

// Operator is the role that has every permission.
const Operator = "operator"

// Role is a named set of permissions.
type Role struct {
	Name        string       `json:"name"`
	Permissions []Permission `json:"permissions" nullable:"false"`
}

// ListRoles returns all roles. Accounts can hold the first four.
func ListRoles() []Role {
	viewer := []Permission{StatusRead, MeetingsRead, TURNRead, SIPRead, ReportsRead}
	integration := []Permission{MeetingsRead, MeetingsWrite, MeetingsCreate, RecordingsRead, RecordingsWrite, RecordingsDownload}
	admin := mergePermissions(viewer, integration, []Permission{
		ConfigRead, ConfigWrite, RecordingsDelete, TURNWrite, SIPWrite, CDRsRead, MessagingRead, MessagingWrite, NodesWrite, BackupsWrite, TokensRead, TokensCreate, TokensRevoke,
		HistoryRead, LogsRead,
	})
	return []Role{
		// A cluster join token yields the installation's secrets, and so every other permission.
		{Operator, mergePermissions(admin, []Permission{ClusterWrite, AuditRead})},
		{"admin", admin},
		{"security", mergePermissions(viewer, []Permission{ConfigRead, TURNWrite, CDRsRead, MessagingRead, AuditRead, HistoryRead, LogsRead, TokensRead, TokensRevoke})},
		{"compliance", mergePermissions([]Permission{RecordingsRead, RecordingsDownload, CDRsRead, MessagingRead, AuditRead, HistoryRead, ReportsRead})},
		{"viewer", mergePermissions(viewer)},
		{"integration", mergePermissions(integration)},
	}
}

func mergePermissions(lists ...[]Permission) []Permission {
	merged := append([]Permission{}, slices.Concat(lists...)...)
	slices.Sort(merged)
	return slices.Compact(merged)
}

// collectPermissions returns the union of the roles' permissions. Unknown roles have none.
func collectPermissions(roles []string) []Permission {
	var lists [][]Permission
	for _, role := range ListRoles() {
		if slices.Contains(roles, role.Name) {
			lists = append(lists, role.Permissions)
		}
	}
	return mergePermissions(lists...)
}

// The kinds of principals.
const (
	KindAdminToken = "adminToken"
	KindNamedToken = "namedToken"
	KindAccount    = "account"
)

// Principal is an authenticated caller.
type Principal struct {
	Actor       string       `json:"actor" doc:"Name in the activity log: admin-token, token:NAME or an account ID."`
	Kind        string       `json:"kind" enum:"adminToken,namedToken,account"`
	Name        string       `json:"name"`
	Roles       []string     `json:"roles" nullable:"false"`
	Permissions []Permission `json:"permissions" nullable:"false"`
	ExpiresAt   time.Time    `json:"expiresAt,omitzero" required:"false" doc:"Expiry of the presented token."`

	// Lineage is what the presented credential ends with.
	Lineage grant.Lineage `json:"-"`
	// Restricted is set if the device policy restricts the account's device.
	Restricted bool `json:"-"`
}

// NewAccountPrincipal returns the principal of a signed-in account.
func NewAccountPrincipal(id, name string, roles []string, expires time.Time) Principal {
	return Principal{Actor: id, Kind: KindAccount, Name: name, Roles: append([]string{}, roles...), Permissions: collectPermissions(roles), ExpiresAt: expires.UTC()}
}

func newAdminTokenPrincipal() Principal {
	roles := []string{Operator}
	return Principal{Actor: AdminTokenActor, Kind: KindAdminToken, Name: "admin-token", Roles: roles, Permissions: collectPermissions(roles)}
}

// newTokenPrincipal withholds TokensCreate, so that a token cannot outlive its expiry or revocation.
func newTokenPrincipal(t Token) Principal {
	permissions := slices.DeleteFunc(collectPermissions(t.Roles), func(p Permission) bool { return p == TokensCreate })
	return Principal{Actor: "token:" + t.Name, Kind: KindNamedToken, Name: t.Name, Roles: t.Roles, Permissions: permissions, ExpiresAt: t.ExpiresAt, Lineage: grant.Lineage{Grant: t.Grant}}
}

// HasPermission reports whether the principal has a permission.
func (p Principal) HasPermission(wanted Permission) bool {
	return slices.Contains(p.Permissions, wanted)
}

// checkGrant refuses unknown roles, and roles with a permission that the principal lacks.
func (p Principal) checkGrant(roles []string) error {
	for _, role := range roles {
		permissions := collectPermissions([]string{role})
		if len(permissions) == 0 {
			return fmt.Errorf("%w: unknown role %q", ErrInvalid, role)
		}
		for _, permission := range permissions {
			if !p.HasPermission(permission) {
				return fmt.Errorf("%w: the role %s includes %s", ErrEscalation, role, permission)
			}
		}
	}
	return nil
}

// request is the gate's state of one authorized request. A forwarded one has only an issuer.
type request struct {
	principal Principal
	issuer    grant.Caller
	object    string
}

func newRequest(p Principal, object string) *request {
	return &request{principal: p, issuer: p.toCaller(), object: object}
}

type requestKey struct{}

// GetPrincipal returns the caller whom a Gate or AdmitAdminToken has authenticated, and otherwise one
// without roles or permissions. Only a request's handler calls it, and passes the result on as a parameter.
func GetPrincipal(ctx context.Context) Principal {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		return r.principal
	}
	return Principal{}
}

// GetCaller returns a request's principal as the issuer of credentials, also if another node has forwarded it.
func GetCaller(ctx context.Context) grant.Caller {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		return r.issuer
	}
	return grant.Caller{}
}

// SetObject replaces the object in the request's audit record, which by default consists of its
// path parameters.
func SetObject(ctx context.Context, object string) {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		r.object = object
	}
}

// AdminTokenActor is the actor of requests with the admin token of the data directory.
const AdminTokenActor = "admin-token"
