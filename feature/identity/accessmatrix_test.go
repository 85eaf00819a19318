package identity_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The roles that may use an operation on the objects of another user.
const (
	allRoles        = "member moderator support admin security compliance operator"
	accountAdmins   = "admin operator"
	accountOfficers = "admin security operator"
	operatorsOnly   = "operator"
)

const (
	ldapBody     = `{"name":"LDAP {n}","type":"ldap","ldap":{"url":"ldap://{server}","plaintext":true,"baseDn":"dc=example"}}`
	scimBody     = `{"name":"SCIM {n}","type":"scim"}`
	providerBody = `{"name":"IdP","mailDomains":["example.org"],"enabled":false,"origins":["https://meet.example.org"],"privateNetwork":true,"oidc":{"issuer":"https://{server}/{n}","clientId":"sotto"}}`
	clientBody   = `{"name":"App","confidential":true,"grantTypes":["authorization_code"],"redirectUris":["https://app.example/cb"],"scopes":["profile"]}`
	transferBody = `{"to":"{admin}"}`
	mailBody     = `{"server":{"address":"{server}","security":"none"},"from":"sotto@example.org","linkUrl":"https://meet.example.org","language":"en"}`
	logoBody     = `{"image":"iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNkYPhfDwAChwGA60e6kgAAAABJRU5ErkJggg=="}`
	switchesBody = `{"switches":{"recording":true}}`
)

// accessRule is the expected access to an administrative operation. Each {name} in the path and the
// body becomes a new object of that kind.
type accessRule struct {
	path, body, roles string
	// unaudited is the reason why a successful request other than GET leaves no audit record.
	unaudited string
	// auditedIn is the organisation whose log has the record of a success; empty: the caller's.
	auditedIn string
	// status is the error that permitted callers get; 0: they succeed.
	status int
}

