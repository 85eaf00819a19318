package wire

import (
	"time"
)

// Types of a directory connection.
const (
	DirectorySCIM = "scim"
	DirectoryLDAP = "ldap"
	DirectoryCSV  = "csv"
)

// Values of DirectorySettings.LinkBy.
const (
	LinkByExternalID = "externalId"
	LinkByUserName   = "userName"
)

// Problem codes of accounts whose password an LDAP directory checks.
const (
	CodeDirectoryUnavailable = "password_directory_unavailable"
	CodePasswordExpired      = "password_expired"
	CodePasswordManaged      = "password_managed"
)

// DirectorySettings configures a source of accounts and groups.
type DirectorySettings struct {
	Name          string        `json:"name" maxLength:"256"`
	Type          string        `json:"type" enum:"scim,ldap,csv" doc:"It cannot be changed. A csv directory only records the identifiers of imported users, for single sign-on."`
	Paused        bool          `json:"paused,omitempty" doc:"Stops scheduled LDAP synchronization, or refuses SCIM requests."`
	SSOProvider   string        `json:"ssoProvider,omitempty" maxLength:"64" doc:"ID of the single sign-on provider through which the directory's users sign in."`
	LinkBy        string        `json:"linkBy,omitempty" enum:"externalId,userName" doc:"Attribute that the provider's claim must match at a user's first sign-in. Default: externalId. With viaAppliance it cannot be changed."`
	AdoptExisting bool          `json:"adoptExisting,omitempty" doc:"Take over existing accounts with the same email address, except those of officers and operators. Otherwise they are conflicts."`
	ViaAppliance  bool          `json:"viaAppliance,omitempty" doc:"SCIM only: accept requests through the appliance, which then sees the token, and restrict the token accordingly. It cannot be changed."`
	LDAP          *LDAPSettings `json:"ldap,omitempty" doc:"Required for the type ldap."`
}

// LDAPSettings describes an LDAP server. Empty filters and attributes select the defaults of
// OpenLDAP or Active Directory, whichever the server is.
type LDAPSettings struct {
	URL            string `json:"url" maxLength:"300" doc:"ldaps://HOST, or ldap://HOST for StartTLS."`
	Plaintext      bool   `json:"plaintext,omitempty" doc:"Do not use StartTLS with ldap://. The password is then sent unencrypted."`
	CACertificates string `json:"caCertificates,omitempty" maxLength:"32768" doc:"PEM. Default: the system's trust roots."`
	BindDN         string `json:"bindDn,omitempty" maxLength:"1024" doc:"Empty: anonymous."`
	BindPassword   string `json:"bindPassword,omitempty" maxLength:"1024" doc:"Never returned. An update may omit it unless url, fallbackUrls, plaintext, caCertificates, pinnedCertificates or bindDn changes."`
	BaseDN         string `json:"baseDn" maxLength:"1024"`
	UserFilter     string `json:"userFilter,omitempty" maxLength:"2048" doc:"RFC 4515."`
	GroupBaseDN    string `json:"groupBaseDn,omitempty" maxLength:"1024" doc:"Default: baseDn."`
	GroupFilter    string `json:"groupFilter,omitempty" maxLength:"2048"`
	SkipGroups     bool   `json:"skipGroups,omitempty" doc:"Synchronize users only."`

	IDAttribute       string `json:"idAttribute,omitempty" maxLength:"64" doc:"Default: entryUUID or objectGUID."`
	UserNameAttribute string `json:"userNameAttribute,omitempty" maxLength:"64" doc:"Default: uid or userPrincipalName."`
	EmailAttribute    string `json:"emailAttribute,omitempty" maxLength:"64" doc:"Default: mail; in Active Directory, userPrincipalName if that is empty."`
	NameAttribute     string `json:"nameAttribute,omitempty" maxLength:"64" doc:"Default: displayName, or cn if that is empty."`

	IntervalSeconds   int `json:"intervalSeconds,omitempty" minimum:"5" maximum:"86400" doc:"Time between synchronizations. Default: 60."`
	MaxRemovalPercent int `json:"maxRemovalPercent,omitempty" minimum:"1" maximum:"100" doc:"A synchronization is blocked if more than five, and more than this share, of the users or groups have disappeared. Default: 10; 100 turns the guard off."`

	FallbackURLs       *string `json:"fallbackUrls,omitempty" maxLength:"2200" doc:"Up to seven more servers of the same directory, separated by spaces. An update without it keeps the stored value."`
	PinnedCertificates *string `json:"pinnedCertificates,omitempty" maxLength:"2048" doc:"SHA-256 fingerprints of the servers' certificates, separated by spaces. They replace the system's trust roots. An update without it keeps the stored value."`
	ClientCertificate  *string `json:"clientCertificate,omitempty" maxLength:"16384" doc:"PEM, with any intermediate certificates. An update without it keeps the stored value."`
	ClientKey          string  `json:"clientKey,omitempty" maxLength:"8192" doc:"PEM, unencrypted. Never returned. An update may omit it."`
	PasswordSignIn     *bool   `json:"passwordSignIn,omitempty" doc:"Users sign in with their directory password. Only an operator can turn it on, or change the servers while it is on. An update without it keeps the stored value."`
}

