package adminaccess

const TokenPrefix = tokenPrefix

var NewAdminTokenPrincipal = newAdminTokenPrincipal