var accessRules = map[string]accessRule{
	"audit":                       {path: "/v1/audit", roles: "security compliance operator"},
	"search-custodians":           {path: "/v1/custodians?search=a", roles: "compliance"},
	"look-up-for-support":         {path: "/v1/support/lookup", body: `{"email":"alice@example.org","reason":"ticket 7"}`, roles: "support"},
	"list-organisations":          {path: "/v1/organisations", roles: allRoles},
	"create-organisation":         {path: "/v1/organisations", body: `{"domain":"o{n}.example","name":"Other"}`, roles: operatorsOnly, auditedIn: "o{n}.example"},
	"get-organisation":            {path: "/v1/organisations/example.org", roles: allRoles},
	"change-organisation":         {path: "/v1/organisations/example.org", body: `{"name":"Example {n}","mailDomains":["example.org"]}`, roles: accountAdmins},
	"get-policy":                  {path: "/v1/policies/example.org", roles: allRoles},
	"change-policy":               {path: "/v1/policies/example.org", body: supportPolicy, roles: accountAdmins},
	"list-signing-keys":           {path: "/v1/signing-keys", roles: operatorsOnly},
	"change-signing-key":          {path: "/v1/signing-keys", body: `{}`, roles: operatorsOnly},
	"get-second-factor-policy":    {path: "/v1/second-factor-policy", roles: allRoles},
	"change-second-factor-policy": {path: "/v1/second-factor-policy", body: `{"required":"none"}`, roles: accountAdmins},

	"get-device-policy":       {path: "/v1/device-policy", roles: allRoles},
	"change-device-policy":    {path: "/v1/device-policy", body: `{"lockSeconds":0,"unmanaged":"allow"}`, roles: accountAdmins},
	"list-enrollment-tokens":  {path: "/v1/enrollment-tokens", roles: accountOfficers},
	"create-enrollment-token": {path: "/v1/enrollment-tokens", body: `{"name":"Laptops"}`, roles: accountAdmins},
	"revoke-enrollment-token": {path: "/v1/enrollment-tokens/{enrollmentToken}", roles: accountAdmins},

	"list-users":             {path: "/v1/users", roles: accountOfficers},
	"get-user":               {path: "/v1/users/{user}", roles: accountOfficers},
	"change-user":            {path: "/v1/users/{user}", body: `{"state":"disabled"}`, roles: accountOfficers},
	"delete-user":            {path: "/v1/users/{user}", roles: accountAdmins},
	"delete-user-photo":      {path: "/v1/users/{user}/photo", roles: accountAdmins},
	"reset-user":             {path: "/v1/users/{user}/reset", roles: accountAdmins},
	"list-user-groups":       {path: "/v1/users/{user}/groups", roles: accountOfficers},
	"list-user-factors":      {path: "/v1/users/{user}/factors", roles: accountOfficers},
	"reset-user-factors":     {path: "/v1/users/{user}/factors", roles: accountAdmins},
	"list-user-devices":      {path: "/v1/users/{user}/devices", roles: accountOfficers},
	"sign-out-user":          {path: "/v1/users/{user}/devices", roles: accountOfficers},
	"sign-out-user-device":   {path: "/v1/users/{user}/devices/{device}", roles: accountOfficers},
	"list-signed-in-devices": {path: "/v1/signed-in-devices", roles: accountOfficers},
	"get-wipe-scope":         {path: "/v1/users/{user}/wipe-scope", roles: accountOfficers},
	"search-deleted-users":   {path: "/v1/deleted-users?search=a", roles: accountOfficers},
	"request-wipe":           {path: "/v1/users/{user}/wipes", body: `{}`, roles: accountOfficers},
	"list-wipes":             {path: "/v1/wipes", roles: accountOfficers},
	"list-invitations":       {path: "/v1/invitations", roles: accountAdmins},
	"invite":                 {path: "/v1/invitations", body: `{"email":"new{n}@example.org"}`, roles: accountAdmins},
	"uninvite":               {path: "/v1/invitations/{invitation}", roles: accountAdmins},

	"list-grants":          {path: "/v1/grants?all=true", roles: accountOfficers},
	"revoke-grant":         {path: "/v1/grants/{invitation}", roles: accountOfficers},
	"revoke-user-grants":   {path: "/v1/users/{user}/grants", roles: accountOfficers},
	"transfer-grant":       {path: "/v1/grants/{client}/transfer", body: transferBody, roles: accountAdmins},
	"transfer-bot":         {path: "/v1/bots/{bot}/transfer", body: transferBody, roles: accountAdmins},
	"transfer-user-grants": {path: "/v1/users/{user}/grants/transfer", body: transferBody, roles: accountAdmins},
	"transfer-user-bots":   {path: "/v1/users/{user}/bots/transfer", body: transferBody, roles: accountAdmins},
	"forget-custodian":     {path: "/v1/custodians/{deletedUser}", roles: "compliance"},

	"list-groups":         {path: "/v1/groups", roles: accountOfficers},
	"look-up-groups":      {path: "/v1/group-names?ids={group}", roles: accountOfficers},
	"create-group":        {path: "/v1/groups", body: `{"name":"Team {n}"}`, roles: accountAdmins},
	"delete-group":        {path: "/v1/groups/{group}", roles: accountAdmins},
	"list-group-members":  {path: "/v1/groups/{group}/members", roles: accountOfficers},
	"add-group-member":    {path: "/v1/groups/{group}/members/{user}", roles: accountAdmins},
	"remove-group-member": {path: "/v1/groups/{group}/members/{groupMember}", roles: accountAdmins},

	"get-features":          {path: "/v1/features", roles: accountOfficers},
	"change-features":       {path: "/v1/features", body: switchesBody, roles: accountAdmins},
	"get-group-features":    {path: "/v1/groups/{group}/features", roles: accountOfficers},
	"change-group-features": {path: "/v1/groups/{group}/features", body: switchesBody, roles: accountAdmins},
	"get-user-features":     {path: "/v1/users/{user}/features", roles: accountOfficers},
	"change-user-features":  {path: "/v1/users/{user}/features", body: switchesBody, roles: accountAdmins},

	"list-feature-limits":  {path: "/v1/feature-limits", roles: accountOfficers},
	"list-feature-users":   {path: "/v1/feature-limits/files/users", roles: accountOfficers},
	"set-feature-limit":    {path: "/v1/feature-limits/files", body: `{"users":5}`, roles: accountAdmins},
	"remove-feature-limit": {path: "/v1/feature-limits/files", roles: accountAdmins},

	"get-mail":    {path: "/v1/mail", roles: accountAdmins},
	"set-mail":    {path: "/v1/mail", body: mailBody, roles: accountAdmins},
	"delete-mail": {path: "/v1/mail", roles: accountAdmins},
	"test-mail":   {path: "/v1/mail/test", body: `{"to":"alice@example.org"}`, roles: accountAdmins, status: http.StatusConflict},
	"mail-code":   {path: "/v1/mail/codes", body: `{"email":"invalid"}`, roles: accountAdmins, status: http.StatusBadRequest},
	"set-logo":    {path: "/v1/branding/logo", body: logoBody, roles: accountAdmins},
	"remove-logo": {path: "/v1/branding/logo", roles: accountAdmins},

	"list-provider-presets":  {path: "/v1/provider-presets?origins=https://meet.example.org", roles: accountOfficers},
	"list-provider-problems": {path: "/v1/providers/{provider}/problems", roles: accountOfficers},

	"list-providers":     {path: "/v1/providers", roles: accountOfficers},
	"create-provider":    {path: "/v1/providers", body: providerBody, roles: accountAdmins},
	"get-provider":       {path: "/v1/providers/{provider}", roles: accountOfficers},
	"change-provider":    {path: "/v1/providers/{provider}", body: providerBody, roles: accountAdmins},
	"delete-provider":    {path: "/v1/providers/{provider}", roles: accountAdmins},
	"test-provider":      {path: "/v1/providers/{provider}/test", roles: accountAdmins},
	"begin-test-sign-in": {path: "/v1/providers/{provider}/test-sign-in", body: `{"origin":"https://meet.example.org"}`, roles: accountAdmins, status: http.StatusBadGateway},
	"list-user-links":    {path: "/v1/users/{user}/links", roles: accountOfficers},
	"link-user":          {path: "/v1/users/{user}/links/{provider}", body: `{"subject":"s{n}"}`, roles: accountAdmins},
	"unlink-user":        {path: "/v1/users/{linkedUser}/links/{provider}", roles: accountAdmins},

	"list-directories":       {path: "/v1/directories", roles: accountOfficers},
	"create-directory":       {path: "/v1/directories", body: scimBody, roles: accountAdmins},
	"get-directory":          {path: "/v1/directories/{scim}", roles: accountOfficers},
	"change-directory":       {path: "/v1/directories/{scim}", body: scimBody, roles: accountAdmins},
	"delete-directory":       {path: "/v1/directories/{scim}", roles: accountAdmins},
	"rotate-directory-token": {path: "/v1/directories/{scim}/token", roles: accountAdmins},
	"detach-directory-user":  {path: "/v1/directories/{csv}/users/{importedUser}", roles: accountAdmins},
	"test-directory":         {path: "/v1/directories/{ldap}/test", roles: accountAdmins, unaudited: "it changes nothing"},
	"sync-directory":         {path: "/v1/directories/{ldap}/sync", body: `{}`, roles: accountAdmins},
	"create-user-import":     {path: "/v1/user-imports", roles: accountAdmins, unaudited: "only running the import changes accounts"},
	"put-user-import-chunk":  {path: "/v1/user-imports/{import}/chunks/0", body: `{"data":"{rows}"}`, roles: accountAdmins, unaudited: "only running the import changes accounts"},
	"run-user-import":        {path: "/v1/user-imports/{upload}/run", body: `{"chunks":1}`, roles: accountAdmins},
	"list-user-import-codes": {path: "/v1/user-imports/{import}/codes", roles: accountAdmins},

	"get-bot-policy":              {path: "/v1/bot-policy", roles: allRoles},
	"change-bot-policy":           {path: "/v1/bot-policy", body: `{"allowNew":false}`, roles: accountAdmins},
	"list-apps":                   {path: "/v1/apps", roles: allRoles},
	"get-app":                     {path: "/v1/apps/{bot}", roles: accountOfficers},
	"change-app":                  {path: "/v1/apps/{bot}", body: `{"listed":false}`, roles: accountOfficers},
	"list-bots":                   {path: "/v1/bots", roles: allRoles},
	"create-bot":                  {path: "/v1/bots", body: `{"name":"Echo","thumbprint":"{thumbprint}"}`, roles: allRoles},
	"get-bot":                     {path: "/v1/bots/{bot}", roles: accountOfficers},
	"change-bot":                  {path: "/v1/bots/{bot}", body: `{"allowed":true}`, roles: accountOfficers},
	"delete-bot":                  {path: "/v1/bots/{bot}", roles: accountAdmins},
	"list-integrations":           {path: "/v1/integrations", roles: allRoles},
	"change-integration":          {path: "/v1/integrations/{integration}", body: `{"allowed":true}`, roles: accountOfficers},
	"delete-integration":          {path: "/v1/integrations/{integration}", roles: accountAdmins},
	"list-integration-approvals":  {path: "/v1/integrations/{integration}/approvals", roles: accountOfficers},
	"list-oauth-clients":          {path: "/v1/oauth/clients", roles: allRoles},
	"create-oauth-client":         {path: "/v1/oauth/clients", body: clientBody, roles: allRoles},
	"get-oauth-client":            {path: "/v1/oauth/clients/{client}", roles: allRoles},
	"change-oauth-client":         {path: "/v1/oauth/clients/{client}", body: `{"name":"App","redirectUris":["https://app.example/cb"],"scopes":["profile"]}`, roles: accountAdmins},
	"replace-oauth-client-secret": {path: "/v1/oauth/clients/{client}/secret", roles: accountAdmins},
	"delete-oauth-client":         {path: "/v1/oauth/clients/{client}", roles: accountAdmins},
}