// DirectoryConnection is a configured source of accounts and groups, with its status.
type DirectoryConnection struct {
	ID string `json:"id"`
	DirectorySettings
	Created time.Time `json:"created"`
	Token   string    `json:"token,omitempty" doc:"SCIM bearer token. Returned only when it is issued."`
	Users   int       `json:"users" doc:"Number of accounts that the directory lists."`
	Groups  int       `json:"groups"`

	LastSuccess time.Time   `json:"lastSuccess,omitzero" doc:"Last complete LDAP synchronization, or last SCIM request to within a minute."`
	Running     bool        `json:"running" doc:"A synchronization or dry run is in progress."`
	NextSync    time.Time   `json:"nextSync,omitzero"`
	LastSync    *SyncReport `json:"lastSync,omitempty" doc:"In a list, reports have no changes and problems."`
	LastDryRun  *SyncReport `json:"lastDryRun,omitempty"`

	TokenEnded string `json:"tokenEnded,omitempty" doc:"Why the SCIM token has ended; absent while it is valid. After account-ended or role-lost, it can still disable users."`

	ConfirmationCode  string `json:"confirmationCode,omitempty" doc:"With this code, KMS officers confirm the settings of password sign-in for all users."`
	ConfirmationBasis string `json:"confirmationBasis,omitempty" doc:"Opaque. From it, the KMS tells whether these settings await confirmation."`
}

// DirectoryConnections lists the directories of an organisation by name.
type DirectoryConnections struct {
	Directories []DirectoryConnection `json:"directories" nullable:"false"`
}

// SyncRequest starts an LDAP synchronization.
type SyncRequest struct {
	DryRun        bool `json:"dryRun,omitempty" doc:"Report what would change, and change nothing."`
	AllowRemovals int  `json:"allowRemovals,omitempty" minimum:"0" doc:"Confirms this many removals, as counted by a blocked report."`
}

// Values of SyncReport.Outcome.
const (
	SyncSucceeded = "succeeded"
	SyncBlocked   = "blocked"
	SyncFailed    = "failed"
)

// SyncReport is the result of an LDAP synchronization or dry run.
type SyncReport struct {
	Outcome  string    `json:"outcome" enum:"succeeded,blocked,failed" doc:"blocked: the mass removal guard stopped it."`
	Error    string    `json:"error,omitempty"`
	Hint     string    `json:"hint,omitempty"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished"`
	Removals int       `json:"removals" doc:"Active users that disappeared, plus groups that disappeared or lost all members."`
	ProvisioningReport
}

// ProvisioningReport counts the changes of a synchronization or an import, and shows the first ones.
type ProvisioningReport struct {
	Users              int `json:"users" doc:"Number of users in the source."`
	Created            int `json:"created"`
	Updated            int `json:"updated"`
	Disabled           int `json:"disabled"`
	Enabled            int `json:"enabled"`
	GroupsCreated      int `json:"groupsCreated"`
	GroupsUpdated      int `json:"groupsUpdated"`
	MembershipsAdded   int `json:"membershipsAdded"`
	MembershipsRemoved int `json:"membershipsRemoved"`
	ProblemCount       int `json:"problemCount"`
	CodesRevoked       int `json:"codesRevoked,omitempty" doc:"Number of accounts whose unused password code ends, because their roles or address change or they are disabled."`

	Changes  []ProvisioningChange  `json:"changes,omitempty" doc:"The first 100."`
	Problems []ProvisioningProblem `json:"problems,omitempty" doc:"The first 50."`
}

