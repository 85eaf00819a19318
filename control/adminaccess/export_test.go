package adminaccess

const (
	TokenPrefix   = tokenPrefix
	AuditedHeader = auditedHeader
)

var NewAdminTokenPrincipal = newAdminTokenPrincipal
