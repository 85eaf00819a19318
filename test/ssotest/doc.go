// Package ssotest tests single sign-on through the binary, with Debian's LemonLDAP::NG as the provider.
package ssotest