const supportPolicy = `{"signUp":"invitation","guests":true,"meetings":"everybody","sessionSeconds":86400,"idleSeconds":0,"supportAccess":"account"}`

// selfServiceOperations need a session but no role, besides those under /v1/me.
var selfServiceOperations = []string{
	"sign-out", "my-devices", "sign-out-device", "sign-out-everywhere", "search-directory", "search-directory-groups", "look-up-directory", "get-photo",
	"create-integration", "list-approvals", "create-approval", "delete-approval", "describe-oauth-request", "decide-oauth-request",
	"set-device-nickname", "delete-device-nickname",
}

// accessFixtures creates the objects of requests.
type accessFixtures struct {
	*rig
	admin   device
	server  string // closes every connection
	count   int
	objects map[string]string
	owner   device // of {user}
	// uploader owns {import}, which no other account can see.
	uploader device
}

var fixtureName = regexp.MustCompile(`\{\w+\}`)

func (f *accessFixtures) expand(text string) string {
	return fixtureName.ReplaceAllStringFunc(text, func(name string) string {
		if f.objects[name] == "" {
			f.objects[name] = f.create(name)
		}
		return f.objects[name]
	})
}

func (f *accessFixtures) send(by device, method, path, body string, out any) error {
	var in any
	if body != "" {
		in = json.RawMessage(f.expand(body))
	}
	return by.Do(f.Context(), method, f.expand(path), in, out)
}