// ProvisioningChange is one change to an account or a group.
type ProvisioningChange struct {
	Action      string `json:"action" enum:"create,adopt,update,disable,enable,createGroup,updateGroup"`
	Subject     string `json:"subject" doc:"Email address or group name."`
	Roles       string `json:"roles,omitempty" doc:"The roles of a new account, or the new roles of an existing one, separated by spaces."`
	Name        string `json:"name,omitempty" doc:"Name of the account after the change."`
	RevokesCode bool   `json:"revokesCode,omitempty" doc:"The change ends an unused password code."`
}

// ProvisioningProblem is an entry or a row that cannot be applied.
type ProvisioningProblem struct {
	Row     int    `json:"row,omitempty" doc:"Line of the CSV file, counted from 1."`
	Subject string `json:"subject,omitempty" doc:"DN or email address."`
	Message string `json:"message"`
}

// DirectoryTest is the result of an LDAP connection test. It lists the steps of each server, from
// connect to the first that failed.
type DirectoryTest struct {
	OK    bool                `json:"ok"`
	Steps []DirectoryTestStep `json:"steps" nullable:"false"`
}

// DirectoryTestStep is one step of a connection test.
type DirectoryTestStep struct {
	Step   string `json:"step" enum:"connect,tls,bind,server,users,groups"`
	Status string `json:"status" enum:"ok,warn,fail"`
	Detail string `json:"detail"`
	Hint   string `json:"hint,omitempty"`
}

// UserImportChunkBytes is the size limit of one chunk of a CSV file. It fits a request of the secure
// channel.
const UserImportChunkBytes = 40_000

// UserImport is an upload of a CSV file.
type UserImport struct {
	ID         string    `json:"id"`
	Expires    time.Time `json:"expires"`
	ChunkBytes int       `json:"chunkBytes" doc:"Size limit of a chunk."`
	MaxChunks  int       `json:"maxChunks"`
}

// UserImportChunk is a part of the file.
type UserImportChunk struct {
	Data string `json:"data" maxLength:"53336" doc:"The file's bytes, unconverted, in base64."`
}

// UserImportRequest checks or applies an uploaded file.
type UserImportRequest struct {
	Chunks        int    `json:"chunks" minimum:"1" maximum:"128" doc:"Number of chunks in the file."`
	DryRun        bool   `json:"dryRun,omitempty" doc:"Report what would change, and change nothing."`
	Encoding      string `json:"encoding,omitempty" maxLength:"40" doc:"Label of the WHATWG Encoding Standard, such as shift_jis. The default is utf-8. A byte order mark overrides it."`
	Directory     string `json:"directory,omitempty" maxLength:"64" doc:"ID of a csv directory in which to record the users, for single sign-on."`
	PasswordCodes bool   `json:"passwordCodes,omitempty" doc:"Issue a code to set a password for each new, active account."`
	Plan          string `json:"plan,omitempty" maxLength:"64" doc:"The plan of a dry run. If the import would now make other changes, it makes none and reports them."`
}

// UserImportReport is the result of an import. If it has a problem, nothing was changed.
type UserImportReport struct {
	Applied        bool     `json:"applied"`
	Encoding       string   `json:"encoding,omitempty"`
	NeedsEncoding  bool     `json:"needsEncoding,omitempty" doc:"The file cannot be decoded. Repeat the request with its encoding."`
	IgnoredColumns []string `json:"ignoredColumns,omitempty"`
	Plan           string   `json:"plan,omitempty" doc:"Digest of all changes, including those that the report does not list."`
	PlanChanged    bool     `json:"planChanged,omitempty" doc:"Nothing was changed, because the plan differs from that of the request."`
	ProvisioningReport
}

// PasswordCode lets an imported user set a password with PUT /v1/password.
type PasswordCode struct {
	Email   string    `json:"email"`
	Code    string    `json:"code"`
	Expires time.Time `json:"expires"`
}

// PasswordCodes is a page of the codes of an import, ordered by email address.
type PasswordCodes struct {
	Codes []PasswordCode `json:"codes" nullable:"false"`
}

// TokenGroups lists the groups of the user of a token.
type TokenGroups struct {
	Groups []string `json:"groups" nullable:"false" doc:"Group IDs."`
}