// prepare sends a request that must succeed, and returns the ID in its response.
func (f *accessFixtures) prepare(by *device, method, path, body string) string {
	var raw json.RawMessage
	var out any = &raw
	if method == http.MethodPut {
		out = nil
	}
	if err := f.send(*by, method, path, body, out); err != nil {
		f.Fatalf("fixture %s %s: %v", method, path, err)
	}
	var created struct{ ID string }
	_ = json.Unmarshal(raw, &created) // some responses are empty
	return created.ID
}

func (f *accessFixtures) create(name string) string {
	const post, put = http.MethodPost, http.MethodPut
	switch name {
	case "{n}":
		f.count++
		return strconv.Itoa(f.count)
	case "{server}":
		return f.server
	case "{thumbprint}":
		_, thumbprint := f.newKeyDevice()
		return thumbprint
	case "{rows}":
		return base64.StdEncoding.EncodeToString([]byte(f.expand("email,name,externalId\nimported{n}@example.org,Imported,e{n}\n")))
	case "{user}":
		owner, session := f.join(f.admin, f.expand("user{n}"))
		f.owner, f.objects["{device}"] = owner, session.Device.ID
		return session.User.ID
	case "{enrollmentToken}":
		return createEnrollmentToken(f.rig, f.admin).ID
	case "{admin}":
		return f.prepare(&f.admin, http.MethodGet, "/v1/me", "")
	case "{deletedUser}":
		_, session := f.join(f.admin, f.expand("deleted{n}"))
		f.do(f.admin, http.MethodDelete, "/v1/users/"+session.User.ID, nil, nil)
		return session.User.ID
	case "{groupMember}":
		f.prepare(&f.admin, put, "/v1/groups/{group}/members/{user}", "")
		return f.expand("{user}")
	case "{linkedUser}":
		f.prepare(&f.admin, put, "/v1/users/{user}/links/{provider}", `{"subject":"s{n}"}`)
		return f.expand("{user}")
	case "{importedUser}":
		delete(f.objects, "{import}")
		defer delete(f.objects, "{import}") // it is spent
		f.prepare(&f.uploader, put, "/v1/user-imports/{import}/chunks/0", `{"data":"{rows}"}`)
		var report wire.UserImportReport
		err := f.send(f.uploader, post, "/v1/user-imports/{import}/run", `{"chunks":1,"directory":"{csv}"}`, &report)
		var found wire.Users
		if f.do(f.admin, http.MethodGet, f.expand("/v1/users?search=imported{n}@example.org"), nil, &found); len(found.Users) != 1 {
			f.Fatalf("import: %+v, %v; found %+v", report, err, found)
		}
		return found.Users[0].ID
	case "{upload}":
		f.prepare(&f.uploader, put, "/v1/user-imports/{import}/chunks/0", `{"data":"{rows}"}`)
		return f.expand("{import}")
	}
	object, ok := map[string]struct {
		by         *device
		path, body string
	}{
		"{invitation}":  {&f.admin, "/v1/invitations", `{"email":"invited{n}@example.org"}`},
		"{group}":       {&f.admin, "/v1/groups", `{"name":"Group {n}"}`},
		"{provider}":    {&f.admin, "/v1/providers", providerBody},
		"{scim}":        {&f.admin, "/v1/directories", scimBody},
		"{ldap}":        {&f.admin, "/v1/directories", ldapBody},
		"{csv}":         {&f.admin, "/v1/directories", `{"name":"CSV {n}","type":"csv"}`},
		"{import}":      {&f.uploader, "/v1/user-imports", ""},
		"{bot}":         {&f.owner, "/v1/bots", `{"name":"Echo","thumbprint":"{thumbprint}"}`},
		"{integration}": {&f.owner, "/v1/integrations", `{"name":"Tracker"}`},
		"{client}":      {&f.owner, "/v1/oauth/clients", clientBody},
	}[name]
	if !ok {
		f.Fatalf("no fixture %s", name)
	}
	if object.by == &f.owner {
		f.expand("{user}")
	}
	return f.prepare(object.by, post, object.path, object.body)
}

func startClosingServer(t *testing.T) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = conn.Close()
		}
	}()
	return listener.Addr().String()
}

// listAdministrativeOperations returns the method of each operation that needs a session and is not self-service.
func listAdministrativeOperations(r *rig) map[string]string {
	var description struct {
		Paths map[string]map[string]struct {
			OperationID string
			Security    []map[string]any
		}
	}
	if err := json.Unmarshal(r.operator(http.MethodGet, "/v1/openapi.json", "").Body.Bytes(), &description); err != nil {
		r.Fatal(err)
	}
	methods := map[string]string{}
	for path, operations := range description.Paths {
		for method, op := range operations {
			needsSession := slices.ContainsFunc(op.Security, func(schemes map[string]any) bool { return schemes["token"] != nil })
			if needsSession && !strings.HasPrefix(path+"/", "/v1/me/") && !slices.Contains(selfServiceOperations, op.OperationID) {
				methods[op.OperationID] = strings.ToUpper(method)
			}
		}
	}
	return methods
}

// AD5: every administrative operation is allowed or refused by role, and each change and each refusal
// for lack of a role leaves an audit record that names the actor.
func TestAccessMatrix(t *testing.T) {
	suite.SkipIfShort(t)
	t.Parallel()
	methods := listAdministrativeOperations(start(t, newDatabase(t, storetest.SQLite)))
	for operation := range methods {
		if _, ok := accessRules[operation]; !ok {
			t.Errorf("%s has no access decision: add it to accessRules or selfServiceOperations", operation)
		}
	}
	server := startClosingServer(t)
	for role := range strings.FieldsSeq(allRoles) {
		t.Run(role, func(t *testing.T) {
			r := start(t, newDatabase(t, storetest.SQLite))
			f := &accessFixtures{rig: r, admin: r.first(), server: server, objects: map[string]string{}}
			f.prepare(&f.admin, http.MethodPut, "/v1/policies/example.org", supportPolicy)
			caller, session := r.join(f.admin, "caller")
			if w := r.operator(http.MethodPut, "/v1/users/"+session.User.ID, fmt.Sprintf(`{"roles":["member",%q]}`, role)); w.Code != http.StatusOK {
				t.Fatal(w.Body)
			}
			f.checkRole(role, caller, session.User.ID, methods)
		})
	}
}

func (f *accessFixtures) checkRole(role string, caller device, actor string, methods map[string]string) {
	readNewest := func(organisation string) wire.Record {
		var page wire.Records
		if err := json.Unmarshal(f.operator(http.MethodGet, "/v1/audit?order=newest&limit=1&actor="+actor+"&organisation="+organisation, "").Body.Bytes(), &page); err != nil || len(page.Rows) == 0 {
			f.Fatalf("audit: %+v, %v", page, err)
		}
		return page.Rows[0]
	}
	for _, operation := range slices.Sorted(maps.Keys(accessRules)) {
		rule := accessRules[operation]
		method, allowed := methods[operation], slices.Contains(strings.Fields(rule.roles), role)
		if method == "" {
			f.Errorf("%s is not an administrative operation", operation)
			continue
		}
		if f.uploader = f.admin; allowed { // refusals change nothing, so they can share their objects
			clear(f.objects)
			if strings.HasPrefix(rule.path, "/v1/user-imports") {
				f.uploader = caller
			}
		}
		f.expand(rule.path + rule.body)
		before, status := readNewest(""), 0
		err := f.send(caller, method, rule.path, rule.body, nil)
		if refusal, ok := errors.AsType[*client.Error](err); ok {
			status = refusal.Status
		} else if err != nil {
			f.Fatal(err)
		}
		after := readNewest("")
		if status == 0 && rule.auditedIn != "" {
			after = readNewest(f.expand(rule.auditedIn))
		}
		audited := after != before
		switch {
		case allowed && status != rule.status:
			f.Errorf("%s: %v, want it allowed", operation, err)
		case allowed && status == 0 && method != http.MethodGet && rule.unaudited == "" && !audited:
			f.Errorf("%s left no audit record", operation)
		case !allowed && status != http.StatusForbidden && status != http.StatusNotFound: // some objects are hidden from other users
			f.Errorf("%s: %v, want it refused", operation, err)
		case !allowed && status == http.StatusForbidden && (!audited || after.Outcome != "refused"):
			f.Errorf("the refusal of %s left no audit record", operation)
		}
		if allowed {
			clear(f.objects)
		}
	}
}
